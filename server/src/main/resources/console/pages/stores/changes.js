// Splits, merges and moves: those under way, and those that the cluster plans.
import { html } from "lit";
import { count, relative } from "../../core/format.js";
import { prose, userText } from "../../core/text.js";
import { badge, table } from "../../core/widgets.js";
import { nodeLink, partitionLink } from "./parts.js";

/** @import { OperatorJson, PlanClusterResponseJson } from "#proto/admin_pb.js" */
/** @import { Column } from "../../core/widgets.js" */
/** @import { Actions } from "./actions.js" */

const ROWS_MAX = 20;

/**
 * @param {OperatorJson[]} operators
 * @param {Actions | undefined} actions
 */
export function running(operators, actions) {
  /** @type {Column<OperatorJson>[]} */
  const columns = [
    { title: "Change", cell: ({ kind = "other" }) => kind.replace("KIND_", "").replace("_", " ").toLowerCase() },
    { title: "Store", cell: ({ store }) => userText(store) },
    { title: "Partition", cell: ({ partitionId, store }) => partitionId && partitionLink(partitionId, store) },
    { title: "Nodes", cell: route },
    { title: "Stage", kind: "wide", cell: ({ stage }) => prose(stage) },
    { title: "Began", cell: ({ beginTimeMs }) => beginTimeMs && relative(beginTimeMs) },
  ];
  if (actions) columns.push({ title: "Action", kind: "wide", cell: (operator) => cancelButton(operator, actions) });
  // What can be cancelled must not be cut off.
  const rows = operators.toSorted((a, b) => Number(b.cancellable ?? false) - Number(a.cancellable ?? false));
  return html`${table({
    label: "Changes under way",
    rows: rows.slice(0, ROWS_MAX),
    columns,
    key: (operator) => operator.id,
    empty: "Nothing is under way.",
  })}
  ${rest(rows.length, "tideline operator list")}`;
}

/** @param {PlanClusterResponseJson} plan */
export function planned({ moves = [], balance, balanceOffUntilMs, notes = [] }) {
  const rows = moves.filter(({ state }) => state !== "STATE_MOVING");
  const until = balanceOffUntilMs ? ` It starts again ${relative(balanceOffUntilMs)}.` : "";
  return html`<h3>Planned</h3>
    ${table({
      label: "Planned moves",
      rows: rows.slice(0, ROWS_MAX),
      key: (move) => move,
      empty: "No move is planned.",
      columns: [
        {
          title: "State",
          cell: ({ state }) => (state === "STATE_BLOCKED" ? badge("warn", "blocked") : badge("plain", "next")),
        },
        { title: "Partition", cell: ({ partitionId }) => partitionId && partitionLink(partitionId) },
        { title: "Nodes", cell: route },
        { title: "Reason", kind: "wide", cell: ({ reason }) => prose(reason) },
      ],
    })}
    ${rest(rows.length, "tideline cluster plan")}
    <p class="muted">
      ${balance ? "Balancing is on: the cluster spreads replicas and leaders by itself." : `Balancing is off.${until}`}
    </p>
    ${notes.slice(0, ROWS_MAX).map((note) => html`<p class="muted">${prose(note)}</p>`)}`;
}

/** @param {{fromNodeId?: string, toNodeId?: string}} move */
function route({ fromNodeId, toNodeId }) {
  return html`${fromNodeId && html`from ${nodeLink(fromNodeId)}`} ${toNodeId && html`to ${nodeLink(toNodeId)}`}`;
}

/**
 * @param {OperatorJson} operator
 * @param {Actions} actions
 */
function cancelButton(operator, actions) {
  if (!operator.cancellable) return html`<span class="muted">${prose(operator.cancel)}</span>`;
  const cancel = () =>
    operator.kind === "KIND_DRAIN" ? actions.undoDrain(operator.fromNodeId ?? "") : actions.cancelMove(operator);
  return html`<button type="button" class="small" @click=${cancel}>
    Cancel<span class="unseen"> ${userText(operator.id)}</span>…
  </button>`;
}

/**
 * @param {number} length
 * @param {string} command
 */
function rest(length, command) {
  if (length <= ROWS_MAX) return undefined;
  return html`<p class="muted"><code>${command}</code> lists ${count(length - ROWS_MAX)} more.</p>`;
}
