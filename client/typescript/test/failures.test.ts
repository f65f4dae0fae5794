// The retry rules where the table of ClientBehavioursIT does not reach.
import assert from "node:assert/strict";
import { EventEmitter, getEventListeners, once } from "node:events";
import { constants } from "node:http2";
import { Readable } from "node:stream";
import { test } from "node:test";
import { Code, ConnectError } from "@connectrpc/connect";
import { BatchError, Tideline, TidelineError } from "@tideline/client";
import { encodeTimeline } from "../dist/data/timelines.js";
import { ErrorReason } from "../dist/gen/tideline/v1/error_pb.js";
import { answeringProxy, connect, fakeNode, hang, refusal, resettingProxy } from "./fake-node.js";

const written = (sequenceId: bigint) => ({ result: { case: "ok" as const, value: { sequenceId } } });
const failed = (code: Code, reason: ErrorReason) => ({
  result: { case: "error" as const, value: { code, detail: { reason } } },
});

test("a refusal after a lost answer leaves the outcome unknown, and names the key", async (t) => {
  const sent: { messageKey: string; firstAttemptTimeMs: bigint }[] = [];
  const node = await fakeNode(t, {
    append({ messageKey, firstAttemptTimeMs }) {
      if (sent.push({ messageKey, firstAttemptTimeMs }) === 1) throw new ConnectError("lost", Code.Unavailable);
      throw refusal(Code.NotFound, ErrorReason.STORE_NOT_FOUND);
    },
  });
  const retried: string[] = [];
  const rooms = connect(t, node, { onRetry: ({ reason }) => retried.push(reason) }).store("rooms");

  const error = await rooms.append("team", { text: "hi" }).catch((failure: unknown) => failure);

  assert.ok(error instanceof TidelineError);
  assert.deepEqual([error.reason, error.outcomeUnknown, error.key], ["STORE_NOT_FOUND", true, sent[0]?.messageKey]);
  assert.deepEqual(sent[1], sent[0]);
  assert.deepEqual(retried, ["UNAVAILABLE"]);
});

test("a safe write leaves a node that hangs", async (t) => {
  const events = new EventEmitter();
  const hanging = await fakeNode(t, { append: (_, call) => (events.emit("call"), hang(call)) });
  const healthy = await fakeNode(t, { append: () => ({ sequenceId: 7n }) });
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const onRetry = () => {
    t.mock.timers.reset();
  };
  const appending = connect(t, [hanging, healthy], { onRetry }).store("rooms").append("team", { text: "hi" });

  await once(events, "call");
  t.mock.timers.tick(40_001);

  assert.equal((await appending).id, 7n);
});

test("a batch repeats an item unless a later one of its timeline is written", async (t) => {
  const keys: string[][] = [];
  const busy = failed(Code.ResourceExhausted, ErrorReason.HOT_TIMELINE);
  const node = await fakeNode(t, {
    batchAppend({ items }) {
      const isFirst = keys.push(items.map((item) => item.messageKey)) === 1;
      const unknown = failed(Code.Unknown, ErrorReason.OUTCOME_UNKNOWN);
      const reused = failed(Code.Aborted, ErrorReason.MESSAGE_KEY_REUSED);
      return { results: isFirst ? [busy, written(1n), busy, unknown] : [written(5n), reused] };
    },
  });
  const items = ["a", "a", "b", "c"].map((timeline, index) => ({ timeline, key: `k${index}`, message: { index } }));

  const error = await connect(t, node)
    .store("rooms")
    .appendAll(items)
    .catch((failure: unknown) => failure);

  assert.ok(error instanceof BatchError);
  assert.deepEqual(keys, [
    ["k0", "k1", "k2", "k3"],
    ["k2", "k3"],
  ]);
  assert.deepEqual(
    error.outcomes.map((one) =>
      one instanceof TidelineError ? [one.reason, one.outcomeUnknown] : (one as { id: bigint }).id,
    ),
    [["HOT_TIMELINE", false], 1n, 5n, ["MESSAGE_KEY_REUSED", true]],
  );
  assert.deepEqual([error.reason, error.outcomeUnknown], ["HOT_TIMELINE", true]);
});

test("no call of a long batch overtakes an unfinished one, and each has its own first attempt", async (t) => {
  const calls: unknown[] = [];
  const node = await fakeNode(t, {
    batchAppend({ items, sendTimeMs }) {
      calls.push([items.length, items[0]?.messageKey, items[0]?.firstAttemptTimeMs === sendTimeMs]);
      const broken = failed(Code.Internal, ErrorReason.INTERNAL);
      return { results: items.map(({ messageKey }) => (messageKey === "k/1999" ? broken : written(1n))) };
    },
  });
  const items = Array.from({ length: 2001 }, () => ({ timeline: "team", message: {} }));

  const error = await connect(t, node)
    .store("rooms")
    .appendAll(items, { key: "k" })
    .catch((failure: unknown) => failure);

  assert.ok(error instanceof BatchError);
  assert.deepEqual(calls, [
    [1000, "k/0", true],
    [1000, "k/1000", true],
  ]);
  assert.deepEqual(
    error.outcomes.slice(1999).map((one) => (one as TidelineError).outcomeUnknown),
    [true, false],
  );
});

test("a large fan-out is divided, and a conversation that is left over is appended alone", async (t) => {
  const calls: unknown[] = [];
  const node = await fakeNode(t, {
    fanOut({ conversation, inboxes, messageKey }) {
      calls.push([conversation?.store, inboxes.length, messageKey]);
      const busy = failed(Code.Unavailable, ErrorReason.NOT_LEADER);
      return { conversation: conversation && busy, inboxes: inboxes.map(() => written(1n)) };
    },
    batchAppend({ store, items }) {
      calls.push([store, items[0]?.messageKey]);
      return { results: [written(9n)] };
    },
  });
  const users = Array.from({ length: 10_001 }, (_, user) => user);
  const options = { key: "k", conversation: { store: "rooms", timeline: "team" } };

  const sent = await connect(t, node).store("inboxes").fanOut(users, { text: "hi" }, options);

  assert.deepEqual([sent.conversation?.id, sent.inboxes.length], [9n, 10_001]);
  assert.deepEqual(calls, [
    ["rooms", 9999, "k"],
    ["rooms", "k"],
    [undefined, 2, "k"],
  ]);
});

test("a signal ends a call with its reason, and closing with an unknown outcome", async (t) => {
  const events = new EventEmitter();
  const node = await fakeNode(t, { append: (_, call) => (events.emit("call"), hang(call)) });
  const tideline = connect(t, node);
  const rooms = tideline.store("rooms");
  const stop = new AbortController();

  const aborted = rooms.append("team", { n: 1 }, { signal: stop.signal });
  await once(events, "call");
  stop.abort(new RangeError("enough"));
  await assert.rejects(aborted, RangeError);

  const running = rooms.append("team", { n: 2 });
  await once(events, "call");
  tideline.close();
  await assert.rejects(running, { reason: "CLIENT_CLOSED", outcomeUnknown: true });
  await assert.rejects(rooms.append("team", { n: 3 }), { reason: "CLIENT_CLOSED", outcomeUnknown: false });
});

test("calls share one listener of their signal, which goes with the last", async (t) => {
  const rooms = connect(t, await fakeNode(t, { append: (_, call) => hang(call), get: () => ({ entry: {} }) })).store(
    "rooms",
  );
  const stop = new AbortController();
  const { signal } = stop;
  await rooms.get("team", 1, { signal });
  assert.equal(getEventListeners(signal, "abort").length, 0);

  const sending = Array.from({ length: 20 }, (_, n) => rooms.append("team", { n }, { signal }));
  await rooms.get("team", 1, { signal });
  assert.equal(getEventListeners(signal, "abort").length, 1);
  stop.abort();

  await Promise.all(sending.map((one) => assert.rejects(one, { name: "AbortError" })));
});

test("more tails than a connection has streams get their entries, and hold up no call", async (t) => {
  const node = await fakeNode(t, {
    append: () => ({ sequenceId: 2n }),
    async *tail({ positions: [position] }, call) {
      const value = { timeline: position?.timeline, entries: [{ sequenceId: 1n }], coverage: {} };
      yield { event: { case: "entries", value } };
      await hang(call);
    },
  });
  const rooms = connect(t, node).store("rooms");

  const firsts = await Promise.all(Array.from({ length: 101 }, () => rooms.tail([{ timeline: "team" }]).next()));

  assert.ok(firsts.every(({ value }) => value?.id === 1n));
  assert.equal((await rooms.append("team", { n: 2 })).id, 2n);
});

test("a quiet tail ends when its reader leaves", async (t) => {
  const events = new EventEmitter();
  const node = await fakeNode(t, {
    async *tail(_, call) {
      events.emit("open");
      call.signal.addEventListener("abort", () => events.emit("closed"));
      yield await hang(call);
    },
  });
  const tideline = connect(t, node);

  const following = tideline.store("rooms").tail([{ timeline: "team" }]);
  const waiting = following.next();
  await once(events, "open");
  await Promise.all([once(events, "closed"), following.return()]);
  assert.equal((await waiting).done, true);

  const stream = Readable.from(tideline.store("rooms").tail([{ timeline: "team" }])).resume();
  await once(events, "open");
  stream.destroy(new RangeError("the page has closed"));
  await Promise.all([once(events, "closed"), assert.rejects(once(stream, "close"), RangeError)]);
});

test("calls that share a failed token function keep their own keys", async (t) => {
  let asked = 0;
  const token = () => Promise.reject(new Error(`logged out ${++asked}`));
  const rooms = connect(t, await fakeNode(t, {}), { tls: true, token }).store("rooms");

  const sending = ["a", "b"].map((key) => rooms.append("team", { key }, { key }));

  await Promise.allSettled(sending);
  for (const [index, key] of ["a", "b"].entries()) {
    const expected = { reason: "UNAUTHENTICATED", message: /logged out 1$/, key, outcomeUnknown: false };
    await assert.rejects(Promise.resolve(sending[index]), expected);
  }
});

test("calls name the first cluster and the highest generation", async (t) => {
  const named: (string | null)[][] = [];
  const node = await fakeNode(t, {
    append(_, { requestHeader, responseHeader }) {
      const count = named.push(["tideline-cluster-id", "tideline-generation"].map((name) => requestHeader.get(name)));
      responseHeader.set("tideline-cluster-id", `cluster-${count}`);
      responseHeader.set("tideline-generation", count === 1 ? "10" : "9");
      return {};
    },
  });
  const rooms = connect(t, node).store("rooms");

  for (const n of [1, 2, 3]) await rooms.append("team", { n });

  assert.deepEqual(named, [
    [null, null],
    ["cluster-1", "10"],
    ["cluster-1", "10"],
  ]);
});

test("a tail resumes after a reset and after silence, and ends at damage", async (t) => {
  const asked: (bigint | undefined)[] = [];
  const node = await fakeNode(t, {
    async *tail({ positions: [position] }, call) {
      asked.push(position?.afterSequenceId);
      const id = (position?.afterSequenceId ?? 0n) + 1n;
      const damage = { error: { code: Code.DataLoss, detail: { reason: ErrorReason.CORRUPTION } } };
      const news = { entries: [{ sequenceId: id }], coverage: { nextSequenceId: id + 1n } };
      yield { event: { case: "entries", value: { timeline: position?.timeline, ...(id < 3n ? news : damage) } } };
      if (id === 1n) throw new ConnectError("reset", Code.Canceled);
      await hang(call);
    },
  });
  const ids: bigint[] = [];

  await assert.rejects(
    async () => {
      for await (const { id } of connect(t, node)
        .store("rooms")
        .tail([{ timeline: "team" }], { heartbeatMs: 1000 }))
        ids.push(id);
    },
    { reason: "CORRUPTION" },
  );

  assert.deepEqual(ids, [1n, 2n]);
  assert.deepEqual([...new Set(asked)], [undefined, 1n, 2n]);
});

test("a removal whose first answer is lost for good is not guessed", async (t) => {
  const rooms = connect(t, await fakeNode(t, { recall: () => ({}) })).store("rooms");

  await assert.rejects(rooms.tryRecall("team", 1), { reason: "OUTCOME_UNKNOWN", outcomeUnknown: true });
});

test("after a proxy resets a stream, only a write without a key is not repeated", async (t) => {
  const node = await fakeNode(t, {
    append: () => ({ sequenceId: 7n }),
    async *tail({ positions: [position] }, call) {
      const value = { timeline: position?.timeline, entries: [{ sequenceId: 7n }], coverage: {} };
      yield { event: { case: "entries", value } };
      await hang(call);
    },
  });
  for (const code of [constants.NGHTTP2_INTERNAL_ERROR, constants.NGHTTP2_CANCEL, constants.NGHTTP2_REFUSED_STREAM]) {
    const proxy = await resettingProxy(t, code);
    const rooms = () => connect(t, [proxy, node]).store("rooms");

    assert.equal((await rooms().append("team", { n: 1 })).id, 7n);
    const tail = rooms().tail([{ timeline: "team" }]);
    assert.equal((await tail.next()).value?.id, 7n);
    // A refused stream was not begun, so the write goes on to the node, which serves no meta.
    const isRepeated = code === constants.NGHTTP2_REFUSED_STREAM;
    const end = { reason: isRepeated ? "NOT_IMPLEMENTED" : "UNAVAILABLE", outcomeUnknown: !isRepeated };
    await assert.rejects(rooms().meta.put("team", { n: 1 }), end);
  }
});

test("a proxy's refusal is final, but a reply that it cuts short is not", async (t) => {
  const node = await fakeNode(t, { append: () => ({ sequenceId: 7n }) });
  for (const headers of [{ "grpc-status": Code.InvalidArgument }, { ":status": 413 }]) {
    const rooms = connect(t, [await answeringProxy(t, headers), node]).store("rooms");
    const refused = { reason: "OTHER", retryable: false, outcomeUnknown: false };

    await assert.rejects(rooms.append("team", { n: 1 }), refused);
    await assert.rejects(rooms.tail([{ timeline: "team" }]).next(), refused);
  }
  const cutting = await answeringProxy(t, {}, Buffer.of(0, 0, 0, 0, 9, 8));
  assert.equal((await connect(t, [cutting, node]).store("rooms").append("team", { n: 1 })).id, 7n);
});

test("retries and tails name their trace, and an invalid one is not sent", async (t) => {
  const trace = (digit: number) => `00-${String(digit).repeat(32)}-${"a".repeat(16)}-01`;
  const sent: (string | null)[] = [];
  const node = await fakeNode(t, {
    append(_, { requestHeader }) {
      if (sent.push(requestHeader.get("traceparent")) === 1) throw refusal(Code.Unavailable, ErrorReason.NOT_LEADER);
      return {};
    },
    tail(_, { requestHeader }) {
      sent.push(requestHeader.get("traceparent"));
      throw refusal(Code.NotFound, ErrorReason.STORE_NOT_FOUND);
    },
  });
  let asked = 0;
  const rooms = connect(t, node, { traceparent: () => trace(++asked) }).store("rooms");

  for (const traceparent of [undefined, trace(7), trace(0), `${trace(7)}\n`, `01${trace(8).slice(2)}-more`, null]) {
    await rooms.append("team", { n: 1 }, { traceparent });
  }
  await assert.rejects(rooms.tail([{ timeline: "team" }], { traceparent: trace(9) }).next(), {
    reason: "STORE_NOT_FOUND",
  });

  assert.deepEqual(sent, [trace(1), trace(1), trace(7), null, null, trace(8), trace(2), trace(9)]);
});

test("arguments that would be changed or misread are refused before they are sent", async (t) => {
  const rooms = connect(t, await fakeNode(t, {})).store("rooms");
  const cycle: unknown[] = [];
  cycle.push(cycle);
  const append = (value: unknown) => rooms.append("team", { value });
  const field = 'message.fields["value"]';

  await assert.rejects(append({ inner: NaN }), { reason: "NOT_FINITE", field });
  await assert.rejects(append(new Date(NaN)), { reason: "NOT_FINITE", field });
  await assert.rejects(append({ inner: new Date(NaN) }), { reason: "NOT_FINITE", field });
  await assert.rejects(append(2n ** 63n), { reason: "OUT_OF_RANGE", field });
  await assert.rejects(append(["\ud800"]), { reason: "INVALID_UTF8", field: `${field}[0]` });
  await assert.rejects(append(new Map([[1, 2]])), { reason: "MALFORMED_REQUEST", value: "an instance of Map" });
  await assert.rejects(append({ bytes: Buffer.of(1) }), { reason: "MALFORMED_REQUEST", field });
  await assert.rejects(append(cycle), { reason: "TOO_DEEP", limit: "64 levels" });
  await assert.rejects(rooms.append(2 ** 53, { n: 1 }), { reason: "OUT_OF_RANGE", field: "timeline.fields[0]" });
  await assert.rejects(rooms.append("team", { n: 1 }, { key: "" }), { reason: "REQUIRED", field: "message_key" });
  await assert.rejects(rooms.get("team", 1.5), { reason: "OUT_OF_RANGE", field: "sequence_id" });
  await assert.rejects(rooms.get("team", 1, { timeoutMs: 0 }), { reason: "OUT_OF_RANGE", field: "timeoutMs" });
  await assert.rejects(rooms.scan("team", { pageSize: 1.5 }).page(), { reason: "MALFORMED_REQUEST" });
  await assert.rejects(rooms.scan("team").page("x"), { reason: "INVALID_TOKEN" });
  await assert.rejects(rooms.meta.list().page("a b"), { reason: "INVALID_TOKEN" });
  await assert.rejects(rooms.update("team", 1, { set: { n: 1 }, increment: { n: 1 } }), { value: "n" });
  await assert.rejects(rooms.update("team", 1, { set: { n: 1 }, add: { m: 1 } } as object), { value: "add" });
  assert.throws(() => new Tideline("http://localhost:7422"), { reason: "INVALID_NAME", field: "address" });
  assert.throws(() => new Tideline("localhost", { token: "secret" }), { reason: "REQUIRED", field: "tls" });
});

for (const [failures, expected] of [
  [2, [3, undefined]],
  [9, [4, "PARTITION_UNAVAILABLE"]],
] as const) {
  test(`a list whose row is unavailable ${failures} times takes ${expected[0]} calls`, async (t) => {
    t.mock.method(performance, "now", () => 0);
    let calls = 0;
    const team = { timeline: encodeTimeline("team"), coverage: {} };
    const error = { code: Code.Unavailable, detail: { reason: ErrorReason.PARTITION_UNAVAILABLE } };
    const node = await fakeNode(t, {
      listConversations: () => ({ conversations: [++calls <= failures ? { ...team, error } : team] }),
    });
    const rooms = connect(t, [`${node}, ${node}`]).store("rooms");

    const reasons = [];
    for await (const row of rooms.conversations({})) reasons.push(row.error?.reason);

    assert.deepEqual([calls, ...reasons], expected);
  });
}
