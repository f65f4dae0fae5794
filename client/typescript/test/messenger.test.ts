import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { Code } from "@connectrpc/connect";
import { type DeviceEvent, filter, type Messenger, query } from "@tideline/client";
import { ErrorReason } from "../dist/gen/tideline/v1/error_pb.js";
import { StoreService } from "../dist/gen/tideline/v1/store_pb.js";
import { connect, fakeNode, fakeServices, refusal, tcpProxy } from "./fake-node.js";
import { setting, tideline } from "./real-node.js";

const prefix = `m${randomUUID()}`;
const chat = await tideline.messenger(prefix).createStores();
const brief = (events: DeviceEvent[]) => events.map(({ kind, entry }) => [kind, entry?.message.text]);

async function catchUp(messenger: Messenger, user: string, position?: string) {
  const events: DeviceEvent[] = [];
  for (;;) {
    const page = await messenger.sync(user, { position });
    events.push(...page.events);
    position = page.position;
    if (!page.hasMore) return { events, position };
  }
}

test("creating stores switches the change stream on, also if they exist", async () => {
  const name = `s${randomUUID()}`;
  const streamed = await tideline.messenger(name).createStores({ index: false });
  const changes = tideline.changes(`${name}_conversations`);
  await assert.rejects(changes.read(), { reason: "FEATURE_NOT_ACTIVE" });

  await streamed.createStores({ changeRetentionMs: 3_600_000 });
  await streamed.createStores();

  assert.deepEqual((await changes.read()).events, []);
});

test("creating stores gives them the indexes of messages and of meta", async () => {
  const options = { index: { topic: "keyword" }, metaIndex: { title: "text" } } as const;
  const indexed = await tideline.messenger(`i${randomUUID()}`).createStores(options);
  await indexed.createStores(options);
  await indexed.change("team", { join: ["ana"], meta: { set: { title: "Tea club" } }, message: { topic: "tea" } });

  assert.partialDeepStrictEqual(await indexed.search("ana", query.terms("topic", "tea")).toArray(), [{ id: 1n }]);
  const named = await indexed.store.searchMeta(query.match("title", "club")).toArray();
  assert.partialDeepStrictEqual(named, [{ timeline: "team" }]);
});

test("an entry tells an edit from a reaction, a counter and a set", async () => {
  await chat.join("edits", ["gil"]);
  const { id } = await chat.send("edits", "gil", { text: "lnuch?" }, { wait: true });
  let { position } = await catchUp(chat, "gil");
  const editIds = async () => {
    await chat.awaitDelivery("edits");
    const news = await catchUp(chat, "gil", position);
    position = news.position;
    const entries = [news.events.at(-1)?.entry, ...(await chat.history("gil", "edits").toArray())];
    assert.partialDeepStrictEqual(entries, [{ id }, { id }]);
    return entries.map((entry) => entry?.editId);
  };

  await chat.addReaction("edits", id, "gil", "like");
  await chat.change("edits", { edit: { id, increment: { views: 1 }, addToSet: { seen: ["gil"] } } });
  assert.deepEqual(await editIds(), [undefined, undefined]);

  const { changeId } = await chat.edit("edits", id, { text: "lunch?" });
  assert.ok(changeId !== undefined && changeId > id);
  assert.deepEqual(await editIds(), [changeId, changeId]);

  await chat.addReaction("edits", id, "gil", "love");
  assert.deepEqual(await editIds(), [changeId, changeId]);
});

test("a message reaches a device once, and so does its recall", async () => {
  await chat.join("team", ["ana", "bob"]);
  const { id, waitError } = await chat.send("team", "ana", { text: "lunch?" }, { wait: true, key: "k" });
  assert.ifError(waitError);
  assert.ok((await chat.send("team", "ana", { text: "lunch?" }, { key: "k" })).duplicate);
  await assert.rejects(chat.send("team", "eve", { text: "me too" }), { reason: "NOT_A_MEMBER" });

  const { events, position } = await catchUp(chat, "bob");
  assert.deepEqual(
    events.map(({ conversation, entry }) => [conversation, entry?.message]),
    [["team", { sender: "ana", text: "lunch?" }]],
  );
  await assert.rejects(chat.sync("ana", { position }), { reason: "INVALID_TOKEN" });
  await assert.rejects(chat.sync("bob", { position: "?" }), { reason: "INVALID_TOKEN" });

  assert.deepEqual(await chat.unread("bob"), { messages: 1, conversations: 1, capped: false });
  assert.equal((await chat.unread("bob", { whereMember: filter.exists("pinned") })).messages, 0);
  await chat.markRead("team", "bob", id);
  assert.deepEqual(
    (await chat.conversations("bob").toArray()).map(({ timeline, unread }) => [timeline, unread]),
    [["team", 0]],
  );
  assert.equal((await chat.addReaction("team", id, "bob", "👍")).reactionCount, 1);
  assert.equal((await chat.removeReaction("team", id, "bob", "👍")).reactionCount, 0);

  await chat.recall("team", id);
  await chat.awaitDelivery("team");
  assert.deepEqual(brief((await catchUp(chat, "bob", position)).events).at(-1), ["changed", undefined]);
  assert.deepEqual(
    (await chat.backlog()).map(({ problem }) => problem),
    [""],
  );
});

test("history and search show what a user may see", async () => {
  await chat.join("club", ["cy", "di"], { message: { text: "tea one" } });
  await chat.changeMembers("club", { join: ["ed"], leave: ["di"], message: { text: "tea two" } });
  await chat.edit("club", 1, { text: "tea secret" });
  await chat.join("club", ["flo"], { withHistory: true });
  const seenBy = async (user: string) =>
    (await chat.history(user, "club", { pageSize: 1 }).toArray()).map((entry) => entry.withheld ?? entry.message.text);

  assert.deepEqual(await seenBy("di"), ["tea two", true]);
  assert.deepEqual(await seenBy("flo"), ["tea two", "tea secret"]);
  assert.deepEqual(
    (await chat.search("ed", "tea").toArray()).map(({ id }) => id),
    [2n],
  );
  await chat.setTtl("club", 86_400_000);
  assert.deepEqual(await chat.describe("club"), { memberCount: 3, large: false, ttlMs: 86_400_000 });
});

test("more users than one call takes join in steps, but not with a message", async () => {
  const users = Array.from({ length: 1001 }, (_, index) => `u${index}`).sort();
  await assert.rejects(chat.join("all", users, { message: { text: "welcome" } }), { reason: "TOO_MANY" });
  assert.deepEqual(await chat.join("all", users), { id: undefined, changedCount: 1001, memberCount: 1001 });
  assert.deepEqual(await chat.members("all").toArray(), users);
  await assert.rejects(chat.changeMembers("all", { join: ["u0"], leave: users }), { reason: "MALFORMED_REQUEST" });
});

test("a device's tail resumes after its last page", async (t) => {
  const proxy = await tcpProxy(t, setting("TIDELINE_ADDRESS"));
  await chat.join("live", ["gus"]);
  await chat.send("live", "gus", { text: "one" });
  const seen: DeviceEvent[] = [];
  for await (const { events } of connect(t, proxy.address).messenger(prefix).tail("gus")) {
    if (events.length === 0) continue;
    if (seen.push(...events) > 1) break;
    proxy.drop();
    await chat.send("live", "gus", { text: "two" });
  }
  assert.deepEqual(brief(seen), [
    ["message", "one"],
    ["message", "two"],
  ]);
});

test("two programs take over the same stores, and a user is erased", async () => {
  const old = tideline.messenger(`${prefix}o`);
  await tideline.createStore(old.store.name, { id: { conversation: "string" } });
  const records = await tideline.createStore(`${prefix}o_memberships`, {
    id: { user: "string", conversation: "string" },
  });
  await records.meta.put(["ana", "team"], { after: 0 });
  await old.store.append("team", { sender: "ana", text: "before" });

  await Promise.all([old.createStores(), old.createStores()]);
  await old.send("team", "ana", { text: "after" }, { wait: true });
  assert.deepEqual(brief((await catchUp(old, "ana")).events), [
    ["message", "before"],
    ["message", "after"],
  ]);

  assert.deepEqual((await old.eraseUser("ana", { withMessages: true })).missedBackupTargets, {});
  assert.deepEqual(await old.members("team").toArray(), []);
  assert.equal((await old.store.get("team", 1))?.recalled, true);
});

test("a send outlasts a backlog, and a failed wait does not fail it", async (t) => {
  let attempts = 0;
  const node = await fakeNode(t, {
    append() {
      if (attempts++ === 0) throw refusal(Code.ResourceExhausted, ErrorReason.DELIVERY_BACKLOG);
      return { sequenceId: 7n };
    },
  });
  const sent = await connect(t, node).messenger("m").send("team", "ana", { text: "a" }, { wait: true });
  assert.deepEqual([sent.id, sent.waitError?.reason], [7n, "NOT_IMPLEMENTED"]);
});

test("delivery that was switched off stays off", async (t) => {
  const describeStore = () => ({ store: { options: { deliveryId: 7n } } });
  const node = await fakeServices(t, (router) => router.service(StoreService, { describeStore }));
  await assert.rejects(connect(t, node).messenger("m").createStores(), /was switched off/);
});

test("the roster tells whom to notify", async () => {
  await chat.join("push", ["pam", "quin", "rob", "sue"]);
  const { id } = await chat.send("push", "pam", { text: "lunch?" });
  await chat.markRead("push", "pam", id);
  const mute = { set: { muted: true }, increment: { mutes: 1 } };
  await chat.updateMember("push", "quin", mute, { key: "m" });
  await chat.updateMember("push", "quin", mute, { key: "m" });
  await chat.leave("push", ["sue"]);
  await assert.rejects(chat.updateMember("push", "eve", mute), { reason: "NOT_A_MEMBER" });

  assert.deepEqual(await chat.roster("push", { pageSize: 2 }).toArray(), [
    { user: "pam", fields: {}, cursor: id, present: true },
    { user: "quin", fields: { muted: true, mutes: 1 }, cursor: 0n, present: true },
    { user: "rob", fields: {}, cursor: 0n, present: true },
  ]);
  const whereMember = filter.not(filter.equal("muted", true));
  assert.deepEqual(await chat.roster("push", { at: id, unread: true, whereMember, pageSize: 1 }).toArray(), [
    { user: "rob", fields: {}, cursor: 0n, present: true },
    { user: "sue", fields: {}, cursor: 0n, present: false },
  ]);
});

test("a restriction that a call about members would lose is refused", async () => {
  const options: object = { unreadOnly: true, onlyIf: filter.exists("admin") };
  assert.throws(() => chat.roster("push", options), { reason: "INVALID_NAME" });
  await assert.rejects(chat.updateMember("push", "pam", { remove: ["muted"] }, options), { reason: "INVALID_NAME" });
});
