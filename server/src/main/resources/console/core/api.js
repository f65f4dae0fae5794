// Calls the node's public API by the Connect protocol, in JSON.
import { sessionHeaders } from "./session.js";

/** @import { Method, Request, Response, Service } from "#methods" */
/** @import { ErrorDetailJson } from "#proto/error_pb.js" */

const TIMEOUT_MS = 10_000;

/** The node gets this much longer, so that its own answer to a deadline arrives first. */
const GRACE_MS = 2_000;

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
  const timeout = AbortSignal.timeout(timeoutMs + GRACE_MS);
  /** @type {unknown} */
  let body;
  let response;
  try {
    response = await fetch(address(service, method), {
      method: "POST",
      headers: { "Content-Type": "application/json", "Connect-Timeout-Ms": String(timeoutMs), ...sessionHeaders() },
      body: JSON.stringify(request),
      signal: signal ? AbortSignal.any([signal, timeout]) : timeout,
    });
    body = await response.json();
  } catch {
    signal?.throwIfAborted();
    throw noAnswer();
  }
  if (!response.ok) throw refusal(body);
  return /** @type {Response<S, M>} */ (body);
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
