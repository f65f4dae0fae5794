import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { after, test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { TidelineStreams } from "@tideline/client/resumable-stream";
import { createUIMessageStreamResponse, simulateReadableStream, streamText, toUIMessageStream } from "ai";
import { MockLanguageModelV3 } from "ai/test";
import {
  createResumableStreamContext,
  type Publisher,
  type ResumableStreamContext,
  type Subscriber,
} from "resumable-stream/generic";
import { connect, methodsLacking, newName, seeded, textOf } from "./node.js";

const tideline = connect();
const store = tideline.store(newName());
const streams = await TidelineStreams.open(tideline, store.name);
after(() => {
  tideline.close();
});

type Text = ReadableStream<string> | null | undefined;

/** Reads to the end, or at least so many characters and then leaves. */
async function read(stream: Text, characters = Infinity): Promise<string> {
  assert.ok(stream);
  let text = "";
  for await (const chunk of stream) {
    text += chunk;
    if (text.length >= characters) break;
  }
  return text;
}

function source() {
  const { readable, writable } = new TransformStream<string, string>();
  return { make: () => readable, writer: writable.getWriter() };
}

async function startProducer(t: TestContext, streamId: string) {
  const program = fileURLToPath(new URL("producer.js", import.meta.url));
  const child = spawn(process.execPath, [program, store.name, streamId], { stdio: ["pipe", "pipe", "inherit"] });
  t.after(() => child.kill());
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  assert.equal((await lines.next()).value, "started");
  return { child, lines };
}

/** The package's own context, with a map for Redis. */
function reference(): ResumableStreamContext {
  const values = new Map<string, string>();
  const channels = new Map<string, (message: string) => void>();
  const connect = () => Promise.resolve();
  return createResumableStreamContext({
    waitUntil: null,
    subscriber: {
      connect,
      subscribe: (channel, listener) => Promise.resolve(channels.set(channel, listener).size),
      unsubscribe: (channel) => Promise.resolve(channels.delete(channel)),
    } satisfies Subscriber,
    publisher: {
      connect,
      publish: (channel, message) => Promise.resolve(channels.get(channel)?.(message)),
      set: (key, value) => Promise.resolve(values.set(key, value)),
      get: (key) => Promise.resolve(values.get(key) ?? null),
      incr(key) {
        const count = Number(values.get(key) ?? 0) + 1;
        if (Number.isNaN(count)) return Promise.reject(new Error("ERR value is not an integer or out of range"));
        values.set(key, String(count));
        return Promise.resolve(count);
      },
    } satisfies Publisher,
  });
}

test("seeded calls give what the package resumable-stream gives", async () => {
  const transcripts = [];
  for (const context of [reference(), streams]) {
    const draw = seeded();
    const seen: unknown[] = [await context.hasExistingStream("seeded"), await context.resumeExistingStream("seeded")];
    const { make, writer } = source();
    const texts = [read(await context.resumableStream("seeded", make))];
    let length = 0;
    for (let round = 0; round < 30; round++) {
      const chunk = round === 20 ? textOf(1_200_000) : (["a", "", "\ud83d", "\udc4d", "é\n\0"][draw(5)] ?? "");
      await writer.write(chunk);
      seen.push(await context.hasExistingStream("seeded"));
      const skip = draw(length + 1);
      length += chunk.length;
      if (round % 10 === 3) texts.push(read(await context.resumeExistingStream("seeded", skip)));
      if (round % 10 === 7) texts.push(read(await context.resumableStream("seeded", make, skip)));
    }
    await writer.close();
    seen.push(...(await Promise.all(texts)), await context.hasExistingStream("seeded"));
    seen.push(await context.resumeExistingStream("seeded"), await context.resumableStream("seeded", make));
    transcripts.push(seen);
  }
  assert.deepEqual(transcripts[1], transcripts[0]);
});

test("each method of the interface is implemented", () => {
  assert.ok("resumableStream" in reference());
  assert.deepEqual(methodsLacking(streams, reference()), []);
});

test("emoji that the size limit cuts in two resume as from the package resumable-stream", async () => {
  const texts = [reference(), streams].map(async (context) => {
    const { make, writer } = source();
    const first = read(await context.resumableStream("emoji", make));
    await writer.write(`a${"😀".repeat(300_000)}`);
    const resumed = read(await context.resumeExistingStream("emoji", 2));
    await writer.close();
    return Promise.all([first, resumed]);
  });
  const [expected, found] = await Promise.all(texts);
  assert.deepEqual(found, expected);
});

test("an answer of the AI SDK resumes as it was sent", async () => {
  const deltas = Array.from(
    { length: 200 },
    (_, index) => ({ type: "text-delta", id: "t", delta: `${index} ` }) as const,
  );
  const stream = simulateReadableStream({
    chunks: [{ type: "text-start", id: "t" } as const, ...deltas, { type: "text-end", id: "t" } as const],
    initialDelayInMs: null,
    chunkDelayInMs: null,
  });
  const answer = streamText({ model: new MockLanguageModelV3({ doStream: { stream } }), prompt: "count" });
  const created: Promise<Text>[] = [];
  const response = createUIMessageStreamResponse({
    stream: toUIMessageStream({ stream: answer.stream }),
    consumeSseStream({ stream: events }) {
      created.push(streams.createNewResumableStream("answer", () => events, 100));
    },
  });
  const sent = await response.text();
  assert.match(sent, /"delta":"199 "/);
  assert.equal(await read(await created[0]), sent.slice(100));
});

test("a new stream replaces the one of its id, whose producer stops", async () => {
  const [old, fresh] = [source(), source()];
  const replaced = await streams.createNewResumableStream("chat", old.make);
  await streams.createNewResumableStream("chat", fresh.make);
  const resumed = await streams.resumeExistingStream("chat");
  await old.writer.write("old");
  await assert.rejects(old.writer.closed, { name: "AbortError" });
  await fresh.writer.write("new");
  await fresh.writer.close();
  assert.equal(await read(resumed), "new");
  await assert.rejects(read(replaced), { reason: "UNAVAILABLE", message: /was replaced/ });
});

test("a stream of another process resumes byte for byte", async (t) => {
  const { child } = await startProducer(t, "resumed");
  const [first, second] = ["data: héllo 👍\n\n", textOf(300_000)];
  child.stdin.write(first);
  const begun = await read(await streams.resumeExistingStream("resumed"), first.length);
  const rest = await streams.resumeExistingStream("resumed", begun.length);
  child.stdin.end(second);
  assert.deepEqual(Buffer.from(begun + (await read(rest))), Buffer.from(first + second));
});

test("a stop reaches the producer in another process, and ends the readers", async (t) => {
  const { child, lines } = await startProducer(t, "stopped");
  const exit = once(child, "exit");
  child.stdin.write("so far");
  await read(await streams.resumeExistingStream("stopped"), 6);
  const reader = await streams.resumeExistingStream("stopped");
  assert.equal(await streams.stop("stopped"), true);
  assert.equal(await read(reader), "so far");
  assert.equal((await lines.next()).value, "stopped");
  assert.deepEqual(await exit, [0, null]);
  assert.equal(await streams.stop("stopped"), false);
});

test("the death of the producer fails the readers", async (t) => {
  const impatient = await TidelineStreams.open(tideline, store.name, { heartbeatMs: 100, silenceMsMax: 1000 });
  const { child } = await startProducer(t, "killed");
  const readers = [await impatient.resumeExistingStream("killed"), await streams.resumeExistingStream("killed")];
  child.kill("SIGKILL");
  await Promise.all(
    readers.map((one) => assert.rejects(read(one), { reason: "UNAVAILABLE", message: /lost its producer/ })),
  );
  assert.equal(await streams.hasExistingStream("killed"), "DONE");
});

test("concurrent calls elect one producer, which gathers chunks and ignores a late stop of another run", async () => {
  const { make, writer } = source();
  let made = 0;
  const counted = () => {
    made++;
    return make();
  };
  const readers = await Promise.all([1, 2, 3].map(() => streams.resumableStream("elected", counted)));
  await store.append("elected", { kind: "stop", run: 0 });
  for (let token = 0; token < 500; token++) await writer.write("x");
  await writer.close();
  for (const reader of readers) assert.equal(await read(reader), "x".repeat(500));
  assert.equal(made, 1);
  assert.ok((await store.scan("elected").toArray()).length < 50);
});

test("a failing source fails the readers, and is reported", async () => {
  const errors: unknown[] = [];
  const pending: Promise<unknown>[] = [];
  const own = await TidelineStreams.open(tideline, store.name, {
    onError: (error) => errors.push(error),
    waitUntil: (finished) => pending.push(finished),
  });
  const { make, writer } = source();
  const reader = await own.createNewResumableStream("failing", make);
  const failure = new Error("the model is gone");
  await writer.abort(failure);
  await assert.rejects(read(reader), { reason: "UNAVAILABLE" });
  await Promise.all(pending);
  assert.deepEqual(errors, [failure]);
});

test("bad arguments are named", async () => {
  await assert.rejects(streams.resumeExistingStream("any", -1), { field: "skipCharacters", value: "-1" });
  await assert.rejects(streams.stop(""), { field: "streamId" });
  await assert.rejects(TidelineStreams.open(tideline, store.name, { silenceMsMax: 1 }), { field: "silenceMsMax" });
});
