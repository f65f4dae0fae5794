import { html } from "lit";
import { bytes, count, counted, relative } from "../../core/format.js";
import { link } from "../../core/router.js";
import { plain, userText } from "../../core/text.js";
import { badge, notice, table } from "../../core/widgets.js";
import { grantLines } from "./grants.js";
import { createToken, revokeToken } from "./tokens.js";

/** @import { AccessKeyInfoJson, AccountJson, TokenInfoJson } from "#proto/access_pb.js" */

const DAY_MS = 86_400_000;

/** A token that ends within this time should be replaced now. */
const SOON_MS = 14 * DAY_MS;

/**
 * @param {AccountJson[]} all
 * @param {string} only the name of the one to show; empty for all
 * @param {() => void} changed
 */
export function accountsView(all, only, changed) {
  const accounts = only ? all.filter((account) => account.name === only) : all;
  return html`${only ? notice("plain", html`<p>Only ${userText(only)} is shown. <a href=${link("access")}>Show all</a></p>`) : undefined}
    ${table({
      label: "Accounts",
      rows: accounts,
      key: (account) => account.name,
      columns: [
        {
          title: "Name",
          cell: ({ name }) => html`<a href=${link("access", { account: name })}>${userText(name)}</a>`,
        },
        { title: "Kind", cell: ({ kind }) => (kind === "ACCOUNT_KIND_SERVICE" ? "service" : "person") },
        { title: "Permissions", kind: "wide", cell: ({ grants = [] }) => grantLines(grants) },
        { title: "Limits on each node", cell: ({ limits }) => limitsText(limits) },
        { title: "Tokens", kind: "number", cell: ({ tokens = [] }) => tokens.length },
        {
          title: "Action",
          cell: ({ name = "" }) => button("Create token", `Create token for ${name}`, () => createToken(name, changed)),
        },
      ],
      empty: only ? "There is no such account." : "There are no accounts yet.",
    })}
    <p class="muted">
      Add one with <code>tideline account create chat 'writer:im_*' --service</code>. Change it with
      <code>tideline account grant</code>, <code>revoke</code>, <code>limit</code> or <code>drop</code>.
    </p>
    ${
      accounts.length
        ? html`<h3>Tokens</h3>
            ${tokensTable(accounts, changed)}
            <h3>Access keys</h3>
            ${accessKeysTable(accounts)}
            <p class="muted">
              They sign requests to the Tablestore gateway. Manage them with <code>tideline access-key create</code> and
              <code>revoke</code>.
            </p>`
        : undefined
    }`;
}

/** @param {AccountJson[]} accounts */
function accessKeysTable(accounts) {
  return table({
    label: "Access keys",
    rows: accounts.flatMap(({ name = "", accessKeys = [] }) => accessKeys.map((key) => ({ account: name, ...key }))),
    key: (key) => key.accessKeyId,
    columns: [
      { title: "Account", cell: (key) => userText(key.account) },
      { title: "Id", cell: (key) => html`<code>${key.accessKeyId}</code>` },
      { title: "Note", kind: "wide", cell: (key) => userText(key.note) },
      { title: "Created", cell: (key) => relative(key.createTimeMs) },
      { title: "Ends", cell: end },
      { title: "Last use", cell: lastUse },
    ],
    empty: "There are no access keys.",
  });
}

/**
 * @param {AccountJson[]} accounts
 * @param {() => void} changed
 */
function tokensTable(accounts, changed) {
  return table({
    label: "Tokens",
    rows: accounts.flatMap(({ name = "", tokens = [] }) => tokens.map((token) => ({ account: name, ...token }))),
    key: (token) => token.tokenId,
    columns: [
      { title: "Account", cell: (token) => userText(token.account) },
      { title: "Id", cell: (token) => html`<code>${token.tokenId}</code>` },
      { title: "Note", kind: "wide", cell: (token) => userText(token.note) },
      { title: "Created", cell: (token) => relative(token.createTimeMs) },
      { title: "Ends", cell: end },
      { title: "Last use", cell: lastUse },
      {
        title: "Action",
        cell: (token) =>
          button("Revoke", `Revoke token ${token.tokenId ?? ""}`, () => revokeToken(token.account, token, changed)),
      },
    ],
    empty: "There are no tokens yet. An account needs a token or a certificate to call.",
  });
}

/**
 * @param {string} text
 * @param {string} label
 * @param {() => Promise<void>} act
 */
function button(text, label, act) {
  return html`<button type="button" class="small" aria-label=${plain(label)} @click=${act}>${text}</button>`;
}

/** @param {TokenInfoJson | AccessKeyInfoJson} credential */
function end({ endTimeMs }) {
  if (!endTimeMs) return "never";
  const left = Number(endTimeMs) - Date.now();
  if (left <= 0) return badge("bad", `ended ${relative(endTimeMs)}`);
  return left < SOON_MS ? badge("warn", relative(endTimeMs)) : relative(endTimeMs);
}

/**
 * The cluster notes the use of a token or an access key once a day.
 *
 * @param {TokenInfoJson | AccessKeyInfoJson} credential
 */
function lastUse({ lastUseTimeMs }) {
  if (!lastUseTimeMs) return "never";
  return Date.now() - Number(lastUseTimeMs) < DAY_MS ? "within a day" : `about ${relative(lastUseTimeMs)}`;
}

/** @param {{callsPerSecond?: string | number, bytesPerSecond?: string, tails?: number}} [limits] */
export function limitsText({ callsPerSecond, bytesPerSecond, tails } = {}) {
  const parts = [
    Number(callsPerSecond) > 0 ? `${count(callsPerSecond)} calls/s` : "",
    Number(bytesPerSecond) > 0 ? `${bytes(bytesPerSecond)}/s` : "",
    tails ? counted(tails, "tail") : "",
  ];
  return parts.filter(Boolean).join(", ") || "none";
}
