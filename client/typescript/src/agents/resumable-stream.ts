// The entry `@tideline/client/resumable-stream`.
import { checkOptions } from "../data/options.js";
import { invalid, unless } from "../errors.js";
import type { Store } from "../store.js";
import type { Tideline } from "../tideline.js";
import { requireName } from "./stores.js";
import { type StreamEntry, StreamLog } from "./stream-log.js";
import { StreamProducer } from "./stream-producer.js";

export interface StreamsOptions {
  /** The TTL of the store, by default an hour for a new one. It must exceed the duration of a stream. */
  ttlMs?: number;
  /** How often an idle producer shows that it lives, and learns of a stop. By default 2 seconds. */
  heartbeatMs?: number;
  /** Readers fail after the producer was silent for so long. By default ten heartbeats, and at least two. */
  silenceMsMax?: number;
  /** Keeps a serverless function alive until its producer has finished, as `after` of Next.js does. */
  waitUntil?: ((promise: Promise<unknown>) => void) | null;
  /** Hears that a producer's source or append has failed. By default, the console does. */
  onError?: (error: unknown, streamId: string) => void;
}

export interface ProducerOptions {
  /** Called if the stream ends before its source does. Abort the model's call here. */
  onStop?: () => void;
}

/**
 * A `ResumableStreamContext` of the package `resumable-stream`, which Vercel's AI SDK uses. A stream goes on when its
 * readers leave. A reader fails with UNAVAILABLE if the producer dies, the source fails or a new stream takes the id.
 */
export class TidelineStreams {
  readonly #store: Store<StreamEntry>;
  readonly #options: StreamsOptions;
  readonly #heartbeatMs: number;
  readonly #silenceMsMax: number;

  private constructor(store: Store<StreamEntry>, options: StreamsOptions) {
    const { heartbeatMs = 2000, silenceMsMax = 10 * heartbeatMs } = options;
    this.#store = store;
    this.#options = options;
    this.#heartbeatMs = atLeast(1, heartbeatMs, "heartbeatMs");
    this.#silenceMsMax = atLeast(2 * heartbeatMs, silenceMsMax, "silenceMsMax");
  }

  /** Creates the store if it is missing. */
  static async open(tideline: Tideline, name: string, options: StreamsOptions = {}): Promise<TidelineStreams> {
    checkOptions(options, { ttlMs: true, heartbeatMs: true, silenceMsMax: true, waitUntil: true, onError: true });
    const store = tideline.store<StreamEntry>(name);
    const streams = new TidelineStreams(store, options);
    const found = await unless("STORE_NOT_FOUND", store.retention());
    if (!found) {
      await tideline.createStore(name, { id: { stream: "string" }, ttlMs: options.ttlMs ?? 3_600_000, ifAbsent: true });
    } else if (options.ttlMs !== undefined && options.ttlMs !== found.ttlMs) {
      const limit = `${found.ttlMs}, as in store ${name}; change that with alterStore`;
      throw invalid("STORE_ALREADY_EXISTS", "ttlMs", String(options.ttlMs), limit);
    }
    return streams;
  }

  /** Produces the stream if it does not exist, and else resumes it. Null if it is done. */
  async resumableStream(
    streamId: string,
    makeStream: () => ReadableStream<string>,
    skipCharacters = 0,
    options: ProducerOptions = {},
  ): Promise<ReadableStream<string> | null> {
    checkOptions(options, { onStop: true });
    const log = this.#log(streamId, skipCharacters);
    for (;;) {
      const { lastId, run, isDone } = await log.state();
      if (run !== undefined) return isDone ? null : this.#read(log, run, skipCharacters);
      const started = await log.appendAfter(lastId, { kind: "start" });
      if (started === undefined) continue;
      this.#produce(streamId, started, makeStream, options);
      return this.#read(log, started, skipCharacters);
    }
  }

  /** Produces a stream, which replaces any earlier one of this id. So a chat's id can serve all its answers. */
  async createNewResumableStream(
    streamId: string,
    makeStream: () => ReadableStream<string>,
    skipCharacters = 0,
    options: ProducerOptions = {},
  ): Promise<ReadableStream<string>> {
    checkOptions(options, { onStop: true });
    const log = this.#log(streamId, skipCharacters);
    const run = await log.start();
    this.#produce(streamId, run, makeStream, options);
    return this.#read(log, run, skipCharacters);
  }

  /** Undefined if there is no such stream, and null if it is done. */
  async resumeExistingStream(streamId: string, skipCharacters = 0): Promise<ReadableStream<string> | null | undefined> {
    const log = this.#log(streamId, skipCharacters);
    const { run, isDone } = await log.state();
    if (run === undefined) return undefined;
    return isDone ? null : this.#read(log, run, skipCharacters);
  }

  async hasExistingStream(streamId: string): Promise<null | true | "DONE"> {
    const { run, isDone } = await this.#log(streamId).state();
    if (run === undefined) return null;
    return isDone ? "DONE" : true;
  }

  /** Ends a stream for all readers, and cancels its source in whichever process. False if none was running. */
  async stop(streamId: string): Promise<boolean> {
    const log = this.#log(streamId);
    const { run, isDone } = await log.state();
    if (run === undefined || isDone) return false;
    await log.stop(run);
    return true;
  }

  #log(streamId: string, skipCharacters = 0): StreamLog {
    atLeast(0, skipCharacters, "skipCharacters");
    return new StreamLog(this.#store, requireName(streamId, "streamId"));
  }

  #produce(streamId: string, run: number, makeStream: () => ReadableStream<string>, { onStop }: ProducerOptions) {
    const { waitUntil, onError = console.error } = this.#options;
    const producer = new StreamProducer(this.#log(streamId), run, this.#heartbeatMs);
    const finished = producer.copy(makeStream, onStop).catch((error: unknown) => {
      onError(error, streamId);
    });
    waitUntil?.(finished);
  }

  #read(log: StreamLog, run: number, skipCharacters: number): ReadableStream<string> {
    const left = new AbortController();
    const texts = log.follow(run, this.#silenceMsMax, left.signal);
    let skip = skipCharacters;
    const source: UnderlyingDefaultSource<string> = {
      async pull(controller) {
        for (let next = await texts.next(); !next.done; next = await texts.next()) {
          const text = next.value.slice(skip);
          skip = Math.max(0, skip - next.value.length);
          if (text === "") continue;
          controller.enqueue(text);
          return;
        }
        controller.close();
      },
      async cancel() {
        left.abort();
        await texts.return();
      },
    };
    // Without a queue, a stream that nobody reads opens no tail.
    return new ReadableStream(source, { highWaterMark: 0 });
  }
}

function atLeast(min: number, value: number, field: string): number {
  if (Number.isSafeInteger(value) && value >= min) return value;
  throw invalid("OUT_OF_RANGE", field, String(value), `an integer of at least ${min}`);
}
