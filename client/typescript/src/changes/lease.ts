import type { Target } from "../calls/target.js";
import { ConsumerService } from "../gen/tideline/v1/changes_pb.js";
import { decodePosition, encodePosition } from "../pages.js";
import { chooseKey } from "../rpc/keys.js";
import { sleep } from "../rpc/waits.js";
import { startOf } from "./reads.js";
import { mayPass } from "../rpc/tokens.js";
import type { Failure } from "./failures.js";

/** Between commits. */
const RENEW_MS = 1000;

/** A lease lasts ten seconds, but the cluster does not extend one that has more than six left. */
const VALID_MS = 6000;

/** The shares that one worker of a consumer holds. Its calls must not overlap. */
export class Lease {
  /** How far each share is handled, by lease id. */
  positions = new Map<bigint, string>();
  readonly #failures = new Map<bigint, Failure>();
  readonly #worker = chooseKey(undefined, "worker");
  #validUntil = 0;
  #dueAt = 0;

  constructor(
    private readonly target: Target,
    private readonly consumer: string,
    private readonly snapshot: boolean | undefined,
  ) {}

  /** False if other workers may have taken the shares. */
  isValid(): boolean {
    return performance.now() < this.#validUntil;
  }

  acquire(): Promise<void> {
    return this.#call({});
  }

  /** To be called between pages, because it may hand shares to other workers. */
  async renewIfDue(): Promise<void> {
    if (performance.now() < this.#dueAt) return;
    await this.#tryRenew(false);
    this.#dueAt = performance.now() + RENEW_MS;
  }

  /** Keeps the shares until the signal tells that a page is handled. */
  async keepUntil(handled: AbortSignal): Promise<void> {
    try {
      for (;;) {
        await sleep(RENEW_MS, handled);
        await this.#tryRenew(true);
      }
    } catch (error) {
      if (error !== handled.reason) throw error;
    }
  }

  advance(leaseId: bigint, position: string): void {
    if (this.positions.has(leaseId)) this.positions.set(leaseId, position);
    this.#failures.delete(leaseId);
  }

  /** The next renewals tell the cluster. */
  fail(leaseId: bigint, failure: Failure): void {
    this.#failures.set(leaseId, failure);
  }

  /** Commits, and gives all shares back. */
  leave(): Promise<void> {
    return this.#call({ renewal: true, leave: true });
  }

  async #tryRenew(busy: boolean): Promise<void> {
    try {
      await this.#call({ renewal: true, busy });
    } catch (error) {
      if (!mayPass(error)) throw error;
    }
  }

  async #call(flags: { renewal?: boolean; leave?: boolean; busy?: boolean }): Promise<void> {
    const { caller, store } = this.target;
    const shares = [...this.positions].map(([leaseId, position]) => ({
      leaseId,
      position: encodePosition(position),
      failure: this.#failures.get(leaseId),
    }));
    const request = { store, consumer: this.consumer, worker: this.#worker, start: startOf(this.snapshot), shares };
    const began = performance.now();
    // A call that fails may have given shares away.
    this.#validUntil = 0;
    const reply = await caller.call("repeatable", ConsumerService.method.leaseShares, { ...request, ...flags }, {});
    this.#validUntil = began + VALID_MS;
    this.positions = new Map(
      reply.shares.map(({ leaseId, position }) => [leaseId, this.positions.get(leaseId) ?? decodePosition(position)]),
    );
    for (const id of this.#failures.keys()) if (!this.positions.has(id)) this.#failures.delete(id);
  }
}
