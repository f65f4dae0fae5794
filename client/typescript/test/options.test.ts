// What JavaScript can pass, and the types would refuse.
import assert from "node:assert/strict";
import { test } from "node:test";
import { filter, query, Tideline } from "@tideline/client";
import { UserService } from "../dist/gen/tideline/v1/inbox_pb.js";
import { connect, fakeNode, fakeServices } from "./fake-node.js";

const unknown = (value: string, field = "options") => ({ reason: "INVALID_NAME", field, value });

test("a near-miss of a restriction is refused", async (t) => {
  const node = await fakeNode(t, {});
  const tideline = connect(t, node);
  const rooms = tideline.store("rooms");
  const chat = tideline.messenger("chat");
  const calls: [(options: object) => unknown, string[], string?][] = [
    [(o) => rooms.search(query.all(), o), ["timeline", "timeLines", "prefxi", "where_meta", "where"]],
    [(o) => rooms.searchMeta(query.all(), o), ["preffix"]],
    [(o) => rooms.scan("team", o), ["filter", "wher", "From", "field"]],
    [(o) => rooms.conversations(o), ["membership"]],
    [(o) => rooms.conversations({ memberships: { store: "m", user: "ana", ...o } }), ["were"], "options.memberships"],
    [(o) => rooms.append("team", {}, o), ["expectedLastID", "expectedLastSequenceId"]],
    [(o) => rooms.update("team", 1, {}, o), ["onlyif", "condition", "expectedRevition"]],
    [(o) => rooms.update("team", 1, o), ["text"], "changes"],
    [(o) => rooms.delete("team", 1, o), ["expectedRevision"]],
    [(o) => rooms.recall("team", 1, o), ["onlyIf", "keep"]],
    [(o) => rooms.meta.put("team", {}, o), ["if_absent"]],
    [(o) => rooms.meta.update("team", {}, o), ["only_if"]],
    [(o) => chat.edit("team", 1, {}, o), ["only_if"]],
    [(o) => chat.recall("team", 1, o), ["keepFields"]],
    [(o) => chat.sync("ana", o), ["positon"]],
    [(o) => new Tideline(node, o), ["TLS", "clusterID"]],
    [(o) => query.range("n", o), ["ge", "to"], "query.range"],
  ];

  for (const [call, names, field] of calls) {
    for (const name of names) await assert.rejects(async () => await call({ [name]: 1 }), unknown(name, field));
  }
  assert.throws(() => rooms.search(query.all(), { timeline: "team" } as object), { limit: /timelines/ });
  assert.throws(() => rooms.search(query.all(), ["team"] as object), { reason: "MALFORMED_REQUEST" });
});

test("a near-miss of a filter is refused with the filter's present name", async (t) => {
  const tideline = connect(t, await fakeNode(t, {}));
  const [rooms, chat] = [tideline.store("rooms"), tideline.messenger("chat")];
  const memberships = { store: "m", user: "ana" };
  const [ofMember, ofMessage] = [
    ["where_member", "whereMembers"],
    ["where_message", "whereMessages"],
  ];
  const ofWhere = ["filter", "wher"];
  const calls: [(options: object) => unknown, Record<string, string[]>][] = [
    [(o) => chat.roster("team", o), { whereMember: [...ofMember, ...ofWhere] }],
    [(o) => chat.unread("ana", o), { whereMember: [...ofMember, ...ofWhere], whereMessage: ofMessage }],
    [(o) => chat.conversations("ana", o), { whereMember: [...ofMember, ...ofWhere], whereMessage: ofMessage }],
    [(o) => chat.feed("ana", o), { whereMember: ofMember, whereMessage: [...ofMessage, ...ofWhere] }],
    [(o) => chat.history("ana", "team", o), { whereMessage: ofMessage }],
    [(o) => chat.around("ana", "team", 1, o), { whereMessage: [...ofMessage, "filter"] }],
    [(o) => chat.sync("ana", { state: true, ...o }), { whereMessage: ofMessage }],
    [(o) => chat.tail("ana", { state: true, ...o }), { whereMessage: ofMessage }],
    [(o) => rooms.conversations(o), { whereMessage: [...ofMessage, ...ofWhere] }],
    [(o) => rooms.conversations({ memberships, ...o }), { whereMember: ofMember }],
    [
      (o) => rooms.conversations({ memberships: { ...memberships, ...o } }),
      { "options.whereMember": [...ofWhere, "whereMember"] },
    ],
    [(o) => rooms.scan("team", o), { where: ofWhere }],
  ];

  for (const [call, misses] of calls) {
    for (const [meant, names] of Object.entries(misses)) {
      for (const value of names) {
        const refusal = { reason: "INVALID_NAME", value, limit: `${meant}, or left out` };
        await assert.rejects(async () => await call({ [value]: 1 }), refusal, `${value} in ${String(call)}`);
      }
    }
  }
});

test("a near-miss is ignored beside either name of its filter", async (t) => {
  const tideline = connect(t, await fakeNode(t, {}));
  const [rooms, chat] = [tideline.store("rooms"), tideline.messenger("chat")];
  const beside = (name: string): object => ({ [name]: filter.exists("one"), filter: "mine" });

  for (const name of ["where", "whereMember"]) {
    assert.doesNotThrow(() => chat.roster("team", beside(name)));
    assert.doesNotThrow(() => chat.conversations("ana", beside(name)));
  }
  for (const name of ["where", "whereMessage"]) {
    assert.doesNotThrow(() => chat.feed("ana", beside(name)));
    assert.doesNotThrow(() => rooms.conversations(beside(name)));
  }
});

test("an application's own members, and options of other calls, are ignored", async (t) => {
  const node = await fakeNode(t, {
    append: () => ({ sequenceId: 7n }),
    put: () => ({}),
    deleteTimeline: () => ({}),
    scan: () => ({ entries: [{ sequenceId: 7n }], coverage: {} }),
  });
  const { signal } = new AbortController();
  const context = { signal, user: "ana", key: "k", announce: true, form: 1, header: 1, _fields: 1, timeoutMs: 120_000 };
  const rooms = connect(t, node, context).store("rooms");
  const scoped = { ...context, timeline: "team", timelines: ["team"], sort: [{ field: "n", label: "Number" }] };

  for (const options of [context, signal, 0]) assert.equal((await rooms.append("team", {}, options as object)).id, 7n);
  assert.equal((await rooms.scan("team", context).toArray()).length, 1);
  await assert.doesNotReject(rooms.put("team", 1, {}, context));
  await assert.doesNotReject(rooms.deleteTimeline("team", context));
  assert.doesNotThrow(() => rooms.search(query.match("text", "hi", context as object), scoped));
  assert.doesNotThrow(() => rooms.cursors.tail(["team"], context));
  assert.deepEqual(query.range("n", { ...context, gt: 1 }), query.range("n", { gt: 1 }));
});

test("calls may share their options, and items may have other members", async (t) => {
  const node = await fakeNode(t, {
    append: () => ({ sequenceId: 7n }),
    batchAppend: () => ({ results: [{ result: { case: "ok", value: { sequenceId: 7n } } }] }),
    get: () => ({ entry: { sequenceId: 7n } }),
  });
  const rooms = connect(t, node).store("rooms");
  const stop = new AbortController();
  const shared = { signal: stop.signal, timeoutMs: 120_000, pageSize: 5, key: "k", unset: undefined };
  const item = { timeline: "team", message: { n: 1 }, key: "k" };
  const row = { ...item, line: 1 };

  for (const options of [shared, item, stop]) assert.equal((await rooms.append("team", {}, options)).id, 7n);
  assert.equal((await rooms.get("team", 7, shared))?.id, 7n);
  assert.equal((await rooms.appendAll([row], shared))[0]?.id, 7n);
  assert.doesNotThrow(() => rooms.tail([row], shared));
});

test("a class with its own members may implement the options of an inbox sync", async (t) => {
  class Device {
    inbox = { store: "inboxes", timeline: "ana" };
    conversationStore = "rooms";
    rooms = [{ timeline: "team" }];
    reference = () => undefined;
    memberships = () => this.rooms;
  }
  const tideline = connect(t, await fakeNode(t, {}));

  // eslint-disable-next-line @typescript-eslint/no-deprecated -- older programs call it
  assert.doesNotThrow(() => tideline.inboxSync(new Device()));
});

test("a user's reads obey each name of a filter", async (t) => {
  const asked: unknown[] = [];
  const answering = <R>(reply: R, ...filters: unknown[]) => {
    asked.push(filters);
    return reply;
  };
  const node = await fakeServices(t, (router) =>
    router.service(UserService, {
      readHistory: (request) => answering({ isAnchored: true }, request.filter),
      readFeed: (request) => answering({}, request.filter, request.membershipFilter),
      totalUnread: (request) => answering({}, request.membershipFilter),
      listUserConversations: (request) => answering({}, request.membershipFilter),
    }),
  );
  const chat = connect(t, node).messenger("chat");
  const [one, other] = [filter.exists("one"), filter.exists("other")];

  // eslint-disable-next-line @typescript-eslint/no-deprecated -- the older name still holds
  await chat.history("ana", "team", { where: one }).toArray();
  // eslint-disable-next-line @typescript-eslint/no-deprecated -- the older name still holds
  await chat.around("ana", "team", 1, { where: one, whereMessage: other });
  await chat.feed("ana", { whereMessage: one, whereMember: other }).toArray();
  await chat.unread("ana", { whereMember: one });
  // eslint-disable-next-line @typescript-eslint/no-deprecated -- the older name still holds
  await chat.conversations("ana", { where: one, whereMember: other }).toArray();

  assert.deepEqual(asked, [[one], [filter.and(other, one)], [one, other], [one], [filter.and(one, other)]]);
});
