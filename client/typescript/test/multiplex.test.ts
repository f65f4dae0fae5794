// Concurrent calls share a stream, and each keeps its own fate.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { test, type TestContext } from "node:test";
import { promisify } from "node:util";
import { create, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { ErrorReason } from "../dist/gen/tideline/v1/error_pb.js";
import { GetResponseSchema, type MultiplexCall } from "../dist/gen/tideline/v1/timeline_pb.js";
import { Deframer, frame } from "../dist/rpc/frames.js";
import { connect, fakeNode, hang } from "./fake-node.js";
import { newStore, setting } from "./real-node.js";

/** The ids by which the fake node tells how a call came. */
const [PLAIN, SHARED] = [1n, 2n];

const many = <T>(length: number, call: (index: number) => Promise<T>) =>
  Promise.all(Array.from({ length }, (_, index) => call(index)));

const keyOf = ({ call }: MultiplexCall) => (call.case === "append" ? call.value.messageKey : "");

function answer(call: MultiplexCall, isFirst: boolean) {
  const refused = (code: Code, reason: ErrorReason) => ({
    case: "error" as const,
    value: { code, detail: { reason } },
  });
  const entry = create(GetResponseSchema, { entry: { sequenceId: SHARED } });
  if (call.method) return { case: "response" as const, value: toBinary(GetResponseSchema, entry) };
  if (!call.call.case || keyOf(call) === "bad") return refused(Code.InvalidArgument, ErrorReason.REQUIRED);
  if (keyOf(call) === "hot" && isFirst) return refused(Code.ResourceExhausted, ErrorReason.HOT_TIMELINE);
  return { case: "append" as const, value: { sequenceId: SHARED } };
}

/** A client of a node that treats each append as its key says. */
async function withNode(t: TestContext, methods = "") {
  // The stream does not age, however slow the machine is.
  const clock = { ms: 0 };
  t.mock.method(performance, "now", () => clock.ms);
  const realTimeout = setTimeout;
  t.mock.method(globalThis, "setTimeout", (run: () => void, ms: number) => realTimeout(run, ms < 1000 ? ms : 600_000));
  const events = new EventEmitter();
  const messages: string[][] = [];
  const node = await fakeNode(t, {
    append: ({ messageKey }) => ({ sequenceId: PLAIN, duplicate: messages.flat().includes(messageKey) }),
    get: () => ({ entry: { sequenceId: PLAIN } }),
    async *multiplex(requests, { responseHeader }) {
      if (methods) responseHeader.set("tideline-multiplex-methods", methods);
      for await (const { calls, cancelledIds } of requests) {
        const [earlier, keys] = [messages.flat(), calls.map(keyOf)];
        messages.push(keys);
        events.emit(
          "traces",
          calls.map((call) => call.traceparent),
        );
        if (cancelledIds.length > 0) events.emit("cancelled");
        if (keys.includes("break")) throw new ConnectError("of the stream only", Code.InvalidArgument);
        const answered = calls.filter((call) => keyOf(call) !== "slow");
        const replies = answered.map((call) => ({ id: call.id, reply: answer(call, !earlier.includes(keyOf(call))) }));
        yield { replies, goingAway: keys.includes("leave") };
      }
    },
  });
  const tideline = connect(t, node);
  const rooms = tideline.store("rooms");
  const append = (key?: string, options = {}) => rooms.append("team", { text: "hi" }, { key, ...options });
  return { tideline, rooms, append, messages, events, clock };
}

async function onStream(t: TestContext, methods = "") {
  const client = await withNode(t, methods);
  while ((await many(3, () => client.append())).some(({ id }) => id === PLAIN));
  client.messages.length = 0;
  return client;
}

test("a lone caller gets a stream only once it calls steadily", { timeout: 120_000 }, async (t) => {
  const { append, messages, clock } = await withNode(t);

  for (let calls = 0; calls < 120; calls++, clock.ms += 200) assert.equal((await append()).id, PLAIN);
  assert.deepEqual(messages, []);

  while ((await append()).id === PLAIN) t.signal.throwIfAborted();
});

test("calls leave in one message, and each has its own result, error, retry, deadline and signal", async (t) => {
  const { tideline, append, messages, events } = await onStream(t);
  const stop = new AbortController();
  const aborted = append("slow", { signal: stop.signal });
  const closed = append("slow");

  const [good, hot] = await Promise.all([
    append("good"),
    append("hot"),
    assert.rejects(append("bad"), { reason: "REQUIRED", key: "bad", outcomeUnknown: false }),
  ]);
  assert.deepEqual([good.id, hot.id], [SHARED, SHARED]);
  assert.deepEqual(messages, [["slow", "slow", "good", "hot", "bad"], ["hot"]]);

  stop.abort(new RangeError("enough"));
  await Promise.all([assert.rejects(aborted, RangeError), once(events, "cancelled")]);
  await assert.rejects(append("slow", { timeoutMs: 1 }), { reason: "DEADLINE_EXCEEDED", outcomeUnknown: true });
  assert.equal((await append()).id, SHARED);
  tideline.close();
  await assert.rejects(closed, { reason: "CLIENT_CLOSED", outcomeUnknown: true });
});

test("after a stream breaks, only a write with a key is repeated", async (t) => {
  const { rooms, append } = await onStream(t, "tideline.v1.MetaService/PutMeta");

  const [{ id, duplicate }] = await Promise.all([
    append("break"),
    assert.rejects(rooms.meta.put("team", { n: 1 }), { reason: "UNAVAILABLE", outcomeUnknown: true }),
  ]);

  assert.deepEqual([id, duplicate], [PLAIN, true]);
});

for (const [methods, way] of [["", PLAIN] as const, ["tideline.v1.TimelineService/Get", SHARED] as const]) {
  test(`a stream that lists "${methods}" carries only small calls of its methods, until it goes away`, async (t) => {
    const { rooms, append } = await onStream(t, methods);

    assert.equal((await rooms.get("team", 1))?.id, way);
    assert.equal((await rooms.append("team", { text: "x".repeat(20_000) })).id, PLAIN);
    assert.equal((await append("leave")).id, SHARED);
    assert.equal((await append()).id, PLAIN);
  });
}

test("calls stay plain, without a retry, if a stream is refused or never answered", async (t) => {
  const append = () => ({ sequenceId: PLAIN });
  const silent = await fakeNode(t, {
    append,
    async *multiplex(_, call) {
      yield await hang(call);
    },
  });
  for (const node of [await fakeNode(t, { append }), silent]) {
    const rooms = connect(t, node, { onRetry: assert.ifError }).store("rooms");

    assert.ok((await many(70, (n) => rooms.append("team", { n }))).every(({ id }) => id === PLAIN));
  }
});

test("messages are found wherever the chunks end", () => {
  const messages = [Uint8Array.of(1, 2, 3), Uint8Array.of(), Uint8Array.of(4)];
  const bytes = Buffer.concat(messages.map(frame));
  for (let size = 1; size <= bytes.length; size++) {
    const deframer = new Deframer();
    const found = [];
    for (let at = 0; at < bytes.length; at += size) found.push(...deframer.push(bytes.subarray(at, at + size)));
    assert.deepEqual(found, messages);
  }
});

test("a real node answers each of many concurrent calls, of any size", async () => {
  const rooms = await newStore();

  await many(20, async (n) => {
    const message = { text: `\ufeff${"x".repeat(n % 2 ? n * 7 : n * 1000)}` };
    const { id } = await rooms.append("team", message);
    assert.deepEqual((await rooms.get("team", id))?.message, message);
    await assert.rejects(rooms.append("team", { n }, { expectedLastId: 0 }), { reason: "CONDITION_FAILED" });
  });
});

test("an open stream does not keep a process alive", async () => {
  const { name } = await newStore();
  const script = `
    import { Tideline } from "${new URL("../dist/index.js", import.meta.url).href}";
    // No timer may end the stream, and with it the process.
    const realTimeout = setTimeout;
    globalThis.setTimeout = (run, ms) => realTimeout(run, ms <= 1000 ? ms : 1e9);
    const rooms = new Tideline("${setting("TIDELINE_ADDRESS")}", { timeoutMs: 120000 }).store("${name}");
    const sent = await Promise.all(Array.from({ length: 70 }, (_, n) => rooms.append("team", { n })));
    process.stdout.write(String(new Set(sent.map(({ id }) => id)).size));`;

  const ran = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", script], { timeout: 240_000 });

  assert.deepEqual([ran.stdout, ran.stderr], ["70", ""]);
});

test("calls on one stream have their own traces", async (t) => {
  const { append, events } = await onStream(t);
  const traceparent = `00-${"1".repeat(32)}-${"2".repeat(16)}-01`;

  const [traces] = await Promise.all([once(events, "traces"), append("a", { traceparent }), append("b")]);

  assert.deepEqual(traces, [[traceparent, ""]]);
});
