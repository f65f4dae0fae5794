// Reads a stream of the public API as server-sent events. EventSource can send neither a request nor a header.
import { address, noAnswer, refusal } from "./api.js";
import { sessionHeaders } from "./session.js";

/** @import { Method, Request, Response, Service } from "#methods" */

/**
 * Ends only by throwing, or when its reader leaves the loop.
 *
 * @template {Service} S
 * @template {Method<S>} M
 * @param {S} service
 * @param {M} method
 * @param {Request<S, M>} request
 * @param {{signal: AbortSignal, silenceMaxMs: number}} options a longer silence counts as a break
 * @returns {AsyncGenerator<Response<S, M>>}
 */
export async function* stream(service, method, request, { signal, silenceMaxMs }) {
  const ending = new AbortController();

  /**
   * @template T
   * @param {Promise<T>} step
   */
  async function inTime(step) {
    const timer = setTimeout(() => {
      ending.abort();
    }, silenceMaxMs);
    try {
      return await step;
    } catch {
      signal.throwIfAborted();
      throw noAnswer();
    } finally {
      clearTimeout(timer);
    }
  }

  try {
    const response = await inTime(
      fetch(address(service, method), {
        method: "POST",
        headers: { "Content-Type": "application/json", Accept: "text/event-stream", ...sessionHeaders() },
        body: JSON.stringify(request),
        signal: AbortSignal.any([signal, ending.signal]),
      }),
    );
    if (!response.ok || !response.body) throw refusal(await inTime(response.json()));
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    let unfinished = "";
    for (;;) {
      const { value } = await inTime(reader.read());
      if (value === undefined) throw noAnswer();
      const events = (unfinished + value).split("\n\n");
      unfinished = events.pop() ?? "";
      for (const event of events) yield /** @type {Response<S, M>} */ (dataOf(event));
    }
  } finally {
    ending.abort();
  }
}

/**
 * @param {string} event
 * @returns {unknown}
 */
function dataOf(event) {
  const lines = event.split("\n");
  /** @type {unknown} */
  const data = JSON.parse(lines.find((line) => line.startsWith("data: "))?.slice("data: ".length) ?? "{}");
  if (lines.includes("event: error")) throw refusal(data);
  return data;
}
