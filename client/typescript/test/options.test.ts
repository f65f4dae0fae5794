// What JavaScript can pass, and the types would refuse.
import assert from "node:assert/strict";
import { test } from "node:test";
import { DeviceState, filter, type Query, query, Tideline } from "@tideline/client";
import { TidelineStreams } from "@tideline/client/resumable-stream";
import { checkOptions } from "../dist/data/options.js";
import { UserService } from "../dist/gen/tideline/v1/inbox_pb.js";
import { MemberService } from "../dist/gen/tideline/v1/members_pb.js";
import { TimelineService } from "../dist/gen/tideline/v1/timeline_pb.js";
import { openLink } from "../dist/rpc/web-link.js";
import { connect, fakeNode, fakeServices } from "./fake-node.js";

const unknown = (value: string, field = "options") => ({ reason: "INVALID_NAME", field, value });

/** The methods whose options do not follow their required parameters, with the options' place. Null: there are none. */
const PLACES: Record<string, number | null> = {
  "Tideline.store": null,
  "Tideline.messenger": null,
  "Tideline.feed": null,
  "Tideline.changes": null,
  "Tideline.close": null,
  "Tideline.createStore": 1,
  "Messenger.awaitDelivery": 2,
};

test("every method refuses an unknown option", async (t) => {
  const tideline = connect(t, await fakeNode(t, {}));
  const rooms = tideline.store("s");
  const others = [tideline.messenger("m"), tideline.feed("f"), tideline.changes("s")];
  let count = 0;

  for (const object of [tideline, rooms, rooms.meta, rooms.cursors, ...others]) {
    const prototype = Object.getPrototypeOf(object) as Record<string, (...all: unknown[]) => unknown>;
    for (const name of Object.getOwnPropertyNames(prototype)) {
      const [label, method] = [`${object.constructor.name}.${name}`, prototype[name]];
      if (name === "constructor" || !method || PLACES[label] === null) continue;
      const before = Array<string>(PLACES[label] ?? method.length).fill("x");
      await assert.rejects(async () => await method.call(object, ...before, { bogus: 1 }), unknown("bogus"), label);
      count++;
    }
  }
  assert.ok(count > 80, `${count} methods`);
});

test("conditions, keys and TTLs that a call cannot obey are refused", async (t) => {
  const tideline = connect(t, await fakeNode(t, {}));
  const [rooms, chat] = [tideline.store("rooms"), tideline.messenger("chat")];
  const calls: [(options: object) => unknown, string[]][] = [
    [(o) => chat.recall("team", 1, o), ["by", "onlyOwn", "onlyIf", "announce"]],
    [(o) => chat.edit("team", 1, {}, o), ["by", "onlyOwn"]],
    [(o) => chat.join("team", ["ana"], o), ["ifMeta", "by", "leave"]],
    [(o) => chat.send("team", "ana", {}, o), ["ttl", "messageKey", "expectedLastId"]],
    [(o) => chat.change("team", {}, o), ["by", "key"]],
    [(o) => chat.around("ana", "team", 1, o), ["before"]],
    [(o) => chat.conversations("ana", o), ["asDelivered"]],
    [(o) => chat.unread("ana", o), ["asDelivered"]],
    [(o) => chat.tail("ana", o), ["timeoutMs"]],
    [(o) => rooms.append("team", {}, o), ["ttlMs"]],
    [(o) => rooms.recall("team", 1, o), ["keep"]],
    [(o) => rooms.get("team", 1, o), ["toString"]],
    [(o) => new Tideline("localhost", o), ["TLS"]],
    [(o) => new DeviceState("ana").save(o), ["max"]],
    [(o) => query.match("text", "hi", o), ["slop"]],
    [(o) => query.phrase("text", "hi", o), ["prefix"]],
    [(o) => query.searchBox("text", "hi", o), ["atLeast"]],
    [(o) => TidelineStreams.open(tideline, "s", o), ["ttl"]],
  ];

  for (const [call, names] of calls) {
    for (const name of names) await assert.rejects(async () => await call({ [name]: 1 }), unknown(name));
  }
  await assert.rejects(chat.send("team", "ana", {}, Object.create({ ttl: 1 }) as object), unknown("ttl"));
});

test("an unknown name is refused at any depth", async (t) => {
  const tideline = connect(t, await fakeNode(t, {}));
  const [rooms, chat] = [tideline.store("rooms"), tideline.messenger("chat")];
  const [o, id, timeline] = [{ bogus: 1 } as object, { name: "string" } as const, "team"];
  const delivery = { inboxStore: "i", membershipStore: "m", ...o };
  const calls: Record<string, () => unknown> = {
    "options.tls": () => new Tideline("localhost", { tls: o }),
    "options.delivery": () => tideline.createStore("s", { id, delivery }),
    "options.index.text": () => chat.createStores({ index: { text: { type: "text", ...o } } }),
    "options.conversation": () => rooms.fanOut([], {}, { conversation: { store: "s", timeline, ...o } }),
    "options.memberships": () => rooms.conversations({ memberships: { store: "m", user: "ana", ...o } }),
    "options.sort[0]": () => rooms.search(query.all(), { sort: [{ field: "n", ...o }] }),
    "items[0]": () => rooms.appendAll([{ timeline, message: {}, ...o }]),
    "items[1]": () =>
      rooms.meta.putAll([
        { timeline, fields: {} },
        { timeline, fields: {}, ...o },
      ]),
    "positions[0]": () => rooms.sync([{ timeline, ...o }]),
    "positions[1]": () => rooms.tail([{ timeline }, { timeline: "other", ...o }]).next(),
    timelines: () => rooms.cursors.remove({ all: true, ...o }, "ana"),
    changes: () => rooms.update(timeline, 1, o),
    rules: () => chat.setRules(o),
    change: () => chat.changeMembers(timeline, o),
    "change.share.ana": () => chat.change(timeline, { share: { ana: o } }),
    "change.addReaction": () => chat.change(timeline, { addReaction: { id: 1, kind: "like", ...o } }),
    "query.range": () => query.range("n", o),
  };

  for (const [field, call] of Object.entries(calls))
    await assert.rejects(async () => await call(), unknown("bogus", field));
});

test("a value that would stand for no condition is refused", async (t) => {
  const rooms = connect(t, await fakeNode(t, {})).store("rooms");
  const plain = { text: "hi" } as unknown as Query;
  const calls: [() => unknown, string][] = [
    [() => rooms.search(plain), "query"],
    [() => query.and(query.all(), plain), "query[1]"],
    [() => rooms.search(query.all(), { whereMeta: plain }), "options.whereMeta"],
    [() => rooms.update("team", 1, {}, { onlyIf: null as never }), "options.onlyIf"],
    [() => rooms.scan("team", new Map([["to", 5]]) as object), "options"],
    [() => rooms.append("team", {}, 5 as never), "options"],
  ];

  for (const [call, field] of calls)
    await assert.rejects(async () => await call(), { reason: "MALFORMED_REQUEST", field });
  assert.throws(() => query.range("n", { gt: 1, gte: 5 }), { reason: "TOO_MANY" });
  await assert.rejects(rooms.delete("team", 1, { announce: false }), { field: "announce" });
});

test("a switch takes only a boolean, so that the string false does not turn it on", async (t) => {
  const chat = connect(t, await fakeNode(t, {})).messenger("chat");
  const no = "false" as unknown as boolean;
  const calls: Record<string, () => unknown> = {
    "options.withHistory": () => chat.join("team", ["ana"], { withHistory: no }),
    "options.withMessages": () => chat.eraseUser("ana", { withMessages: no }),
    "options.removeOlder": () => chat.setTtl("team", 1000, { removeOlder: no }),
    "change.ignoreRules": () => chat.change("team", { by: "ana", ignoreRules: no }),
  };

  for (const [field, call] of Object.entries(calls))
    await assert.rejects(async () => await call(), { reason: "MALFORMED_REQUEST", field });
});

test("a browser refuses the TLS that it cannot give", () => {
  assert.throws(() => openLink("http://127.0.0.1:7422", {}), { field: "address" });
  assert.throws(() => openLink("https://127.0.0.1:7422", { ca: "pem" }), unknown("ca", "options.tls"));
  assert.doesNotThrow(() => openLink("https://127.0.0.1:7422", {}));
});

test("a name whose value is undefined asks for nothing", async (t) => {
  const rooms = connect(t, await fakeNode(t, { append: () => ({ sequenceId: 7n }) })).store("rooms");
  const options = { key: undefined, unset: undefined };

  assert.equal((await rooms.append("team", {}, options)).id, 7n);
});

test("the compiler takes only the rule that has just the names of a type", () => {
  const options: { key?: string; tls?: { ca?: string } } = {};

  assert.equal(checkOptions(options, { key: true, tls: { ca: true } }), options);
  // @ts-expect-error -- it lacks a name
  checkOptions(options, { tls: { ca: true } });
  // @ts-expect-error -- it has a further name
  checkOptions(options, { key: true, tls: { ca: true }, ttl: true });
  // @ts-expect-error -- it does not look inside
  checkOptions(options, { key: true, tls: true });
  // @ts-expect-error -- it has a further name inside
  checkOptions(options, { key: true, tls: { ca: true, cert: true } });
});

test("reads send each filter in its own place", async (t) => {
  const asked: unknown[] = [];
  const answering = <R>(reply: R, ...filters: unknown[]) => {
    asked.push(filters);
    return reply;
  };
  const node = await fakeServices(t, (router) =>
    router
      .service(UserService, {
        readHistory: (request) => answering({ isAnchored: true }, request.filter),
        readFeed: (request) => answering({}, request.filter, request.membershipFilter),
        totalUnread: (request) => answering({}, request.membershipFilter),
        listUserConversations: (request) => answering({}, request.membershipFilter),
      })
      .service(MemberService, { queryMembers: (request) => answering({}, request.filter) })
      .service(TimelineService, {
        listConversations: ({ messageFilter, selection }) =>
          answering({}, messageFilter, selection.case === "memberships" && selection.value.filter),
      }),
  );
  const tideline = connect(t, node);
  const [rooms, chat] = [tideline.store("rooms"), tideline.messenger("chat")];
  const memberships = { store: "joined", user: "ana" };
  const [one, other] = [filter.exists("one"), filter.exists("other")];

  await chat.history("ana", "team", { whereMessage: one }).toArray();
  await chat.around("ana", "team", 1, { whereMessage: other });
  await chat.feed("ana", { whereMessage: one, whereMember: other }).toArray();
  await chat.unread("ana", { whereMember: one });
  await chat.conversations("ana", { whereMember: other }).toArray();
  await chat.roster("team", { whereMember: one }).toArray();
  await rooms.conversations({ whereMessage: one, whereMember: other, memberships }).toArray();

  assert.deepEqual(asked, [[one], [other], [one, other], [one], [other], [one], [one, other]]);
  assert.throws(() => rooms.conversations({ whereMember: one }), { field: "memberships" });
});

test("fromInbox reaches the node in the flag that each call has for it", async (t) => {
  const asked: boolean[] = [];
  const noting = (flag: boolean) => {
    asked.push(flag);
    return {};
  };
  const node = await fakeServices(t, (router) =>
    router.service(UserService, {
      listUserConversations: (request) => noting(request.fromInbox),
      totalUnread: (request) => noting(request.asDelivered),
    }),
  );
  const chat = connect(t, node).messenger("chat");

  for (const options of [{}, { fromInbox: true }]) {
    await chat.conversations("ana", options).toArray();
    await chat.unread("ana", options);
  }

  assert.deepEqual(asked, [false, false, true, true]);
});

test("only a scan takes where, because other reads would return unfiltered data", async (t) => {
  const tideline = connect(t, await fakeNode(t, {}));
  const [rooms, chat, feed] = [tideline.store("rooms"), tideline.messenger("chat"), tideline.feed("social")];
  const o = { where: filter.exists("pinned") } as object;
  const calls = [
    () => rooms.conversations(o),
    () => chat.history("ana", "team", o),
    () => chat.around("ana", "team", 1, o),
    () => chat.feed("ana", o),
    () => chat.conversations("ana", o),
    () => chat.unread("ana", o),
    () => chat.roster("team", o),
    () => chat.sync("ana", o),
    () => feed.home("ana", o),
    () => feed.posts("ana", "bob", o),
  ];

  for (const call of calls) await assert.rejects(async () => await call(), unknown("where"));
  const memberships = { store: "joined", user: "ana", ...o };
  assert.throws(() => rooms.conversations({ memberships }), unknown("where", "options.memberships"));
});

test("a step with a part that it cannot take is refused as a whole", async (t) => {
  const chat = connect(t, await fakeNode(t, {})).messenger("chat");
  const like = { id: 1, kind: "like" };

  for (const part of ["members", "purge", "reaction"]) {
    await assert.rejects(chat.change("team", { join: ["ana"], [part]: {} }), unknown(part, "change"));
  }
  const twice = { addReaction: like, removeReaction: like };
  await assert.rejects(chat.change("team", twice), { reason: "MALFORMED_REQUEST", field: "change" });
});
