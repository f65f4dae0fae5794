import type { ChangePage } from "./events.js";

/** One call of a worker's handler, which counts as failed when the worker's patience is over. It may still succeed. */
export class HandlerCall<M> {
  state: "running" | "succeeded" | "threw" = "running";
  #thrown: unknown;
  readonly #began = performance.now();
  readonly #ended: Promise<void>;

  /** @param patienceMs Infinity for a worker that waits as long as it takes */
  constructor(
    readonly leaseId: bigint,
    readonly page: ChangePage<M>,
    handler: (page: ChangePage<M>) => unknown,
    private readonly patienceMs: number,
  ) {
    this.#ended = this.#run(handler);
  }

  /** Resolves when the call has ended, or the patience is over. */
  async wait(): Promise<void> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    await new Promise((resolve) => {
      if (this.patienceMs < Infinity) timer = setTimeout(resolve, this.patienceMs);
      void this.#ended.then(resolve);
    });
    clearTimeout(timer);
  }

  /** Whether the call has ended, or the patience is over. */
  isDecided(): boolean {
    return this.state !== "running" || performance.now() - this.#began >= this.patienceMs;
  }

  /** Why a decided call that has not succeeded counts as failed. */
  error(): unknown {
    return this.state === "threw"
      ? this.#thrown
      : new Error(`the handler has not returned within ${this.patienceMs} ms`);
  }

  async #run(handler: (page: ChangePage<M>) => unknown): Promise<void> {
    try {
      await handler(this.page);
      this.state = "succeeded";
    } catch (error) {
      this.#thrown = error;
      this.state = "threw";
    }
  }
}
