import { ApiError, call, connection } from "../core/api.js";

/** @import { ReactiveController, ReactiveControllerHost } from "lit" */
/** @import { DescribeCallerResponseJson } from "#proto/access_pb.js" */

const EVERY_MS = 5_000;
const TIMEOUT_MS = 5_000;

/**
 * @typedef {{is: "unknown"}
 *   | {is: "served", caller: DescribeCallerResponseJson}
 *   | {is: "signed-out"}
 *   | {is: "gone", error: ApiError}} State
 */

/**
 * Finds out whether the node answers, and who it takes the user for.
 *
 * @implements {ReactiveController}
 */
export class Presence {
  /** @type {State} */
  state = { is: "unknown" };

  /** When the node last answered; 0 if it never has. */
  answeredMillis = 0;

  #host;
  #timer = 0;
  #isAsking = false;

  /** @param {ReactiveControllerHost} host lives as long as the document */
  constructor(host) {
    this.#host = host;
    host.addController(this);
  }

  hostConnected() {
    connection.addEventListener("doubt", this.check);
    document.addEventListener("visibilitychange", this.check);
    this.check();
  }

  check = () => {
    if (!this.#isAsking && (!document.hidden || this.state.is === "unknown")) void this.#ask();
  };

  async #ask() {
    this.#isAsking = true;
    clearTimeout(this.#timer);
    try {
      const caller = await call("AccessService", "DescribeCaller", {}, { timeoutMs: TIMEOUT_MS });
      this.state = { is: "served", caller };
      this.answeredMillis = Date.now();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.state = error.code === "unauthenticated" ? { is: "signed-out" } : { is: "gone", error };
    } finally {
      this.#isAsking = false;
    }
    this.#host.requestUpdate();
    // Each refusal would be counted as a failed authentication.
    if (this.state.is !== "signed-out") this.#timer = window.setTimeout(this.check, EVERY_MS);
  }
}
