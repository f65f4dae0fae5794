import type { Fields } from "../data/values.js";
import { hasReason } from "../errors.js";
import type { Caller } from "../rpc/caller.js";
import type { ChangePage } from "./events.js";
import type { Lease } from "./lease.js";
import type { ShareReads } from "./shares.js";
import { HandlerCall } from "./call.js";
import { describeFailure, FailedShares } from "./failures.js";

/** Handles a page that has events. It may take long, unless it blocks the event loop. */
export type ChangeHandler<M = Fields> = (page: ChangePage<M>) => unknown;

export interface WorkerOptions<M = Fields> {
  /** The consumer begins with a snapshot, and not now. One that has begun without is CONDITION_FAILED. */
  snapshot?: boolean;
  /** A worker always retries, so false is refused. True makes 30 seconds the default of `patienceMs`. */
  retry?: boolean;
  /**
   * A call that takes longer counts as failed, and goes on beside its retries and other calls. By default a call may take
   * any time. Other shares wait this long for a page, but not for the retries of an event on which the handler has hung.
   */
  patienceMs?: number;
  /** Hears of each page that fails. By default the console gets a warning that names its first event. */
  onFailure?: (error: unknown, page: ChangePage<M>) => void;
}

/**
 * One worker of a named consumer. It awaits its handler for one page at a time, and commits handled pages about once a
 * second. After a crash, another worker gets the rest again. Outages are waited out.
 *
 * If the handler throws, only the share of that page waits. Its events are repeated one by one, and the one that fails is
 * reported and tried again with growing pauses.
 */
export interface ChangeWorker {
  /**
   * Settles when the worker has ended. It rejects with a refusal such as POSITION_EXPIRED, or if the last commit
   * failed. Closing the client ends it without that commit.
   */
  readonly done: Promise<void>;
  /** Lets the handler finish its page, commits, and hands the shares to other workers. `done` tells when. */
  stop(): void;
}

/** How soon an idle worker sees that it is stopped, or that a renewal is due. */
const TICK_MS = 100;
const PATIENCE_MS = 30_000;

export class RunningWorker<M> implements ChangeWorker {
  readonly done: Promise<void>;
  readonly #failed = new FailedShares<M>();
  #isStopping = false;

  constructor(
    caller: Caller,
    private readonly lease: Lease,
    private readonly reads: ShareReads<M>,
    private readonly handler: ChangeHandler<M>,
    private readonly options: WorkerOptions<M>,
  ) {
    this.done = this.#run().catch((error: unknown) => {
      if (!(caller.isClosed && hasReason(error, "CLIENT_CLOSED"))) throw error;
    });
  }

  stop(): void {
    this.#isStopping = true;
  }

  async #run(): Promise<void> {
    const work = await Promise.allSettled([this.#work()]);
    this.reads.read(new Map());
    throwFirst([...work, ...(await Promise.allSettled([this.lease.leave()]))]);
  }

  async #work(): Promise<void> {
    while (!this.#isStopping || this.#failed.isRetrying()) await this.#step();
    for (const call of this.#failed.decided()) this.#settle(call);
  }

  async #step(): Promise<void> {
    await this.lease.renewIfDue();
    for (const call of this.#failed.decided()) this.#settle(call);
    const readable = this.#failed.readable(this.lease.positions);
    this.reads.read(this.lease.isValid() && !this.#isStopping ? readable : new Map(), this.#failed.pageSize);
    const next = await this.reads.next(TICK_MS);
    if (!next || this.#isStopping || !this.lease.isValid()) return;
    const handled = new AbortController();
    const handling = this.#handle(next.leaseId, next.page).finally(() => {
      handled.abort();
    });
    throwFirst(await Promise.allSettled([handling, this.lease.keepUntil(handled.signal)]));
  }

  async #handle(leaseId: bigint, page: ChangePage<M>): Promise<void> {
    if (page.events.length === 0) {
      this.#advance(leaseId, page);
      return;
    }
    const { retry, patienceMs = retry ? PATIENCE_MS : Infinity } = this.options;
    const call = new HandlerCall(leaseId, page, this.handler, patienceMs);
    if (this.#failed.hasHung(leaseId)) {
      this.#failed.retrying(call);
      return;
    }
    await call.wait();
    this.#settle(call);
  }

  #settle(call: HandlerCall<M>): void {
    const { leaseId, page } = call;
    if (call.state === "succeeded") {
      this.#advance(leaseId, page);
      return;
    }
    const { onFailure = warn } = this.options;
    const error = call.error();
    this.lease.fail(leaseId, describeFailure(page, error));
    onFailure(error, page);
    this.#failed.failed(call);
  }

  #advance(leaseId: bigint, handled: ChangePage<M>): void {
    this.lease.advance(leaseId, handled.position);
    this.#failed.handled(leaseId);
  }
}

function warn<M>(error: unknown, { events }: ChangePage<M>): void {
  const [first] = events;
  const others = events.length > 1 ? ` or one of the next ${events.length - 1} events` : "";
  console.warn(
    "A consumer's handler has failed on %s %o %s%s: %s",
    first?.kind,
    first?.timeline,
    first?.id,
    others,
    String(error),
  );
}

function throwFirst(results: PromiseSettledResult<void>[]): void {
  for (const result of results) {
    if (result.status === "rejected") throw result.reason;
  }
}
