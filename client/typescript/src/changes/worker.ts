import type { Fields } from "../data/values.js";
import { hasReason } from "../errors.js";
import type { Caller } from "../rpc/caller.js";
import type { ChangePage } from "./events.js";
import type { Lease } from "./lease.js";
import type { ShareReads } from "./shares.js";

/** Handles a page that has events. It may take long, unless it blocks the event loop. */
export type ChangeHandler<M = Fields> = (page: ChangePage<M>) => unknown;

/**
 * One worker of a named consumer. It awaits its handler for one page at a time, and commits handled pages about once a
 * second. After a crash, another worker gets the rest again. Outages are waited out.
 */
export interface ChangeWorker {
  /**
   * Settles when the worker has ended. It rejects with what the handler threw, whose page is not committed, with a
   * refusal such as POSITION_EXPIRED, or if the last commit failed. Closing the client ends it without that commit.
   */
  readonly done: Promise<void>;
  /** Lets the handler finish its page, commits, and hands the shares to other workers. `done` tells when. */
  stop(): void;
}

/** How soon an idle worker sees that it is stopped, or that a renewal is due. */
const TICK_MS = 100;

export class RunningWorker<M> implements ChangeWorker {
  readonly done: Promise<void>;
  #isStopping = false;

  constructor(
    caller: Caller,
    private readonly lease: Lease,
    private readonly reads: ShareReads<M>,
    private readonly handler: ChangeHandler<M>,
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
    while (!this.#isStopping) await this.#step();
  }

  async #step(): Promise<void> {
    await this.lease.renewIfDue();
    this.reads.read(this.lease.isValid() ? this.lease.positions : new Map());
    const next = await this.reads.next(TICK_MS);
    if (!next || this.#isStopping || !this.lease.isValid()) return;
    const handled = new AbortController();
    const handling = this.#handle(next.leaseId, next.page).finally(() => {
      handled.abort();
    });
    throwFirst(await Promise.allSettled([handling, this.lease.keepUntil(handled.signal)]));
  }

  async #handle(leaseId: bigint, page: ChangePage<M>): Promise<void> {
    if (page.events.length > 0) await this.handler(page);
    this.lease.advance(leaseId, page.position);
  }
}

function throwFirst(results: PromiseSettledResult<void>[]): void {
  for (const result of results) {
    if (result.status === "rejected") throw result.reason;
  }
}
