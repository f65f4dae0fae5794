// Begins and ends the session on the node.
import { noAnswer, refusal } from "../core/api.js";
import { sessionHeaders, storeProof } from "../core/session.js";

const TIMEOUT_MS = 10_000;

/** @param {string} token of an account; it is not kept */
export async function signIn(token) {
  storeProof((await send("POST", { Authorization: `Bearer ${token}` })).proof ?? "");
}

/** The session is of no more use even if the node does not answer: the cookie alone is nothing. */
export async function signOut() {
  const headers = sessionHeaders();
  storeProof("");
  await send("DELETE", headers);
}

/**
 * @param {string} method
 * @param {Record<string, string>} headers
 */
async function send(method, headers) {
  /** @type {unknown} */
  let body;
  let response;
  try {
    response = await fetch("../session", { method, headers, keepalive: true, signal: AbortSignal.timeout(TIMEOUT_MS) });
    body = await response.json();
  } catch {
    throw noAnswer();
  }
  if (!response.ok) throw refusal(body);
  return /** @type {{proof?: string}} */ (body);
}
