import { encodeTimeline } from "../data/timelines.js";
import type { HandlerCall } from "./call.js";
import { type ChangePage, encodeKind } from "./events.js";

/** A call that never settles keeps its memory and sockets, so the pause grows further with such calls. */
const PAUSE_MS = { first: 1000, max: 30_000, hangingMax: 600_000 };
/** The cluster keeps no more. */
const ERROR_LENGTH_MAX = 300;

/** What the cluster is told of a page on which the handler has failed. */
export function describeFailure<M>({ events }: ChangePage<M>, error: unknown) {
  const [first] = events;
  return {
    error: String(error).slice(0, ERROR_LENGTH_MAX),
    event: first && {
      kind: encodeKind(first.kind),
      sequenceId: first.id,
      timeline: first.timeline === undefined ? undefined : encodeTimeline(first.timeline),
    },
    events: events.length,
  };
}

export type Failure = ReturnType<typeof describeFailure>;

/** What a share knows of the event at its position. */
class Trouble<M> {
  failures = 0;
  failedAt = 0;
  /** Whether a call has outlasted the patience. The worker waits for no further one then. */
  hasHung = false;
  /** The calls that count as failed, but may still succeed. */
  late: HandlerCall<M>[] = [];
  /** The call that runs beside the worker, and is not decided yet. */
  retry: HandlerCall<M> | undefined;

  /** @param singles so many events are still read one by one, this one included */
  constructor(public singles: number) {}

  decided(): HandlerCall<M> | undefined {
    this.late = this.late.filter(({ state }) => state !== "threw");
    return this.late.find(({ state }) => state === "succeeded") ?? (this.retry?.isDecided() ? this.retry : undefined);
  }

  isWaiting(): boolean {
    const pauseMs = Math.max(doubled(this.failures, PAUSE_MS.max), doubled(this.late.length, PAUSE_MS.hangingMax));
    return this.retry !== undefined || (this.failures > 0 && performance.now() < this.failedAt + pauseMs);
  }
}

const doubled = (count: number, maxMs: number) => Math.min(PAUSE_MS.first * 2 ** (count - 1), maxMs);

/** The shares of a worker whose handler has failed. All keys are lease ids. */
export class FailedShares<M> {
  readonly #troubles = new Map<bigint, Trouble<M>>();

  /** @param call has thrown, or is still running */
  failed(call: HandlerCall<M>): void {
    const trouble = this.#troubleOf(call);
    const events = call.page.events.length;
    trouble.singles = Math.max(trouble.singles, events);
    trouble.retry = undefined;
    if (events > 1) return;
    trouble.failures++;
    trouble.failedAt = performance.now();
    trouble.hasHung ||= call.state === "running";
    trouble.late.push(call);
  }

  /** Forgets the calls for the share's old position, so that none of them takes it back there. */
  handled(leaseId: bigint): void {
    const singles = this.#troubles.get(leaseId)?.singles ?? 0;
    if (singles > 1) this.#troubles.set(leaseId, new Trouble(singles - 1));
    else this.#troubles.delete(leaseId);
  }

  /** Whether the handler has hung on the share's next event. */
  hasHung(leaseId: bigint): boolean {
    return this.#troubles.get(leaseId)?.hasHung ?? false;
  }

  /** Notes a call for an event on which the handler has hung. */
  retrying(call: HandlerCall<M>): void {
    this.#troubleOf(call).retry = call;
  }

  isRetrying(): boolean {
    return [...this.#troubles.values()].some(({ retry }) => retry);
  }

  /** For each share at most one call: a late one that has succeeded, or else its decided retry. */
  decided(): HandlerCall<M>[] {
    return [...this.#troubles.values()].flatMap((trouble) => trouble.decided() ?? []);
  }

  /** Those of a worker's shares that are to be read now. Forgets the ones that it has lost. */
  readable(positions: ReadonlyMap<bigint, string>): Map<bigint, string> {
    const readable = new Map(positions);
    for (const [id, trouble] of this.#troubles) {
      if (!positions.has(id)) this.#troubles.delete(id);
      if (trouble.isWaiting()) readable.delete(id);
    }
    return readable;
  }

  /** The events in a share's next page; undefined for the usual number. */
  readonly pageSize = (leaseId: bigint) => (this.#troubles.has(leaseId) ? 1 : undefined);

  #troubleOf({ leaseId }: HandlerCall<M>): Trouble<M> {
    const trouble = this.#troubles.get(leaseId) ?? new Trouble(0);
    this.#troubles.set(leaseId, trouble);
    return trouble;
  }
}
