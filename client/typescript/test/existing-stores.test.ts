import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { Code } from "@connectrpc/connect";
import type { MessengerOptions, StoreOptions } from "@tideline/client";
import { TidelineStreams } from "@tideline/client/resumable-stream";
import { ErrorReason } from "../dist/gen/tideline/v1/error_pb.js";
import { IdentifierType, StoreService } from "../dist/gen/tideline/v1/store_pb.js";
import { connect, fakeServices, refusal } from "./fake-node.js";
import { newStore, tideline } from "./real-node.js";

const HOUR_MS = 3_600_000;
const id = { name: "string" } as const;
const other = (field: string) => ({ reason: "STORE_ALREADY_EXISTS", field });

test("ifAbsent accepts a store only if it is as asked, and not dropped", async () => {
  const options = { ttlMs: HOUR_MS, changeRetentionMs: HOUR_MS, index: { text: "text", n: "long" } } as const;
  const { name } = await newStore(options);
  const create = (asked: Partial<StoreOptions>) => tideline.createStore(name, { id, ...asked, ifAbsent: true });
  const refused: Record<string, Partial<StoreOptions>> = {
    id: { id: { name: "int64" } },
    mode: { mode: "manual" },
    ttlMs: { ttlMs: 0 },
    entriesMax: { entriesMax: 5 },
    bytesMax: { bytesMax: 1 << 20 },
    changeRetentionMs: { changeRetentionMs: 2 * HOUR_MS },
    "index.n": { index: { n: "double" } },
    "index.text.language": { index: { text: { type: "text", language: "en" } } },
    "metaIndex.title": { metaIndex: { title: "text" } },
  };

  for (const asked of [
    {},
    { replicas: 0 },
    { replicas: 1 },
    options,
    { changeRetentionMs: 1000, index: { n: "long" } } as const,
  ])
    await create(asked);
  for (const [field, asked] of Object.entries(refused)) await assert.rejects(create(asked), other(field));
  await assert.rejects(TidelineStreams.open(tideline, name, { ttlMs: 1000 }), other("ttlMs"));

  await tideline.dropStore(name);
  await assert.rejects(create({}), { reason: "STORE_ALREADY_EXISTS", message: /dropped/ });
});

// The real node is alone, so it refuses any number of replicas but one.
test("ifAbsent compares the replicas", async (t) => {
  const store = { identifierSchema: [{ name: "name", type: IdentifierType.STRING }], options: { replicas: 3 } };
  const node = await fakeServices(t, (router) =>
    router.service(StoreService, {
      createStore: () => Promise.reject(refusal(Code.AlreadyExists, ErrorReason.STORE_ALREADY_EXISTS)),
      describeStore: () => ({ store }),
    }),
  );
  const client = connect(t, node);

  await client.createStore("rooms", { id, replicas: 3, ifAbsent: true });
  await assert.rejects(client.createStore("rooms", { id, replicas: 1, ifAbsent: true }), other("replicas"));
});

test("createStores accepts stores only if they have the settings that are given", async () => {
  const chat = tideline.messenger(`e${randomUUID()}`);
  const options = { inboxTtlMs: HOUR_MS, changeRetentionMs: HOUR_MS, fanOutMembersMax: 5 };
  const refused: Record<string, MessengerOptions> = {
    ttlMs: { inboxTtlMs: 2 * HOUR_MS },
    changeRetentionMs: { changeRetentionMs: 2 * HOUR_MS },
    index: { index: false },
    "index.title": { index: { title: "text" } },
    "metaIndex.title": { metaIndex: { title: "text" } },
    "delivery.fanOutMembersMax": { fanOutMembersMax: 6 },
  };

  await Promise.all([chat.createStores(options), chat.createStores(options)]);
  for (const asked of [{}, { backlogEntriesMax: 10_000 }]) await chat.createStores(asked);
  for (const [field, asked] of Object.entries(refused)) await assert.rejects(chat.createStores(asked), other(field));

  await tideline.dropStore(chat.store.name);
  await assert.rejects(chat.createStores(), { reason: "STORE_ALREADY_EXISTS", message: /dropped/ });
});
