import { html } from "lit";
import { userText } from "../../core/text.js";
import { table } from "../../core/widgets.js";

/** @import { GrantJson, RightJson } from "#proto/access_pb.js" */

/** @type {Partial<Record<RightJson, string>>} */
const MEANINGS = {
  RIGHT_READ: "Read, follow and search entries, meta and cursors.",
  RIGHT_APPEND: "Add entries, write meta and move cursors.",
  RIGHT_EDIT: "Change and delete entries, timelines and meta.",
  RIGHT_MANAGE: "Create, alter and drop stores.",
  RIGHT_MONITOR: "See nodes, stores, partitions and metrics.",
  RIGHT_OPERATE: "Split, merge and move partitions, drain nodes and make backups.",
  RIGHT_SECURE: "Manage accounts, tokens and issuers, and grant any permission.",
};

/** @param {RightJson} right */
function nameOf(right) {
  return right.replace("RIGHT_", "").toLowerCase();
}

/** @param {GrantJson} grant */
function scope({ stores = "" }) {
  if (stores === "") return "the cluster";
  return stores === "*" ? "all stores" : html`<code>${userText(stores)}</code>`;
}

/** @param {GrantJson[]} grants */
export function grantLines(grants) {
  if (!grants.length) return html`<span class="muted">none</span>`;
  return grants.map((grant) => html`<p>${(grant.rights ?? []).map(nameOf).join(", ")} on ${scope(grant)}</p>`);
}

/** @param {GrantJson[]} grants */
export function ownRights(grants) {
  return table({
    label: "Your permissions",
    rows: grants.flatMap((grant) => (grant.rights ?? []).map((right) => ({ grant, right }))),
    key: ({ grant, right }) => `${right} ${grant.stores ?? ""}`,
    columns: [
      { title: "Permission", cell: ({ right }) => nameOf(right) },
      { title: "On", cell: ({ grant }) => scope(grant) },
      { title: "You may", kind: "wide", cell: ({ right }) => MEANINGS[right] },
    ],
    empty: "You have no permissions. A node that enforces them refuses your calls.",
  });
}
