// One slow call: a line that opens to its details.
import { html } from "lit";
import { bytes, count, duration, time } from "../../core/format.js";
import { identifierParam, identifierText } from "../../core/identifier.js";
import { link } from "../../core/router.js";
import { userText } from "../../core/text.js";
import { badge, facts, notice } from "../../core/widgets.js";
import { bar, label, mainPhases, phasesOf } from "./phases.js";

/** @import { SlowCallJson } from "#proto/slow_log_pb.js" */

/**
 * @param {SlowCallJson} call
 * @param {number} scaleMillis the duration that fills the width of a bar
 */
export function row(call, scaleMillis) {
  const method = call.method === "ReplicaService/Write" ? "Forwarded write" : call.method?.split("/").at(-1);
  return html`<details class="slow-call">
    <summary>
      <span class="slow-what">
        <span>
          <strong>${userText(method)}</strong> ${userText(call.store)}
          ${call.status === "OK" ? undefined : badge("bad", userText(call.status))}
        </span>
        <span class="muted">${time(call.timeMs)} on ${userText(call.nodeId)}</span>
      </span>
      <strong class="slow-duration">${duration(call.durationMs)}</strong>
      ${bar(call, scaleMillis)}
    </summary>
    <div class="slow-details">${hint(call)} ${breakdown(call)} ${facts(factsOf(call))}</div>
  </details>`;
}

/** @param {SlowCallJson} call */
function hint(call) {
  const [longest] = mainPhases(call);
  return longest && notice("plain", html`<p><strong>${longest.title} took longest.</strong> ${longest.hint}</p>`);
}

/** @param {SlowCallJson} call */
function breakdown(call) {
  return html`<dl class="slow-phases">
    ${phasesOf(call).map(
      (phase) =>
        html`<dt>${label(phase)}</dt>
          <dd>${duration(phase.millis)}</dd>
          <dd class="muted">${count(100 * phase.share)}&nbsp;%</dd>`,
    )}
  </dl>`;
}

/**
 * @param {SlowCallJson} call
 * @returns {[string, unknown][]}
 */
function factsOf(call) {
  const { store, timeline, partitionId, traceId, account, rowsReturned } = call;
  const anchor = (/** @type {string} */ address, /** @type {string | undefined} */ text) =>
    html`<a href=${address}>${userText(text)}</a>`;
  /** @type {[string, unknown][]} */
  const all = [
    ["Account", account && userText(account)],
    ["Status", userText(call.status)],
    ["Node", anchor(link("stores", { node: call.nodeId }), call.nodeId)],
    ["Store", store && anchor(link("stores", { store }), store)],
    ["Partition", partitionId && anchor(link("stores", { store, partition: partitionId }), partitionId)],
    [
      "Timeline",
      timeline && anchor(link("timelines", { store, id: identifierParam(timeline) }), identifierText(timeline)),
    ],
    ["Trace", traceId && anchor(link("slow", { trace: traceId }), traceId)],
    ["Request", bytes(call.requestBytes)],
    ["Reply", bytes(call.replyBytes)],
    ["Rows examined", call.rowsExamined && count(call.rowsExamined)],
    ["Rows returned", rowsReturned && count(rowsReturned)],
    ["Blocks read", call.blocksRead && count(call.blocksRead)],
  ];
  return all.filter(([, value]) => value);
}
