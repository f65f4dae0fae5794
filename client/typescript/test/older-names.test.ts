/* eslint-disable @typescript-eslint/no-deprecated -- the older names are the subject */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { type ConversationChange, filter } from "@tideline/client";
import { InboxService } from "../dist/gen/tideline/v1/inbox_pb.js";
import { MemberService } from "../dist/gen/tideline/v1/members_pb.js";
import { TimelineService } from "../dist/gen/tideline/v1/timeline_pb.js";
import { connect, fakeServices } from "./fake-node.js";

const [one, other] = [filter.exists("one"), filter.exists("other")];

/** A client whose node notes each request. */
async function recording(t: TestContext) {
  const requests: object[] = [];
  const answering =
    <R>(reply: R) =>
    (request: object) => {
      requests.push(request);
      return reply;
    };
  const node = await fakeServices(t, (router) =>
    router
      .service(MemberService, { changeConversation: answering({}), queryMembers: answering({}) })
      .service(InboxService, {
        syncInbox: answering({ withState: true, isFiltered: true, position: Uint8Array.of(1) }),
      })
      .service(TimelineService, { listConversations: answering({}) }),
  );
  return { tideline: connect(t, node), requests };
}

test("each older name of a filter function makes the same condition", () => {
  const names = [
    ["eq", "equal"],
    ["ne", "notEqual"],
    ["lt", "less"],
    ["lte", "lessOrEqual"],
    ["gt", "greater"],
    ["gte", "greaterOrEqual"],
    ["includes", "contains"],
  ] as const;
  for (const [older, name] of names) assert.deepEqual(filter[older]("n", 1.5), filter[name]("n", 1.5), older);
});

test("each older name of a part makes the same step", async (t) => {
  const { tideline, requests } = await recording(t);
  const roles = { ana: { set: { role: "admin" } } };
  const like = { id: 1, kind: "like", user: "bob" };
  const pairs: ConversationChange[][] = [
    [{ members: roles }, { share: roles }],
    [{ purge: { id: 1 } }, { purgeEarlier: { id: 1 } }],
    [{ reaction: like }, { addReaction: like }],
    [{ reaction: { ...like, remove: true } }, { removeReaction: like }],
  ];

  for (const pair of pairs) {
    for (const step of [...pair, {}]) await tideline.messenger("chat").change("team", { ...step, key: "k" });
    const [older, present, empty] = requests.splice(0);
    assert.deepEqual(older, present);
    assert.notDeepEqual(present, empty);
  }
  const twice = { reaction: like, removeReaction: like };
  await assert.rejects(tideline.messenger("chat").change("team", twice), { reason: "MALFORMED_REQUEST" });
});

test("a roster and a store's list obey the older names of their filters", async (t) => {
  const { tideline, requests } = await recording(t);
  const [chat, rooms] = [tideline.messenger("chat"), tideline.store("rooms")];
  const memberships = { store: "joined", user: "ana" };

  await chat.roster("team", { where: one }).toArray();
  await rooms.conversations({ where: one, memberships: { ...memberships, where: other } }).toArray();
  const older = requests.splice(0);
  await chat.roster("team", { whereMember: one }).toArray();
  await rooms.conversations({ whereMessage: one, whereMember: other, memberships }).toArray();

  assert.deepEqual(older, requests);
  assert.partialDeepStrictEqual(requests, [
    { filter: one },
    { messageFilter: one, selection: { value: { filter: other } } },
  ]);
});

test("a filter that a call cannot apply is refused", async (t) => {
  const { tideline } = await recording(t);
  const ofList = { where: other, pageSize: 20 };

  assert.throws(() => tideline.store("rooms").conversations({ whereMember: one }), { field: "memberships" });
  await assert.rejects(tideline.messenger("chat").sync("ana", ofList), { reason: "INVALID_NAME", value: "where" });
});
