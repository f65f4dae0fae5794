import { html } from "lit";
import { count, duration, relative } from "../../core/format.js";
import { userText } from "../../core/text.js";
import { badge, table } from "../../core/widgets.js";
import { limitsText } from "./accounts.js";

/** @import { IssuerJson, PolicyRuleJson } from "#proto/issuer_pb.js" */

/** @param {IssuerJson[]} issuers */
export function issuersView(issuers) {
  return html`${table({
      label: "Issuers",
      rows: issuers,
      key: (issuer) => issuer.name,
      columns: [
        { title: "Name", cell: (issuer) => userText(issuer.name) },
        { title: "Keys", cell: keys },
        { title: "Its users read", kind: "wide", cell: ({ policy }) => policy?.rules?.map(rule) ?? "nothing" },
        { title: "Limits of a user", kind: "wide", cell: ({ limits }) => limitsText(limits) },
        { title: "Longest token", cell: (issuer) => duration(issuer.ttlMaxMs) },
        { title: "Revoked users", kind: "number", cell: (issuer) => count(issuer.revokedUsers) },
      ],
      empty:
        "There are no issuers. With one, your backend signs tokens that let phones and browsers read their own timelines.",
    })}
    <p class="muted">
      Add one with <code>tideline issuer create app inbox:own,cursors</code>. Rotate its key with
      <code>tideline issuer key add app</code>, and sign out a user with
      <code>tideline token revoke --issuer app --user ana</code>.
    </p>`;
}

/** @param {IssuerJson} issuer */
function keys({ name = "", keys: all = [] }) {
  if (!all.length) return badge("warn", "none: no token is valid");
  return all.map(
    ({ keyId = "", createTimeMs }) =>
      html`<p>
        <code>${userText(`${name}.${keyId}`)}</code> <span class="muted">added ${relative(createTimeMs)}</span>
      </p>`,
  );
}

/** @param {PolicyRuleJson} policyRule */
function rule({ store, timelines, membershipStore, commitCursors, readCursors, actions = [] }) {
  const allowed = actions.map((action) => action.replace("USER_ACTION_", "").toLowerCase()).join(", ");
  const which =
    timelines === "USER_TIMELINES_MEMBER"
      ? html`timelines that <code>${userText(membershipStore)}</code> makes them members of`
      : "their own timelines";
  return html`<p>
    <code>${userText(store)}</code>:
    ${which}${commitCursors ? "; they move their cursors" : ""}${readCursors ? "; they see the cursors of others" : ""}${allowed && `; their actions: ${allowed}`}
  </p>`;
}
