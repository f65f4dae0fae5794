import type { Target } from "../calls/target.js";
import { checkOptions } from "../data/options.js";
import type { Fields } from "../data/values.js";
import { ConsumerService } from "../gen/tideline/v1/changes_pb.js";
import * as names from "../option-names.js";
import type { CallOptions } from "../rpc/caller.js";
import { interruptible } from "../rpc/waits.js";
import type { ChangePage } from "./events.js";
import { Lease } from "./lease.js";
import { type ChangeOptions, type ChangeReadOptions, follow, read } from "./reads.js";
import { ShareReads } from "./shares.js";
import { type ChangeHandler, type ChangeWorker, RunningWorker, type WorkerOptions } from "./worker.js";
import { invalid } from "../errors.js";

export interface ConsumerStatus {
  name: string;
  workers: number;
  shares: number;
  /** The age of the oldest committed position. */
  lagMs: number;
  slowestPartitionId: bigint;
  /** Whether it can no longer be read. Delete the consumer then, and begin with a snapshot. */
  expired: boolean;
  /** Whether its snapshot is unfinished. The lag does not count what is left of that. */
  inSnapshot: boolean;
}

const { method } = ConsumerService;

/**
 * The changes of a whole store: at least once, in order within each timeline, and never with a silent gap. Reads fail
 * with POSITION_EXPIRED or POSITION_RESET if changes are no longer known.
 */
export class ChangeStream<M extends object = Fields> {
  readonly #target: Target;

  constructor(target: Target) {
    this.#target = target;
  }

  /** One page, by default of up to 500 events. */
  async read(options: ChangeReadOptions = {}): Promise<ChangePage<M>> {
    checkOptions(options, names.CHANGE_READ);
    return read<M>(this.#target, options);
  }

  /**
   * All pages from the first read on, with an empty one every few seconds while the store is idle. After the first
   * page, outages are waited out. Leave the loop, or close the client, to end it.
   */
  follow(options: ChangeOptions = {}): AsyncGenerator<ChangePage<M>, void> {
    checkOptions(options, names.CHANGE_FOLLOW);
    return interruptible(options.signal, (signal) => follow<M>(this.#target, options, signal));
  }

  /**
   * Starts a worker. Those of one consumer share the store's timelines, and the cluster keeps their positions. The
   * consumer exists when this resolves; a new one begins now, or with a `snapshot`.
   */
  async consume(
    consumer: string,
    handler: ChangeHandler<M>,
    options: Readonly<WorkerOptions<M>> = {},
  ): Promise<ChangeWorker> {
    checkOptions(options, names.WORKER);
    if (options.retry === false)
      throw invalid("OUT_OF_RANGE", "retry", "false", "left out, because a worker always retries");
    if (options.patienceMs !== undefined && !(options.patienceMs >= 1 && options.patienceMs < 2 ** 31))
      throw invalid("OUT_OF_RANGE", "patienceMs", String(options.patienceMs), "1..2147483647");
    const lease = new Lease(this.#target, consumer, options.snapshot);
    await lease.acquire();
    return new RunningWorker(this.#target.caller, lease, new ShareReads<M>(this.#target), handler, options);
  }

  async consumers(options: CallOptions = {}): Promise<ConsumerStatus[]> {
    checkOptions(options, names.CALL);
    const { caller, store } = this.#target;
    const { consumers } = await caller.call("read", method.listConsumers, { store }, options);
    return consumers.map(({ name, workers, shares, lagMs, slowestPartitionId, expired, inSnapshot }) => {
      return { name, workers, shares, lagMs: Number(lagMs), slowestPartitionId, expired, inSnapshot };
    });
  }

  /** Forgets a consumer and its positions; stop its workers first. Tells whether it existed at the last attempt. */
  async deleteConsumer(consumer: string, options: CallOptions = {}): Promise<boolean> {
    checkOptions(options, names.CALL);
    const { caller, store } = this.#target;
    return (await caller.call("repeatable", method.deleteConsumer, { store, consumer }, options)).existed;
  }
}
