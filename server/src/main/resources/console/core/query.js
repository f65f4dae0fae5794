import { html } from "lit";
import { failure } from "./widgets.js";

/** @import { ReactiveController, ReactiveControllerHost } from "lit" */

/**
 * Loads what a component shows, and keeps it current.
 *
 * It never shows an old value as current: a failed load replaces the value with its error. A hidden tab loads
 * nothing, and forgets a polled value until it is visible again.
 *
 * @template T
 * @implements {ReactiveController}
 */
export class Query {
  #host;
  #options;
  /** @type {string | undefined} */
  #key;
  /** @type {{value: T} | {error: unknown} | undefined} */
  #result;
  #running = new AbortController();
  #timer = 0;

  /**
   * @param {ReactiveControllerHost} host
   * @param {object} options
   * @param {(signal: AbortSignal) => Promise<T>} options.load
   * @param {() => unknown} [options.key] what the load depends on, as JSON; a change loads anew, and null loads nothing
   * @param {number} [options.everyMs] the pause between two loads; without it, there is one
   */
  constructor(host, options) {
    this.#host = host;
    this.#options = options;
    host.addController(this);
  }

  get value() {
    return this.#result && "value" in this.#result ? this.#result.value : undefined;
  }

  get error() {
    return this.#result && "error" in this.#result ? this.#result.error : undefined;
  }

  /** @param {(value: T) => unknown} view */
  render(view) {
    if (this.#key === "null") return undefined;
    if (!this.#result) return html`<p class="loading" role="status" aria-busy="true">Loading…</p>`;
    if ("value" in this.#result) return view(this.#result.value);
    return failure(this.#result.error, this.#options.everyMs ? undefined : this.reload);
  }

  /** The present value stays until the new one is here. */
  reload = () => {
    this.#stop();
    if (this.#key !== undefined && this.#key !== "null") void this.#load(this.#running.signal);
  };

  hostConnected() {
    document.addEventListener("visibilitychange", this.#onVisibility);
    this.#host.requestUpdate();
  }

  hostUpdate() {
    const key = JSON.stringify(this.#options.key ? (this.#options.key() ?? null) : "");
    if (key === this.#key) return;
    this.#key = key;
    this.#result = undefined;
    this.reload();
  }

  hostDisconnected() {
    document.removeEventListener("visibilitychange", this.#onVisibility);
    this.#stop();
    this.#key = undefined;
  }

  #onVisibility = () => {
    if (!this.#options.everyMs) return;
    if (document.hidden) {
      this.#stop();
    } else {
      this.#result = undefined;
      this.#host.requestUpdate();
      this.reload();
    }
  };

  /** @param {AbortSignal} signal */
  async #load(signal) {
    const result = await this.#options.load(signal).then(
      (value) => ({ value }),
      (/** @type {unknown} */ error) => ({ error }),
    );
    if (signal.aborted) return;
    this.#result = result;
    this.#host.requestUpdate();
    if (this.#options.everyMs && !document.hidden) this.#timer = window.setTimeout(this.reload, this.#options.everyMs);
  }

  #stop() {
    this.#running.abort();
    this.#running = new AbortController();
    clearTimeout(this.#timer);
  }
}
