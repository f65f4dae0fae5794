// The table of events.
import { html } from "lit";
import { time } from "../../core/format.js";
import { link } from "../../core/router.js";
import { plain, userText } from "../../core/text.js";
import { badge, notice, table } from "../../core/widgets.js";

/** @import { ClusterEventJson, ClusterEventKindJson, ListEventsResponseJson } from "#proto/event_pb.js" */

const TEXT_CHARS_MAX = 300;

/** @type {Map<ClusterEventKindJson, string>} */
export const KINDS = new Map([
  ["CLUSTER_EVENT_KIND_CRASH", "Crash"],
  ["CLUSTER_EVENT_KIND_START", "Start"],
  ["CLUSTER_EVENT_KIND_STOP", "Stop"],
  ["CLUSTER_EVENT_KIND_ELECTION", "Election"],
  ["CLUSTER_EVENT_KIND_JOB", "Job"],
  ["CLUSTER_EVENT_KIND_SETTING", "Setting"],
  ["CLUSTER_EVENT_KIND_SPLIT", "Split"],
  ["CLUSTER_EVENT_KIND_MERGE", "Merge"],
  ["CLUSTER_EVENT_KIND_MOVE", "Move"],
  ["CLUSTER_EVENT_KIND_STORE", "Store"],
  ["CLUSTER_EVENT_KIND_ERASURE", "Erasure"],
  ["CLUSTER_EVENT_KIND_CLUSTER", "Cluster"],
  ["CLUSTER_EVENT_KIND_DISK", "Disk"],
]);

/** One crash can cause hundreds of elections, which would hide it. */
export const ALL_BUT_ELECTIONS = [...KINDS.keys()].filter((kind) => kind !== "CLUSTER_EVENT_KIND_ELECTION");

/** @param {ListEventsResponseJson} reply */
export function eventList(reply) {
  const silent = plain(reply.silentNodeIds?.join(", ") ?? "");
  const warning = html`<p><strong>No answer from ${silent}.</strong> What happened there is missing.</p>`;
  return html`${silent && notice("warn", warning)}
  ${table({
    label: "Events",
    rows: reply.events ?? [],
    key: (event) => JSON.stringify(event),
    empty: "No event matches.",
    columns: [
      { title: "Time", cell: (event) => time(event.timeMs) },
      { title: "Kind", cell: kindBadge },
      {
        title: "Node",
        cell: ({ nodeId }) => (nodeId ? html`<a href=${link("nodes", { node: nodeId })}>${userText(nodeId)}</a>` : "–"),
      },
      { title: "Store", cell: ({ store }) => (store ? userText(store) : "–") },
      { title: "What", kind: "wide", cell: (event) => userText(event.text, TEXT_CHARS_MAX) },
    ],
  })}`;
}

/** @param {ClusterEventJson} event */
function kindBadge({ kind = "CLUSTER_EVENT_KIND_UNSPECIFIED", failure }) {
  return badge(failure ? "bad" : "plain", KINDS.get(kind) ?? "Other");
}
