import { html } from "lit";
import { count, relative } from "../../core/format.js";
import { userText } from "../../core/text.js";
import { badge, notice, table } from "../../core/widgets.js";

/** @import { AccessModeJson, CheckAccessResponseJson, NodeAccessJson } from "#proto/access_pb.js" */
/** @import { Tone } from "../../core/widgets.js" */

/** @type {Partial<Record<AccessModeJson, [Tone, string, string]>>} */
const MODES = {
  ACCESS_MODE_OPEN: ["warn", "open", "It serves everyone, without TLS."],
  ACCESS_MODE_OBSERVE: ["warn", "observe", "It serves callers without permissions too, and counts their calls."],
  ACCESS_MODE_ENFORCE: ["good", "enforce", "It refuses calls without credentials or permissions."],
};

const OFFENCES_MAX = 200;

/** @param {AccessModeJson} [mode] absent for a node that has not answered */
function describe(mode) {
  /** @type {[Tone, string, string]} */
  const unknown = ["bad", "unknown", "It did not answer."];
  return (mode && MODES[mode]) ?? unknown;
}

/** @param {AccessModeJson} [mode] */
export function modeBadge(mode) {
  const [tone, name] = describe(mode);
  return badge(tone, name);
}

/** @param {CheckAccessResponseJson} check */
export function modesView({ nodes = [], silentNodeIds = [] }) {
  /** @type {NodeAccessJson[]} */
  const rows = [...nodes, ...silentNodeIds.map((nodeId) => ({ nodeId }))];
  const differ = new Set(nodes.map((node) => node.mode)).size > 1;
  return html`${differ ? notice("warn", "The modes differ. The cluster is only as safe as its most open node.") : undefined}
  ${table({
    label: "Modes of the nodes",
    rows,
    key: (node) => node.nodeId,
    columns: [
      { title: "Node", cell: (node) => userText(node.nodeId) },
      { title: "Mode", cell: (node) => modeBadge(node.mode) },
      { title: "Meaning", kind: "wide", cell: meaning },
    ],
    empty: "No node has answered.",
  })}`;
}

/** @param {NodeAccessJson} node */
function meaning({ mode, takesPlainNodes }) {
  const isPlain = takesPlainNodes && mode !== "ACCESS_MODE_OPEN";
  return `${describe(mode)[2]}${isPlain ? " It still accepts plain text from other nodes." : ""}`;
}

/** @param {NodeAccessJson[]} nodes */
export function offencesView(nodes) {
  const all = nodes
    .flatMap(({ nodeId, offences = [] }) => offences.map((offence) => ({ nodeId, ...offence })))
    .sort((a, b) => Number(b.lastTimeMs ?? 0) - Number(a.lastTimeMs ?? 0));
  return html`${table({
      label: "Calls that would be refused",
      rows: all.slice(0, OFFENCES_MAX),
      key: (row) => JSON.stringify([row.nodeId, row.caller, row.address, row.lacks, row.store]),
      columns: [
        { title: "Caller", cell: (row) => userText(row.caller) },
        { title: "From", cell: (row) => userText(row.address) },
        {
          title: "Lacks",
          cell: (row) => html`${userText(row.lacks)}${row.store ? html` on ${userText(row.store)}` : ""}`,
        },
        { title: "Node", cell: (row) => userText(row.nodeId) },
        { title: "Calls", kind: "number", cell: (row) => count(row.count) },
        { title: "Last", cell: (row) => relative(row.lastTimeMs) },
      ],
      empty: "No call since the nodes started would have been refused.",
    })}
    <p class="muted">
      ${all.length > OFFENCES_MAX ? html`These are the latest; <code>tideline access check</code> lists all.` : undefined}
      Give each of your applications an account, TLS and a token. Then <code>tideline access enforce</code> secures all
      nodes at once.
    </p>`;
}

export function howToSecure() {
  return html`<p>
      This node is open: whoever reaches it can read, change and delete everything. It ignores accounts and issuers.
    </p>
    <p>1. Make certificates for all nodes: <code>tideline certs create node-1=HOST</code></p>
    <p>
      2. Set <code>tls.directory</code> to each node's folder, remove <code>security.mode: open</code>, and restart all
      nodes.
    </p>
    <p>3. Log in as the administrator: <code>tideline login HOST --certs certs/accounts/admin</code></p>
    <p>4. Give each person and application an account and a token, with the commands below.</p>
    <p class="muted">To do this without downtime, follow <code>docs/operating/security.md</code>.</p>`;
}
