// Calls the node's public API by the Connect protocol, in JSON.
import { sessionHeaders } from "./session.js";

/** @import { Method, Request, Response, Service } from "#methods" */
/** @import { ErrorDetailJson } from "#proto/error_pb.js" */

const TIMEOUT_MS = 10_000;

/** The node gets this much longer, so that its own answer to a deadline arrives first. */
const GRACE_MS = 2_000;

/** How long a call is repeated while a partition is unavailable. */
const RETRY_MS = 5_000;
const RETRY_PAUSE_MS = 250;

/** Such a call has changed nothing, or is a split, which may be repeated. */
const RETRIED_REASONS = ["ERROR_REASON_PARTITION_UNAVAILABLE", "ERROR_REASON_NOT_LEADER"];

/** The code of a call that the node has not answered. */
export const NO_ANSWER = "no_answer";

/** Sends "doubt" when a call suggests that the node is gone, or that the session has ended. */
export const connection = new EventTarget();

export class ApiError extends Error {
  /**
   * @param {string} code of the Connect protocol, or NO_ANSWER
   * @param {string} message
   * @param {ErrorDetailJson} [detail]
   */
  constructor(code, message, detail = {}) {
    super(message);
    this.code = code;
    this.detail = detail;
  }
}

/**
 * @template {Service} S
 * @template {Method<S>} M
 * @param {S} service
 * @param {M} method
 * @param {Request<S, M>} request
 * @param {{signal?: AbortSignal, timeoutMs?: number}} [options]
 * @returns {Promise<Response<S, M>>} without the fields that have their default value; int64 is a string
 */
export async function call(service, method, request, { signal, timeoutMs = TIMEOUT_MS } = {}) {
  const end = performance.now() + RETRY_MS;
  for (;;) {
    const { isOk, body } = await post(address(service, method), request, timeoutMs, signal);
    if (isOk) return /** @type {Response<S, M>} */ (body);
    const error = refusal(body);
    if (!RETRIED_REASONS.includes(error.detail.reason ?? "") || performance.now() > end) throw error;
    await new Promise((resolve) => setTimeout(resolve, RETRY_PAUSE_MS));
  }
}

/**
 * @param {string} url
 * @param {unknown} request
 * @param {number} timeoutMs
 * @param {AbortSignal} [signal]
 * @returns {Promise<{isOk: boolean, body: unknown}>}
 */
async function post(url, request, timeoutMs, signal) {
  const timeout = AbortSignal.timeout(timeoutMs + GRACE_MS);
  try {
    const response = await fetch(url, {
      method: "POST",
      headers: { "Content-Type": "application/json", "Connect-Timeout-Ms": String(timeoutMs), ...sessionHeaders() },
      body: JSON.stringify(request),
      signal: signal ? AbortSignal.any([signal, timeout]) : timeout,
    });
    return { isOk: response.ok, body: await response.json() };
  } catch {
    signal?.throwIfAborted();
    throw noAnswer();
  }
}

/**
 * Relative, so that the console also works below a path of a proxy.
 *
 * @param {string} service
 * @param {string} method
 */
export function address(service, method) {
  return `../tideline.v1.${service}/${method}`;
}

export function noAnswer() {
  connection.dispatchEvent(new Event("doubt"));
  return new ApiError(NO_ANSWER, "The node did not answer.");
}

/** @param {unknown} body an error of the Connect protocol */
export function refusal(body) {
  const error = /** @type {{code?: string, message?: string, details?: {debug?: ErrorDetailJson}[]}} */ (body);
  if (error.code === "unauthenticated") connection.dispatchEvent(new Event("doubt"));
  return new ApiError(error.code ?? "unknown", error.message ?? "The call has failed.", error.details?.[0]?.debug);
}
