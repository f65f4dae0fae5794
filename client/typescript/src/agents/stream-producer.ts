import type { StreamEntry, StreamLog } from "./stream-log.js";

/** Fits a message even if JSON needs six bytes for each. */
const CHARACTERS_MAX = 128 << 10;

/** Copies a source into one run of a stream. It keeps one append in flight, and gathers chunks meanwhile. */
export class StreamProducer {
  #lastId: number;
  #gathered = "";
  #outcome: { kind: "end" } | { kind: "failed"; error: unknown } | undefined;
  #wake: (() => void) | undefined;

  constructor(
    private readonly log: StreamLog,
    private readonly run: number,
    private readonly heartbeatMs: number,
  ) {
    this.#lastId = run;
  }

  /** Rejects if the source or an append fails. If it leaves the source unfinished, it cancels it and calls `onStop`. */
  async copy(makeStream: () => ReadableStream<string>, onStop: (() => void) | undefined): Promise<void> {
    const unwanted = new AbortController();
    void this.#gather(makeStream, unwanted.signal);
    try {
      await this.#write();
    } finally {
      if (!this.#outcome) {
        unwanted.abort();
        onStop?.();
      }
    }
  }

  async #gather(makeStream: () => ReadableStream<string>, signal: AbortSignal): Promise<void> {
    const write = (chunk: unknown) => {
      if (typeof chunk !== "string") throw new TypeError(`a chunk is of type ${typeof chunk}, but must be a string`);
      this.#gathered += chunk;
      this.#wake?.();
    };
    try {
      await makeStream().pipeTo(new WritableStream({ write }), { signal });
      this.#outcome = { kind: "end" };
    } catch (error) {
      this.#outcome = { kind: "failed", error };
    }
    this.#wake?.();
  }

  async #write(): Promise<void> {
    for (;;) {
      if (this.#gathered === "" && !this.#outcome) await this.#idle();
      const outcome = this.#outcome;
      if (this.#gathered === "" && outcome) {
        await this.#append({ kind: outcome.kind });
        if (outcome.kind === "failed") throw outcome.error;
        return;
      }
      const text = this.#gathered.slice(0, CHARACTERS_MAX);
      this.#gathered = this.#gathered.slice(text.length);
      if (!(await this.#append({ kind: "text", text: JSON.stringify(text) }))) return;
    }
  }

  /** Waits for the source, or until a heartbeat is due. */
  async #idle(): Promise<void> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
      timer = setTimeout(resolve, this.heartbeatMs);
    });
    clearTimeout(timer);
  }

  /** False if somebody else has ended the run. */
  async #append(entry: StreamEntry): Promise<boolean> {
    for (;;) {
      const id = await this.log.appendAfter(this.#lastId, { ...entry, run: this.run });
      if (id !== undefined) {
        this.#lastId = id;
        return true;
      }
      const { lastId, run, isDone } = await this.log.state();
      if (run !== this.run || isDone) return false;
      // It was a late stop of an earlier run.
      this.#lastId = lastId;
    }
  }
}
