import type { Target } from "../calls/target.js";
import type { ChangePage } from "./events.js";
import { type ChangeReadOptions, tryRead } from "./reads.js";

/** A page has up to 1 MiB. More shares than this take turns. */
const READS_MAX = 32;

/** Also how old the position of an idle share gets, which counts as lag. */
const WAIT_MS = { usual: 2000, inTurns: 200 };

/** Reads a worker's shares side by side, one page ahead in each. All keys are lease ids. */
export class ShareReads<M> {
  readonly #waiting = new Set<bigint>();
  readonly #running = new Map<bigint, AbortController>();
  /** Those of the running reads that have ended, the earliest first. */
  readonly #answered = new Map<bigint, Promise<ChangePage<M> | undefined>>();
  #wake: (() => void) | undefined;

  constructor(private readonly target: Target) {}

  /** Reads after these positions, and in no other shares. */
  read(positions: ReadonlyMap<bigint, string>, pageSize?: (id: bigint) => number | undefined): void {
    for (const [id, read] of this.#running) {
      if (positions.has(id)) continue;
      read.abort();
      this.#forget(id);
    }
    for (const id of positions.keys()) {
      if (!this.#running.has(id)) this.#waiting.add(id);
    }
    const waitMs = positions.size > READS_MAX ? WAIT_MS.inTurns : WAIT_MS.usual;
    for (const id of this.#waiting) {
      if (this.#running.size >= READS_MAX) break;
      this.#waiting.delete(id);
      const position = positions.get(id);
      if (position !== undefined) this.#begin(id, { position, waitMs, pageSize: pageSize?.(id) });
    }
  }

  /** The next page of any share, or undefined if there is none in time. Throws a read's refusal. */
  async next(timeoutMs: number): Promise<{ leaseId: bigint; page: ChangePage<M> } | undefined> {
    if (this.#answered.size === 0) {
      let timer: ReturnType<typeof setTimeout> | undefined;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        timer = setTimeout(resolve, timeoutMs);
      });
      clearTimeout(timer);
    }
    const [first] = this.#answered;
    if (!first) return undefined;
    const [leaseId, answer] = first;
    this.#forget(leaseId);
    const page = await answer;
    return page && { leaseId, page };
  }

  #begin(id: bigint, options: ChangeReadOptions): void {
    const read = new AbortController();
    this.#running.set(id, read);
    const answer = tryRead<M>(this.target, options, read.signal);
    const ended = () => {
      if (!read.signal.aborted) this.#answered.set(id, answer);
      this.#wake?.();
    };
    answer.then(ended, ended);
  }

  #forget(id: bigint): void {
    this.#running.delete(id);
    this.#answered.delete(id);
  }
}
