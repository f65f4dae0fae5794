// The timeline of a resumable stream. It holds one run after another: "start", any number of "text", and then "end",
// "failed" or "stop". The id of its start names a run. Appends have the condition that their writer knows the last id.
// That elects one producer, and ends a producer that was stopped, replaced or taken for dead. Only stops and replacing
// starts have no condition, because they would always lose against a busy producer.
import { promised, TidelineError, unless } from "../errors.js";
import type { Store } from "../store.js";

export interface StreamEntry {
  kind: "start" | "text" | "end" | "failed" | "stop";
  run?: number;
  /** A JSON string, because a chunk may end in half a surrogate pair. A heartbeat has an empty one. */
  text?: string;
}

/** The shortest interval that a tail takes. */
const TAIL_HEARTBEAT_MS = 1000;

export class StreamLog {
  constructor(
    private readonly store: Store<StreamEntry>,
    private readonly id: string,
  ) {}

  /** The last id, and the newest run unless it has expired. */
  async state(): Promise<{ lastId: number; run?: number; isDone: boolean }> {
    const pages = this.store.scan(this.id, { backward: true, pageSize: 4, fields: ["kind", "run"] });
    const stopped = new Set<number | undefined>();
    let page = await pages.page();
    const lastId = Number(page.coverage.lastId);
    for (;;) {
      for (const { id, message } of page.items) {
        const { kind, run = Number(id) } = message;
        if (kind !== "stop") return { lastId, run, isDone: kind === "end" || kind === "failed" || stopped.has(run) };
        stopped.add(run);
      }
      if (page.next === undefined) return { lastId, isDone: false };
      page = await pages.page(page.next);
    }
  }

  /** The new entry's id, or undefined if another entry has followed `lastId`. */
  async appendAfter(lastId: number, entry: StreamEntry): Promise<number | undefined> {
    const appended = await unless("CONDITION_FAILED", this.store.append(this.id, entry, { expectedLastId: lastId }));
    return appended && Number(appended.id);
  }

  /** Begins a run whatever the state, and returns it. */
  async start(): Promise<number> {
    return Number((await this.store.append(this.id, { kind: "start" })).id);
  }

  async stop(run: number): Promise<void> {
    await this.store.append(this.id, { kind: "stop", run });
  }

  /** A run's text, from its beginning and then as it comes. */
  async *follow(run: number, silenceMsMax: number, signal: AbortSignal): AsyncGenerator<string, void> {
    let after = run;
    for (;;) {
      // Only the node's heartbeats count as silence, so an outage of the cluster is not taken for the producer's death.
      // The first of them may come at once.
      let silenceMs = -TAIL_HEARTBEAT_MS;
      const entries = this.store.tail([{ timeline: this.id, after }], {
        signal,
        heartbeatMs: TAIL_HEARTBEAT_MS,
        onHeartbeat: ([coverage]) => {
          if (coverage) silenceMs += TAIL_HEARTBEAT_MS;
          if (silenceMs >= silenceMsMax) void entries.return();
        },
        onGap: () => {
          throw new TidelineError("NOT_RETAINED", `a part of stream ${this.id} has expired or was deleted`);
        },
      });
      for await (const { id, message } of entries) {
        after = Number(id);
        silenceMs = -TAIL_HEARTBEAT_MS;
        if (message.kind === "start") throw this.#broken("was replaced by a new one");
        if (message.run !== run) continue;
        if (message.kind === "failed") throw this.#broken("has lost its producer or its source");
        if (message.kind !== "text") return;
        yield JSON.parse(promised(message.text)) as string;
      }
      if (silenceMs < silenceMsMax) throw new TidelineError("CLIENT_CLOSED", "the client was closed");
      // The next round reads this entry, or the one that was first.
      await this.appendAfter(after, { kind: "failed", run });
    }
  }

  #broken(what: string): TidelineError {
    return new TidelineError("UNAVAILABLE", `stream ${this.id} ${what}`);
  }
}
