import { html } from "lit";
import { bytes, count } from "../../core/format.js";
import { userText } from "../../core/text.js";
import { badge, notice, table } from "../../core/widgets.js";
import { UNKNOWN } from "./parts.js";

/** @import { NodeDescriptorJson } from "#proto/admin_pb.js" */
/** @import { GetUsageResponseJson, NodeUsageJson } from "#proto/ranges_pb.js" */
/** @import { Column } from "../../core/widgets.js" */
/** @import { Actions } from "./actions.js" */

/** @typedef {NodeDescriptorJson & {used: NodeUsageJson | undefined}} Row */

/**
 * @param {NodeDescriptorJson[]} nodes
 * @param {GetUsageResponseJson} usage
 * @param {string} current the node that the address names, or empty
 * @param {Actions | undefined} actions
 */
export function nodeTable(nodes, usage, current, actions) {
  const byId = new Map(usage.nodes?.map((used) => [used.nodeId, used]));
  const rows = nodes.map((node) => ({ ...node, used: byId.get(node.nodeId) }));
  /** @type {Column<Row>[]} */
  const columns = [
    { title: "Node", cell: (node) => userText(node.nodeId) },
    { title: "State", cell: state },
    share("Replicas", rows, (used) => used.replicaCount, count),
    share("Leaders", rows, (used) => used.led?.leaderCount, count),
    share("Size", rows, (used) => used.bytes, bytes),
    share("Load", rows, (used) => used.led?.load, count),
    { title: "Free disk", kind: "number", cell: (node) => (node.diskBytes ? bytes(node.freeBytes) : UNKNOWN) },
  ];
  if (actions && nodes.length > 1) columns.push({ title: "Action", cell: (node) => drainButton(node, actions) });
  const isUnknown = current && !nodes.some((node) => node.nodeId === current);
  return html`${isUnknown ? notice("warn", html`<p>The cluster has no node ${userText(current)}.</p>`) : undefined}
  ${table({
    label: "Nodes and their shares",
    rows,
    columns,
    key: (node) => node.nodeId,
    isCurrent: (node) => node.nodeId === current,
    empty: "There are no nodes.",
  })}`;
}

/** @param {Row} node */
function state({ alive, drained, replicaCount, used }) {
  const answers = used ? badge("good", "up") : alive ? badge("warn", "no figures") : badge("bad", "no answer");
  return html`${answers} ${drained ? badge("warn", replicaCount ? "draining" : "drained") : undefined}`;
}

/**
 * A column with each node's part of the sum.
 *
 * @param {string} title
 * @param {Row[]} rows
 * @param {(used: NodeUsageJson) => string | number | undefined} figure
 * @param {(value: number) => string} format
 * @returns {Column<Row>}
 */
function share(title, rows, figure, format) {
  const total = rows.reduce((sum, { used }) => sum + Number((used && figure(used)) ?? 0), 0);
  const cell = (/** @type {Row} */ { used }) => {
    if (!used) return UNKNOWN;
    const value = Number(figure(used) ?? 0);
    const percent = total ? (100 * value) / total : 0;
    return html`${format(value)}<span class="share" role="img" aria-label="${count(percent)}% of all"
        ><span .style=${`width: ${String(percent)}%`}></span
      ></span>`;
  };
  return { title, kind: "number", cell };
}

/**
 * @param {NodeDescriptorJson} node
 * @param {Actions} actions
 */
function drainButton({ nodeId = "", drained, replicaCount }, actions) {
  const act = () => (drained ? actions.undoDrain(nodeId) : actions.drain(nodeId, replicaCount));
  return html`<button type="button" class="small" @click=${act}>
    ${drained ? "Undo drain" : "Drain"}<span class="unseen"> ${userText(nodeId)}</span>…
  </button>`;
}
