import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { Code } from "@connectrpc/connect";
import { query } from "@tideline/client";
import { ErrorReason } from "../dist/gen/tideline/v1/error_pb.js";
import { StoreService } from "../dist/gen/tideline/v1/store_pb.js";
import { connect, fakeServices, refusal } from "./fake-node.js";
import { newStore, tideline } from "./real-node.js";

const HOUR_MS = 3_600_000;
const id = { name: "string" } as const;

test("an alteration changes the options that it names, and no others", async () => {
  const rooms = await newStore({ ttlMs: HOUR_MS, bytesMax: 1 << 20 });
  await tideline.alterStore(rooms.name, { entriesMax: 2, ttlMs: undefined });
  assert.deepEqual(await rooms.retention(), { ttlMs: HOUR_MS, entriesMax: 2, bytesMax: 1 << 20 });
  for (const n of [1, 2, 3]) await rooms.append("team", { n });
  assert.deepEqual(
    (await rooms.scan("team").toArray()).map(({ message }) => message.n),
    [2, 3],
  );

  await tideline.alterStore(rooms.name, { ttlMs: 0, bytesMax: 0, coldAfterMs: 0, ownedConsumers: true });
  assert.deepEqual(await rooms.retention(), { ttlMs: 0, entriesMax: 2, bytesMax: 0 });
  await assert.rejects(tideline.createStore(rooms.name, { id, ownedConsumers: false, ifAbsent: true }), {
    field: "ownedConsumers",
  });
});

test("an alteration builds and drops each index", async () => {
  const rooms = await newStore();
  await rooms.append("team", { text: "tea" });
  await rooms.meta.put("team", { title: "tea" });
  const messages = () => rooms.search(query.match("text", "tea")).toArray();
  const metas = () => rooms.searchMeta(query.match("title", "tea")).toArray();

  await tideline.alterStore(rooms.name, { index: { text: "text" }, metaIndex: { title: "text" } });
  assert.partialDeepStrictEqual(await messages(), [{ id: 1n }]);
  assert.partialDeepStrictEqual(await metas(), [{ timeline: "team" }]);

  await tideline.alterStore(rooms.name, { index: false, metaIndex: null as never });
  await assert.rejects(messages(), { reason: "INDEX_NOT_FOUND" });
  assert.equal((await metas()).length, 1);
  await tideline.alterStore(rooms.name, { metaIndex: false });
  await assert.rejects(metas(), { reason: "INDEX_NOT_FOUND" });
});

test("an alteration switches the change stream on and off", async () => {
  const { name } = await newStore();

  await tideline.alterStore(name, { changeRetentionMs: HOUR_MS });
  assert.deepEqual((await tideline.changes(name).read()).events, []);
  await tideline.alterStore(name, { changeRetentionMs: 0 });
  await assert.rejects(tideline.changes(name).read(), { reason: "FEATURE_NOT_ACTIVE" });
});

test("an alteration changes a messenger's limits", async () => {
  const prefix = `a${randomUUID()}`;
  const chat = await tideline.messenger(prefix).createStores({ index: false });
  const delivery = { inboxStore: `${prefix}_inboxes`, membershipStore: `${prefix}_memberships`, fanOutMembersMax: 2 };

  await tideline.alterStore(chat.store.name, { delivery });
  await chat.join("team", ["ana", "bob", "cy"]);

  assert.equal((await chat.describe("team")).large, true);
});

test("a wrong alteration is refused, and changes nothing", async () => {
  const rooms = await newStore({ ttlMs: HOUR_MS });
  const refused: [object, string, string][] = [
    [{}, "REQUIRED", "alteration"],
    [{ mode: "manual" }, "INVALID_NAME", "alteration"],
    [{ ttlMs: 0, index: "" }, "MALFORMED_REQUEST", "index"],
    [{ ttlMs: 0, entriesMax: null }, "OUT_OF_RANGE", "entriesMax"],
    [{ ttlMs: 0, replicas: 2 }, "OUT_OF_RANGE", "options.replicas"],
    [{ ttlMs: 0, index: {} }, "REQUIRED", "options.message_index.fields"],
    [{ ttlMs: 5 }, "OUT_OF_RANGE", "options.ttl_ms"],
  ];

  for (const [alteration, reason, field] of refused) {
    await assert.rejects(tideline.alterStore(rooms.name, alteration), { reason, field });
  }
  assert.equal((await rooms.retention()).ttlMs, HOUR_MS);
  await assert.rejects(tideline.alterStore("absent", { ttlMs: 0 }), { reason: "STORE_NOT_FOUND" });
});

test("a purge frees the name of a dropped store, and refuses a live one", async () => {
  const rooms = await newStore();
  await rooms.append("team", { text: "old" });
  await assert.rejects(tideline.purgeStore(rooms.name), { reason: "CONDITION_FAILED" });
  await tideline.dropStore(rooms.name);
  await assert.rejects(tideline.createStore(rooms.name, { id }), { reason: "STORE_ALREADY_EXISTS" });

  await tideline.purgeStore(rooms.name);

  await assert.rejects(tideline.purgeStore(rooms.name), { reason: "STORE_NOT_FOUND" });
  await tideline.createStore(rooms.name, { id });
  assert.deepEqual(await rooms.scan("team").toArray(), []);
});

test("a retry names the same alteration, and the same store to purge", async (t) => {
  const asked: (string | bigint)[] = [];
  const failingOnce = (name: string | bigint) => {
    if (asked.push(name) % 2 === 1) throw refusal(Code.Unavailable, ErrorReason.PARTITION_UNAVAILABLE);
    return {};
  };
  const stores = [
    { name: "other", storeId: 6n },
    { name: "rooms", storeId: 7n, dropTimeMs: 1n },
  ];
  const node = await fakeServices(t, (router) =>
    router.service(StoreService, {
      listStores: () => ({ stores }),
      alterStore: ({ requestId }) => failingOnce(requestId),
      purgeStore: ({ storeId }) => failingOnce(storeId),
    }),
  );
  const client = connect(t, node);

  await client.alterStore("rooms", { ttlMs: 0 });
  await client.purgeStore("rooms");

  assert.notEqual(asked[0], "");
  assert.deepEqual(asked, [asked[0], asked[0], 7n, 7n]);
});
