import { ApiError, call, connection } from "../core/api.js";
import { onOtherTab, storedProof, storeProof } from "../core/session.js";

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

  /** Whether the last session has ended without the user's doing. */
  hasSessionEnded = false;

  #host;
  #timer = 0;
  /** @type {AbortController | undefined} */
  #asking;

  /** @param {ReactiveControllerHost} host lives as long as the document */
  constructor(host) {
    this.#host = host;
    host.addController(this);
  }

  hostConnected() {
    connection.addEventListener("doubt", this.check);
    document.addEventListener("visibilitychange", this.check);
    onOtherTab(this.restart);
    this.restart();
  }

  /** The user has signed in or out: nothing that was shown so far may stay. */
  restart = () => {
    this.state = { is: "unknown" };
    this.hasSessionEnded = false;
    this.#host.requestUpdate();
    void this.#ask();
  };

  check = () => {
    // While signed out, each call would be counted as a failed authentication.
    if (!this.#asking && !document.hidden && this.state.is !== "signed-out") void this.#ask();
  };

  async #ask() {
    this.#asking?.abort();
    const { signal } = (this.#asking = new AbortController());
    clearTimeout(this.#timer);
    const proof = storedProof();
    try {
      const caller = await call("AccessService", "DescribeCaller", {}, { signal, timeoutMs: TIMEOUT_MS });
      this.state = { is: "served", caller };
      this.answeredMillis = Date.now();
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof ApiError)) throw error;
      this.state = error.code === "unauthenticated" ? { is: "signed-out" } : { is: "gone", error };
    }
    this.#asking = undefined;
    if (proof && proof === storedProof() && isAnonymous(this.state)) {
      storeProof("");
      this.hasSessionEnded = true;
    }
    this.#host.requestUpdate();
    this.#timer = window.setTimeout(this.check, EVERY_MS);
  }
}

/** @param {State} state */
export function isAnonymous(state) {
  return state.is === "signed-out" || (state.is === "served" && state.caller.name === "anonymous");
}
