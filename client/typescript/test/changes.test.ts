import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { test, type TestContext } from "node:test";
import { setTimeout } from "node:timers/promises";
import { ConnectError, createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import type { ChangeEvent, ChangeOptions, ChangePage, Timeline } from "@tideline/client";
import { encodeTimelines } from "../dist/data/timelines.js";
import { ChangeService, ConsumerService } from "../dist/gen/tideline/v1/changes_pb.js";
import { ErasureService } from "../dist/gen/tideline/v1/erasure_pb.js";
import { ErrorDetailSchema, ErrorReason } from "../dist/gen/tideline/v1/error_pb.js";
import { StoreService } from "../dist/gen/tideline/v1/store_pb.js";
import { connect, fakeServices } from "./fake-node.js";
import { newStore, setting, tideline } from "./real-node.js";

const changeRetentionMs = 3_600_000;
const rooms = await newStore({ changeRetentionMs });
const changes = tideline.changes(rooms.name);

async function catchUp(store: string, options: ChangeOptions): Promise<ChangeEvent[]> {
  const events: ChangeEvent[] = [];
  for await (const page of tideline.changes(store).follow(options)) {
    events.push(...page.events);
    if (page.caughtUp) break;
  }
  return events;
}

/** The client has no such call. */
async function erase(store: string, timelines: Timeline[], prefixes: Timeline[]): Promise<void> {
  const transport = createGrpcTransport({ baseUrl: `http://${setting("TIDELINE_ADDRESS")}` });
  const request = { store, requestId: "e", timelines: encodeTimelines(timelines), prefixes: encodeTimelines(prefixes) };
  try {
    await createClient(ErasureService, transport).erase(request);
  } catch (error) {
    if (ConnectError.from(error).findDetails(ErrorDetailSchema)[0]?.reason !== ErrorReason.ERASURE_RUNNING) throw error;
    await erase(store, timelines, prefixes);
  }
}

test("changes are read from a position, or from a snapshot", async () => {
  await rooms.append("team", { text: "before" });
  const { position } = await changes.read();
  await rooms.append("team", { text: "after" });
  await rooms.meta.put("team", { title: "Team" });
  await rooms.cursors.commit("team", "ana", 2);

  const events = await catchUp(rooms.name, { position, pageSize: 1 });
  assert.deepEqual(
    events.map(({ kind, entry, meta, reader }) => [kind, entry?.message ?? meta ?? reader]),
    [
      ["appended", { text: "after" }],
      ["meta", { title: "Team" }],
      ["cursor", "ana"],
    ],
  );
  const all = await catchUp(rooms.name, { snapshot: true });
  assert.deepEqual(
    all.flatMap(({ entry }) => entry?.id ?? []),
    [1n, 2n],
  );
});

test("the next worker gets the page that has failed, and none that was handled", async () => {
  const handler = async ({ events }: ChangePage) => {
    if (events[0]?.id === 2n) throw new Error("the handler fails");
    await rooms.append("jobs", { n: 2 });
  };
  const onFailure = () => {
    first.stop();
  };
  const first = await changes.consume("push", handler, { onFailure });
  await Promise.all([first.done, rooms.append("jobs", { n: 1 })]);

  const seen: bigint[] = [];
  const second = await changes.consume("push", ({ events }) => {
    seen.push(...events.map(({ id }) => id));
    second.stop();
  });
  await second.done;
  assert.deepEqual(seen, [2n]);
  assert.deepEqual(
    (await changes.consumers()).map(({ name, workers }) => [name, workers]),
    [["push", 0]],
  );
  assert.equal(await changes.deleteConsumer("push"), true);
});

test("a slow handler keeps its share, and its page is committed only afterwards", async (t) => {
  const calls = new EventEmitter();
  const node = await fakeServices(t, (router) => {
    router.service(ChangeService, { readChanges: () => ({ events: [{}], position: Uint8Array.of(2) }) });
    router.service(ConsumerService, {
      leaseShares({ busy, leave, shares }) {
        if (busy || leave) calls.emit(leave ? "leave" : "busy", shares[0]?.position[0]);
        return { shares: [{ leaseId: 1n, position: Uint8Array.of(1) }] };
      },
    });
  });
  const left = once(calls, "leave");
  const worker = await connect(t, node)
    .changes("s")
    .consume("push", async () => {
      assert.deepEqual(await once(calls, "busy"), [1]);
      worker.stop();
    });
  await worker.done;
  assert.deepEqual(await left, [2]);
});

test("a store is created with owned consumers", async () => {
  const { name } = await newStore({ ownedConsumers: true });
  const transport = createGrpcTransport({ baseUrl: `http://${setting("TIDELINE_ADDRESS")}` });
  const { store } = await createClient(StoreService, transport).describeStore({ name });
  assert.equal(store?.options?.ownedConsumers, true);
});

test("an erasure matches its timelines, whatever their fields", async () => {
  const store = await newStore({ id: { a: "string", b: "int64", c: "bytes" }, changeRetentionMs });
  const timelines = [-256, 0, 300, 301].map((number) => ["é", number, Uint8Array.of(0, 1, 2)]);
  await store.appendAll(timelines.map((timeline) => ({ timeline, message: { n: 1 } })));
  const { position } = await tideline.changes(store.name).read();
  await erase(store.name, timelines.slice(0, 2), [["é", 300]]);

  const erased = [];
  for (const event of await catchUp(store.name, { position }))
    erased.push(...((await event.erasedAmong?.(timelines)) ?? []));
  assert.deepEqual(new Set(erased), new Set(timelines.slice(0, 3)));
});

test("an expiry tells which entries are gone", async () => {
  const store = await newStore({ changeRetentionMs, ttlMs: 1000 });
  const { position } = await tideline.changes(store.name).read();
  const { time } = await store.append("team", { text: "brief" });

  for await (const { events } of tideline.changes(store.name).follow({ position })) {
    const expiry = events.find((event) => event.expires?.("team", time));
    if (!expiry?.expiredBefore) continue;
    assert.equal(expiry.kind, "expired");
    assert.equal(expiry.expires?.("team", expiry.expiredBefore), false);
    break;
  }
});

test("a worker outlives its handler: only the event that fails waits, and it is named", async () => {
  const jobs = await newStore({ changeRetentionMs });
  const events = new EventEmitter();
  const handled: bigint[] = [];
  let isMended = false;
  const first = await tideline.changes(jobs.name).consume("push", () => undefined);
  first.stop();
  await first.done;
  for (const n of [1, 2, 3]) await jobs.append("a", { n });

  const failed = once(events, "failed");
  const worker = await tideline.changes(jobs.name).consume(
    "push",
    (page) => {
      if (!isMended && page.events.some(({ id }) => id === 2n)) throw new Error("no such template");
      handled.push(...page.events.map(({ id }) => id));
      if (handled.includes(3n)) events.emit("done");
    },
    { onFailure: (_, page) => page.events.length === 1 && events.emit("failed", page.events[0]?.id) },
  );
  assert.deepEqual(await failed, [2n]);
  assert.deepEqual(handled, [1n]);
  isMended = true;
  await once(events, "done");
  worker.stop();
  await worker.done;
  assert.deepEqual(handled, [1n, 2n, 3n]);
  await assert.rejects(
    changes.consume("push", () => undefined, { retry: false }),
    { field: "retry" },
  );
});

/** A node that grants so many shares. Each page has one event, and a position that is one byte longer. */
async function endlessShares(t: TestContext, count: number, left: (positionSizes: number[]) => void) {
  const granted = Array.from({ length: count }, (_, i) => ({ leaseId: BigInt(i + 1), position: Uint8Array.of(i + 1) }));
  const node = await fakeServices(t, (router) => {
    router.service(ChangeService, {
      readChanges: ({ position }) => ({
        events: [{ sequenceId: BigInt(100 * (position[0] ?? 0) + position.length) }],
        position: Uint8Array.of(...position, 0),
      }),
    });
    router.service(ConsumerService, {
      leaseShares({ leave, shares }) {
        if (leave) left(shares.map(({ position }) => position.length));
        return { shares: granted };
      },
    });
  });
  return connect(t, node).changes("s");
}

test("an event whose handler hangs once is tried again, and the late return takes nothing back", async (t) => {
  let committed: number[] = [];
  const stream = await endlessShares(t, 1, (sizes) => (committed = sizes));
  const signals = new EventEmitter();
  let calls = 0;
  const worker = await stream.consume(
    "push",
    async ({ events }) => {
      if (++calls === 1) await once(signals, "release");
      if (events[0]?.id !== 103n) return;
      signals.emit("release");
      worker.stop();
      throw new Error("far enough");
    },
    { retry: true, patienceMs: 200, onFailure: () => undefined },
  );
  await worker.done;
  assert.deepEqual(committed, [3]);
});

test("retries of an event that hangs for ever hold up neither other shares nor a stop", async (t) => {
  let committed: number[] = [];
  const stream = await endlessShares(t, 2, (sizes) => (committed = sizes));
  const errors: string[] = [];
  let hanging = 0;
  const worker = await stream.consume(
    "push",
    async ({ events }) => {
      if (events[0]?.id === 101n) await new Promise(() => hanging++);
      else if (hanging > errors.length) worker.stop();
      else await setTimeout(10);
    },
    { retry: true, patienceMs: 200, onFailure: (error) => errors.push(String(error)) },
  );
  await worker.done;
  assert.ok(hanging > 1);
  assert.deepEqual(errors, Array(hanging).fill("Error: the handler has not returned within 200 ms"));
  assert.equal(committed[0], 1);
});
