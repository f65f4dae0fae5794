import assert from "node:assert/strict";
import { after, test } from "node:test";
import { FakeListChatModel } from "@langchain/core/utils/testing";
import {
  Annotation,
  BaseCheckpointSaver,
  DeltaChannel,
  MemorySaver,
  MessagesAnnotation,
  StateGraph,
} from "@langchain/langgraph";
import { emptyCheckpoint } from "@langchain/langgraph-checkpoint";
import { TidelineSaver } from "@tideline/client/langgraph";
import { connect, emojiAround, methodsLacking, newName, seeded, textOf } from "./node.js";

const tideline = connect();
const store = tideline.store(newName());
const saver = await TidelineSaver.open(tideline, store.name);
after(() => {
  tideline.close();
});

const METADATA = { source: "loop", step: 0, parents: {} } as const;
const on = (thread_id: string, checkpoint_id?: string) => ({
  configurable: { thread_id, checkpoint_ns: "", checkpoint_id },
});

function put(to: BaseCheckpointSaver, thread: string, id: string, parent: string | undefined, list: unknown) {
  const versions = { list: 1 };
  const checkpoint = { ...emptyCheckpoint(), id, ts: "", channel_values: { list }, channel_versions: versions };
  return to.put(on(thread, parent), checkpoint, METADATA, versions);
}

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const result = [];
  for await (const item of items) result.push(item);
  return result;
}

async function bytesOf(thread: string): Promise<number> {
  const entries = await Promise.all(["steps", "values"].map((part) => store.scan([thread, part]).toArray()));
  const fields = entries.flat().flatMap(({ message }) => Object.entries(message).flat());
  return fields.reduce<number>((sum, one) => sum + (one instanceof Uint8Array ? one : JSON.stringify(one)).length, 0);
}

test("twice the turns write at most 2.2 times the bytes", async (t) => {
  const model = new FakeListChatModel({ responses: [textOf(1000)] });
  const graph = new StateGraph(MessagesAnnotation)
    .addNode("answer", async ({ messages }) => ({ messages: [await model.invoke(messages)] }))
    .addEdge("__start__", "answer")
    .compile({ checkpointer: saver });
  const bytes = [];
  for (let turn = 1; turn <= 100; turn++) {
    const { messages } = await graph.invoke({ messages: [textOf(1000)] }, on("chat"));
    assert.equal(messages.length, 2 * turn);
    if (turn % 50 === 0) bytes.push(await bytesOf("chat"));
  }
  const [half = 0, whole = Infinity] = bytes;
  t.diagnostic(`50 turns: ${half} bytes, 100 turns: ${whole} bytes`);
  assert.ok(whole <= 2.2 * half);
});

test("each method of the interface is implemented or named", () => {
  assert.deepEqual(
    methodsLacking(saver, new MemorySaver()).filter((name) => !name.startsWith("_")),
    [],
  );
  const base = Object.create(BaseCheckpointSaver.prototype) as object;
  assert.deepEqual(methodsLacking(saver, base).sort(), ["get", "getNextVersion", "toJSON"]);
});

test("emoji at each size limit read as from MemorySaver", async () => {
  for (const [index, text] of [512, 32 << 10, 128 << 10, 512 << 10, 1 << 20].flatMap(emojiAround).entries()) {
    const reads = [new MemorySaver(), saver].map(async (to) => {
      const config = await put(to, `emoji${index}`, "1", undefined, [text, "😀"]);
      await to.putWrites(config, [["list", text]], "task");
      const found = await to.getTuple(config);
      return [found?.checkpoint.channel_values, found?.pendingWrites];
    });
    const [expected, found] = await Promise.all(reads);
    assert.deepEqual(found, expected);
  }
});

test("branches and writes that arrive in any order read as from MemorySaver", async () => {
  const draw = seeded();
  const memory = new MemorySaver();
  const savers = [saver, await TidelineSaver.open(tideline, store.name)];
  const drawId = () => `c${10 + draw(20)}`;
  for (let round = 0; round < 60; round++) {
    const [id, parent, task] = [drawId(), drawId(), `task${draw(3)}`];
    const list = Array.from({ length: draw(6) }, () => textOf(8 * 50 * draw(4)));
    const writes: [string, unknown][] = [[draw(2) ? "list" : "__error__", round]];
    for (const one of [memory, savers[round % 2] ?? saver]) {
      await (round % 3 === 0 ? put(one, "mixed", id, parent, list) : one.putWrites(on("mixed", id), writes, task));
    }
    for (const config of [on("mixed"), on("mixed", id)]) {
      assert.deepEqual(await saver.getTuple(config), await memory.getTuple(config));
    }
  }
  assert.deepEqual(await all(saver.list(on("mixed"))), await all(memory.list(on("mixed"))));
});

test("two savers lose none of each other's concurrent writes, which may be large", async () => {
  const other = await TidelineSaver.open(tideline, store.name);
  const config = await put(saver, "busy", "c1", undefined, []);
  const writes = Array.from({ length: 8 }, (): [string, unknown] => ["list", textOf(24_000)]);
  await Promise.all([saver, other, saver, other].map((one, task) => one.putWrites(config, writes, `task${task}`)));
  assert.equal((await saver.getTuple(config))?.pendingWrites?.length, 32);
});

test("subgraphs, delta channels and copied checkpoints give the history that MemorySaver gives", async () => {
  const State = Annotation.Root({
    log: new DeltaChannel<string[], string[]>((log, writes) => [...log, ...writes.flat()], { snapshotFrequency: 3 }),
    last: Annotation<string>(),
  });
  const histories = [];
  for (const checkpointer of [new MemorySaver(), saver]) {
    const inner = new StateGraph(Annotation.Root({ last: Annotation<string>() }))
      .addNode("shout", ({ last }) => ({ last: last.toUpperCase() }))
      .addEdge("__start__", "shout");
    const graph = new StateGraph(State)
      .addNode("inner", inner.compile())
      .addNode("note", ({ last }) => ({ log: [last] }))
      .addEdge("__start__", "inner")
      .addEdge("inner", "note")
      .compile({ checkpointer });
    const thread = { configurable: { thread_id: "delta" } };
    for (const last of ["a", "b", "c", "d"]) await graph.invoke({ last }, thread);
    assert.deepEqual((await graph.getState(thread)).values, { log: ["A", "B", "C", "D"], last: "D" });
    for (const { config } of await all(graph.getStateHistory(thread)))
      await graph.updateState(config, null, "__copy__");
    histories.push((await all(graph.getStateHistory(thread))).map(({ values, next }): unknown => [values, next]));
  }
  assert.deepEqual(histories[1], histories[0]);
});

test("a missing piece is an error", async () => {
  await put(saver, "broken", "c1", undefined, [textOf(800), textOf(808)]);
  await store.delete(["broken", "values"], 1);
  await assert.rejects(saver.getTuple(on("broken")), { reason: "NOT_RETAINED", message: /piece 1 of \["broken"/ });
});

test("a store with a TTL is refused, and so is an empty thread id", async () => {
  const { name } = await tideline.createStore(newName(), { id: { thread: "string", part: "string" }, ttlMs: 60_000 });
  await assert.rejects(TidelineSaver.open(tideline, name), { field: `ttlMs of store ${name}`, value: "60000" });
  await assert.rejects(saver.getTuple(on("")), { field: "configurable.thread_id" });
});

test("idle threads are deleted whole, and can be used again", async () => {
  const own = tideline.store(newName());
  const cleaned = await TidelineSaver.open(tideline, own.name);
  await cleaned.deleteThread("unused");
  await put(cleaned, "idle", "c2", undefined, [textOf(800)]);
  const timeOf = async (thread: string) => Number((await own.heads([[thread, "steps"]]))[0]?.lastTime);
  const before = (await timeOf("idle")) + 1;
  do await put(cleaned, "active", "c1", undefined, [textOf(800)]);
  while ((await timeOf("active")) < before);

  assert.equal(await cleaned.deleteIdleThreads(new Date(before)), 1);
  assert.equal(await cleaned.deleteIdleThreads(new Date(before)), 0);
  assert.deepEqual(await own.scan(["idle", "values"]).toArray(), []);
  assert.equal((await all(cleaned.list({}))).length, 1);
  await put(cleaned, "idle", "c1", undefined, [textOf(800)]);
  assert.deepEqual((await cleaned.get(on("idle")))?.channel_values, { list: [textOf(800)] });
});
