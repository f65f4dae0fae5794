// Where the time of a call went.
import { html } from "lit";
import { duration } from "../../core/format.js";

/** @import { CallPhasesJson, SlowCallJson } from "#proto/slow_log_pb.js" */
/** @typedef {{field: keyof CallPhasesJson, name: string, title: string, hint: string}} Phase */

/** @type {Phase[]} in the order in which a call passes them */
const PHASES = [
  {
    field: "queueMs",
    name: "queue",
    title: "Queue",
    hint: "The call waited for the rest of its request, a thread, or the partition's next log entry. Look at the node's load, and at the slow writes just before this call.",
  },
  {
    field: "leaderWaitMs",
    name: "leader",
    title: "Leader wait",
    hint: "The partition had no leader for a moment. That is usual just after a split, a move or a restart.",
  },
  {
    field: "forwardingMs",
    name: "forwarding",
    title: "Forwarding",
    hint: "Another node did the work. If it was slow there too, that node has its own entry for the call. Otherwise, look at the network between the nodes.",
  },
  {
    field: "readIndexMs",
    name: "index",
    title: "Read index",
    hint: "The read waited until this replica was known to be current. The leader answered late, or the replica lagged behind.",
  },
  {
    field: "replicationMs",
    name: "replication",
    title: "Replication",
    hint: "The write waited until a majority of the replicas had synced it to disk. Look at the disks of the log, and at the network.",
  },
  {
    field: "applyMs",
    name: "apply",
    title: "Apply",
    hint: "The partition was applying the write's log entry. Large batches and fan-outs take long, and delay the writes that share their entry.",
  },
  {
    field: "diskMs",
    name: "disk",
    title: "Disk",
    hint: "The data was not in the block cache, and was read from table files. If that is frequent, look at the cache's size and at the disk.",
  },
  {
    field: "otherMs",
    name: "other",
    title: "Other",
    hint: "The node was parsing, filtering or searching, or its JVM paused. Many more rows examined than returned point to a filter.",
  },
];

/** A phase with less of a call's time is named only in its details. */
const SHARE_MIN = 0.1;

/** @param {SlowCallJson} call */
export function phasesOf(call) {
  const whole = Number(call.durationMs ?? 0);
  return PHASES.map((phase) => ({
    ...phase,
    millis: Number(call.phases?.[phase.field] ?? 0),
  }))
    .filter(({ millis }) => millis > 0)
    .map((phase) => ({ ...phase, share: phase.millis / whole }));
}

/**
 * The longest first.
 *
 * @param {SlowCallJson} call
 */
export function mainPhases(call) {
  return phasesOf(call)
    .filter(({ share }) => share >= SHARE_MIN)
    .sort((a, b) => b.millis - a.millis);
}

/** @param {{name: string, title: string}} phase */
export function label({ name, title }) {
  return html`<i class="slow-key phase-${name}"></i>${title}`;
}

/**
 * @param {SlowCallJson} call
 * @param {number} scaleMillis the duration that fills the width
 */
export function bar(call, scaleMillis) {
  return html`<span class="slow-time">
    <span class="slow-bar" .style=${`width: ${(100 * Number(call.durationMs ?? 0)) / scaleMillis}%`}>
      ${phasesOf(call).map(({ name, share }) => html`<i class="phase-${name}" .style=${`width: ${100 * share}%`}></i>`)}
    </span>
    <span class="slow-main muted">
      ${mainPhases(call).map((phase) => html`<span>${label(phase)} ${duration(phase.millis)}</span> `)}
    </span>
  </span>`;
}
