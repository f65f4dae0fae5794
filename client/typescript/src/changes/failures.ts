import { encodeTimeline } from "../data/timelines.js";
import { type ChangePage, encodeKind } from "./events.js";

const PAUSE_MS = { first: 1000, max: 30_000 };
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

interface Trouble {
  /** So many events are still read one by one. */
  singles: number;
  pauseMs: number;
  retryAt: number;
}

/** The shares of a worker whose handler has failed. All keys are lease ids. */
export class FailedShares {
  readonly #troubles = new Map<bigint, Trouble>();

  /** @param call has failed, or is still running */
  failed(leaseId: bigint, events: number, call: Promise<unknown>): void {
    const trouble = this.#troubles.get(leaseId) ?? { singles: 0, pauseMs: PAUSE_MS.first, retryAt: 0 };
    this.#troubles.set(leaseId, trouble);
    trouble.singles = Math.max(trouble.singles, events);
    if (events > 1) return;
    trouble.retryAt = Infinity;
    const pause = () => {
      trouble.retryAt = performance.now() + trouble.pauseMs;
      trouble.pauseMs = Math.min(2 * trouble.pauseMs, PAUSE_MS.max);
    };
    call.then(pause, pause);
  }

  handled(leaseId: bigint): void {
    const trouble = this.#troubles.get(leaseId);
    if (trouble && --trouble.singles <= 0) this.#troubles.delete(leaseId);
    else if (trouble) trouble.pauseMs = PAUSE_MS.first;
  }

  /** Those of a worker's shares that are to be read now. Forgets the ones that it has lost. */
  readable(positions: ReadonlyMap<bigint, string>): Map<bigint, string> {
    const readable = new Map(positions);
    for (const [id, { retryAt }] of this.#troubles) {
      if (!positions.has(id)) this.#troubles.delete(id);
      if (performance.now() < retryAt) readable.delete(id);
    }
    return readable;
  }

  /** The events in a share's next page; undefined for the usual number. */
  readonly pageSize = (leaseId: bigint) => (this.#troubles.has(leaseId) ? 1 : undefined);
}
