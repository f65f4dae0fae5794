// The dialogs that create and revoke a token.
import { html, render } from "lit";
import { call } from "../../core/api.js";
import { confirm } from "../../core/confirm.js";
import { plain, userText } from "../../core/text.js";
import { notice } from "../../core/widgets.js";

/** @import { TokenInfoJson } from "#proto/access_pb.js" */

const DAY_MS = 86_400_000;

/**
 * @param {string} account
 * @param {() => void} changed
 */
export async function createToken(account, changed) {
  const created = await confirm({
    title: `Create a token for ${plain(account)}`,
    body: html`<p>Whoever has the token has all permissions of this account.</p>
      <label class="field">What uses it (optional) <input name="note" maxlength="100" autocomplete="off" /></label>
      <label class="field">
        It ends
        <select name="days">
          <option value="1">in 1 day</option>
          <option value="30">in 30 days</option>
          <option value="90" selected>in 90 days</option>
          <option value="365">in 1 year</option>
          <option value="0">never</option>
        </select>
      </label>`,
    action: "Create token",
    run: ({ note = "", days }) =>
      call("AccessService", "CreateToken", { account, note, ttlMs: String(Number(days) * DAY_MS) }),
  });
  if (!created) return;
  changed();
  const selectAll = (/** @type {Event} */ event) => {
    /** @type {HTMLInputElement} */ (event.target).select();
  };
  inform(
    "Copy the token now",
    html`<p>It is shown only this once, because the cluster keeps only its hash.</p>
      <label class="field">
        Token of ${plain(account)} <input readonly .value=${created.token ?? ""} @focus=${selectAll} />
      </label>
      <button
        type="button"
        aria-live="polite"
        @click=${(/** @type {Event} */ event) => copy(created.token ?? "", event)}
      >
        Copy
      </button>
      ${silent(created.silentNodeIds, "may refuse the token")}`,
  );
}

/**
 * @param {string} account
 * @param {TokenInfoJson} token
 * @param {() => void} changed
 */
export async function revokeToken(account, { tokenId = "", note }, changed) {
  const revoked = await confirm({
    title: `Revoke a token of ${plain(account)}`,
    body: html`<p>
      Everything that uses the token <code>${tokenId}</code>${note ? html` (${userText(note)})` : ""} is refused at
      once. That includes this console, if you signed in with it. You cannot undo this.
    </p>`,
    action: "Revoke token",
    run: () => call("AccessService", "RevokeToken", { tokenId }),
  });
  if (!revoked) return;
  changed();
  if (revoked.silentNodeIds)
    inform("The token is revoked", silent(revoked.silentNodeIds, "may still accept the token"));
}

/**
 * @param {string} token
 * @param {Event} click
 */
async function copy(token, click) {
  const button = /** @type {HTMLElement} */ (click.currentTarget);
  try {
    await navigator.clipboard.writeText(token);
    button.textContent = "Copied";
  } catch {
    button.textContent = "Not allowed here: copy it from the field";
  }
}

/**
 * @param {string[] | undefined} nodeIds
 * @param {string} consequence
 */
function silent(nodeIds, consequence) {
  if (!nodeIds) return undefined;
  return notice(
    "warn",
    `These nodes did not answer, and ${consequence} until they catch up: ${plain(nodeIds.join(", "))}.`,
  );
}

/**
 * Nothing of the content stays in the document once the dialog is closed.
 *
 * @param {string} title
 * @param {unknown} content
 */
function inform(title, content) {
  const dialog = document.body.appendChild(document.createElement("dialog"));
  dialog.setAttribute("aria-label", title);
  dialog.addEventListener("close", () => {
    dialog.remove();
  });
  const close = () => {
    dialog.close();
  };
  render(
    html`<div class="stack">
      <h2>${title}</h2>
      ${content}
      <div class="buttons"><button type="button" class="primary" @click=${close}>Done</button></div>
    </div>`,
    dialog,
  );
  dialog.showModal();
}
