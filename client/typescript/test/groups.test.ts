import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { DeviceState, filter } from "@tideline/client";
import { MemberService } from "../dist/gen/tideline/v1/members_pb.js";
import { connect, fakeServices } from "./fake-node.js";
import { tideline } from "./real-node.js";

const chat = await tideline.messenger(`g${randomUUID()}`).createStores();
const feed = await tideline.feed(`f${randomUUID()}`).createStores({ fanOutMembersMax: 2 });
const isAdmin = filter.equal("role", "admin");
const ids = (entries: { id: bigint }[]) => entries.map(({ id }) => Number(id));

function create(group: string, ...others: string[]) {
  const share = { ana: { set: { role: "admin" } } };
  return chat.change(group, { by: "ana", ifNew: true, join: ["ana", ...others], share, message: { text: "hello" } });
}

test("a step checks its guard, and changes all or nothing", async () => {
  assert.equal((await create("team", "bob")).memberCount, 2);
  const step = { ifMember: isAdmin, meta: { increment: { renames: 1 } }, leave: ["ana"], key: "k" };
  await assert.rejects(chat.change("team", { by: "bob", ...step }), { field: "guard.member_filter", key: "k" });
  assert.deepEqual(
    (await chat.roster("team").toArray()).map(({ shared }) => shared),
    [{ role: "admin" }, undefined],
  );

  const admins = await chat.roster("team", { whereShared: isAdmin }).toArray();
  assert.partialDeepStrictEqual(admins, [{ user: "ana" }]);
  assert.deepEqual(
    admins.map(({ fields }) => fields),
    [{}],
  );

  assert.deepEqual((await chat.change("team", { by: "ana", ...step })).metaSums, { renames: 1 });
  assert.ok((await chat.change("team", { by: "ana", ...step })).duplicate);
  await chat.change("team", { by: "bob", end: "close" });
  assert.equal((await chat.describe("team")).closed, true);
  await assert.rejects(chat.send("team", "bob", { text: "hello?" }), { reason: "CONVERSATION_CLOSED" });
});

test("rules hold for a plain send, and a ban lasts", async () => {
  const ruled = await tideline.messenger(`r${randomUUID()}`).createStores();
  await ruled.setRules({ ifMeta: filter.not(filter.exists("locked")) });
  const share = { ana: { set: { role: "admin" } } };
  await ruled.change("team", { by: "ana", ifNew: true, join: ["ana", "bob"], share, message: { text: "secret" } });
  await ruled.change("team", { by: "ana", edit: { id: 1, set: { text: "hi" }, keepEarlier: 1 } });
  await assert.rejects(ruled.change("team", { by: "bob", purgeEarlier: { id: 1, onlyOwnOr: isAdmin } }), {
    field: "update.only_own",
  });
  const ifTargets = filter.not(isAdmin);
  await assert.rejects(ruled.change("team", { by: "bob", ifTargets, ban: ["ana"] }), { field: "guard.target_filter" });

  await ruled.change("team", {
    by: "ana",
    ifTargets,
    ban: ["bob"],
    purgeEarlier: { id: 1 },
    meta: { set: { locked: true } },
  });
  await assert.rejects(ruled.send("team", "ana", { text: "hello?" }), { field: "rules.meta_filter" });
  await assert.rejects(ruled.join("team", ["bob"]), { field: "ban" });
  await ruled.awaitDelivery("team");
  const device = new DeviceState("bob");
  device.apply(await ruled.sync("bob", { state: true }));
  assert.deepEqual(
    device.conversations().map(({ departure, banned }) => [departure, banned]),
    [["removed", true]],
  );
  assert.deepEqual(
    device.messages("team").map(({ earlier }) => earlier),
    [undefined],
  );
  assert.equal((await ruled.roster("team", { banned: true }).toArray())[0]?.user, "bob");
  const back = await ruled.change("team", { by: "ana", ignoreRules: true, unban: ["bob"], join: ["bob"] });
  assert.equal(back.memberCount, 2);
});

test("a saved device with a filter counts as the list does", async () => {
  const options = { state: true, whereMessage: filter.not(filter.exists("thread")) } as const;
  await chat.join("threads", ["fay", "gus"]);
  const device = new DeviceState("gus");
  device.apply(await chat.sync("gus", options));
  await chat.send("threads", "fay", { text: "root" });
  await chat.send("threads", "fay", { text: "reply", thread: 1 });
  await chat.awaitDelivery("threads");
  device.apply(await chat.sync("gus", { ...options, position: device.position }));

  const [row] = new DeviceState("gus", device.save()).conversations();
  assert.deepEqual([row?.lastMessage?.message.text, row?.unread], ["root", 1]);
});

test("a visitor reads an author's page, until the author is erased", async () => {
  const { id } = await feed.post("ida", { text: "public" });
  await feed.addReaction("ida", id, "kim", "like");
  assert.equal((await feed.posts("kim", "ida").toArray())[0]?.reactions?.like?.mine, true);

  await feed.eraseUser("ida");
  assert.deepEqual(await feed.posts("kim", "ida").toArray(), []);
});

test("a row tells a shared role from one that its user has set", async () => {
  await chat.change("roles", {
    join: ["uma", "vic"],
    share: { uma: { set: { role: "admin" } } },
    message: { text: "hi" },
  });
  await chat.updateMember("roles", "vic", { set: { role: "admin" } });
  await chat.awaitDelivery("roles");

  for (const [user, shared] of [
    ["uma", { role: "admin" }],
    ["vic", undefined],
  ] as const) {
    const device = new DeviceState(user);
    device.apply(await chat.sync(user, { state: true }));
    const savedBy07 = JSON.stringify(JSON.parse(device.save()), (name, value: unknown) =>
      name === "shared" ? undefined : value,
    );
    const lists = [
      await chat.conversations(user).toArray(),
      device.conversations(),
      new DeviceState(user, savedBy07).conversations(),
    ];
    for (const [row] of lists) assert.deepEqual([row?.membership.role, row?.shared], ["admin", shared]);
  }
});

test("a chat is no feed", async () => {
  await create("private", "bob");
  const wrong = tideline.feed(chat.store.name.replace(/_conversations$/, ""));
  const refusal = { reason: "CONDITION_FAILED", field: "store" };

  await assert.rejects(wrong.follow("eve", "private"), refusal);
  await assert.rejects(wrong.posts("eve", "private").toArray(), refusal);
  await assert.rejects(wrong.eraseUser("private"), refusal);
  await assert.rejects(wrong.createStores(), { reason: "CONDITION_FAILED" });
  assert.deepEqual(await chat.members("private").toArray(), ["ana", "bob"]);
});

test("a step that would lose a condition is refused", async () => {
  const message = { text: "hello" };
  const wrong: [object, string][] = [
    [{ by: "ana", ifmember: isAdmin, message }, "change"],
    [{ by: undefined, message }, "by"],
    [{ by: "ana", recall: { id: 1, own: true } }, "change.recall"],
    [{ by: "ana", edit: { id: 1, set: message, condition: isAdmin } }, "change.edit"],
    [{ by: "ana", recall: { id: 1 }, delete: { id: 1 } }, "change"],
    [{ by: "ana", end: "closed" }, "end"],
    [{ by: "ana", ban: ["bob"], end: "close" }, "ending"],
    [{ by: "ana", purgeEarlier: { id: 1 }, end: "close" }, "ending"],
  ];
  for (const [step, field] of wrong) await assert.rejects(chat.change("none", step), { field });
  for (const beside of [{ by: "eve" }, { key: "k" }, { ttlMs: 1000 }] as object[]) {
    await assert.rejects(chat.change("none", { message }, beside), { field: "options" });
  }
});

test("edits and reactions reach history and a saved device", async () => {
  await create("edits", "bob", "cy");
  await chat.change("edits", { by: "ana", edit: { id: 1, set: { text: "hi" }, onlyOwn: true, keepEarlier: 5 } });
  await chat.addReaction("edits", 1, "bob", "__proto__");
  await chat.addReaction("edits", 1, "cy", "👍");
  assert.equal((await chat.addReaction("edits", 1, "bob", "👍")).reactionCount, 2);
  assert.ok((await chat.removeReaction("edits", 1, "cy", "👍")).reactionChanged);
  await assert.rejects(chat.addReaction("edits", 1, "eve", "👍"), { reason: "NOT_A_MEMBER" });

  const [entry] = await chat.history("bob", "edits").toArray();
  const own = { count: 1, latest: ["bob"], mine: true };
  assert.deepEqual(entry?.earlier?.[0]?.message, { text: "hello" });
  assert.deepEqual(Object.entries(entry.reactions ?? {}), [
    ["__proto__", own],
    ["👍", own],
  ]);
  assert.equal((await chat.reactions("edits", 1, { pageSize: 1, seenBy: "cy" }).toArray()).length, 2);

  await chat.awaitDelivery("edits");
  const device = new DeviceState("cy");
  device.apply(await chat.sync("cy", { state: true }));
  assert.equal(new DeviceState("cy", device.save()).messages("edits")[0]?.reactions?.["👍"]?.mine, false);
});

test("history goes both ways from a message, and list and badge count mentions alike", async () => {
  await create("long", "dora", "eve");
  for (let id = 2; id <= 9; id++)
    await chat.send("long", "ana", id % 4 ? { text: "x" } : { thread: 1, mentions: ["dora"] });

  const middle = await chat.around("dora", "long", 5, { pageSize: 4 });
  assert.deepEqual([ids(middle.items), middle.before, middle.from], [[6, 5, 4, 3], 3n, 7n]);
  assert.deepEqual(ids(await chat.history("dora", "long", { from: middle.from, pageSize: 2 }).toArray()), [7, 8, 9]);
  assert.deepEqual(ids((await chat.around("dora", "long", new Date(0), { pageSize: 2 })).items), [1]);
  assert.deepEqual(
    ids(await chat.history("dora", "long", { whereMessage: filter.equal("thread", 1) }).toArray()),
    [8, 4],
  );

  const counts = { mentions: filter.contains("mentions", "dora"), polls: filter.exists("poll") };
  const options = { whereMessage: filter.not(filter.exists("thread")), counts };
  const [row] = await chat.conversations("dora", options).toArray();
  const badge = await chat.unread("dora", options);
  assert.deepEqual([row?.unread, row?.counts], [7, { mentions: 2, polls: 0 }]);
  assert.deepEqual([badge.messages, badge.counts], [7, row?.counts]);

  await chat.markRead("long", "eve", 9);
  assert.deepEqual(await chat.readBy("long", 9), { read: 1, recipients: 2 });
  assert.equal((await chat.roster("long", { at: 9, withoutSender: true, unread: true }).toArray())[0]?.user, "dora");
});

test("a home feed merges ordinary authors and celebrities", async () => {
  const first = await feed.post("ana", { text: "a1" }, { key: "k" });
  assert.ok((await feed.post("ana", { text: "a1" }, { key: "k" })).duplicate);
  for (const user of ["bob", "cy", "dora"]) await feed.follow(user, "star");
  await feed.follow("bob", "ana");
  await feed.post("star", { text: "s1" });
  await feed.addReaction("ana", first.id, "eve", "like");
  await feed.messenger.awaitDelivery("star");

  const page = await feed.home("bob", { pageSize: 1 }).page();
  assert.deepEqual(
    page.items.map(({ timeline }) => timeline),
    ["star"],
  );
  const { items } = await feed.home("bob").page(page.next);
  assert.deepEqual(items[0]?.reactions, { like: { count: 1, latest: ["eve"], mine: false } });
  await assert.rejects(feed.home("cy").page(page.next), { reason: "INVALID_TOKEN" });

  await feed.unfollow("bob", "ana");
  assert.deepEqual((await feed.home("bob").page(page.next)).items, []);
});

test("a node of 0.7, which ignores whereShared, is no answer", async (t) => {
  const node = await fakeServices(t, (router) => router.service(MemberService, { queryMembers: () => ({}) }));
  const admins = connect(t, node).messenger("chat").roster("team", { whereShared: isAdmin });
  await assert.rejects(admins.toArray(), { reason: "FEATURE_NOT_ACTIVE", limit: "0.8" });
});
