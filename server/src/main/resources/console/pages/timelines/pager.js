import { html } from "lit";
import { link } from "../../core/router.js";

/** @import { Place } from "./view.js" */

const REMEMBERED_MAX = 200;

/**
 * A token leads only forward, so the way back is remembered.
 *
 * @type {Map<string, string>} from the address of a page to that of the one before
 */
const previous = new Map();

/**
 * Buttons for a list whose page token is the parameter "page". They stay while a page loads, and keep the focus.
 *
 * @param {Place} place
 * @param {string | undefined} nextToken
 */
export function pager(place, nextToken) {
  const token = place.param("page");
  const addressOf = (/** @type {string} */ page) => link("timelines", { ...Object.fromEntries(place.params), page });
  const before = previous.get(addressOf(token));
  const forward = () => {
    previous.set(addressOf(nextToken ?? ""), addressOf(token));
    const [oldest = ""] = previous.keys();
    if (previous.size > REMEMBERED_MAX) previous.delete(oldest);
    location.hash = addressOf(nextToken ?? "");
  };
  return html`<div class="buttons" ?hidden=${!token && !nextToken}>
    ${step("First page", token && addressOf(""))} ${step("Previous page", before)}
    ${step("Next page", nextToken && forward)}
  </div>`;
}

/**
 * Without a target it is disabled, but keeps the focus.
 *
 * @param {string} label
 * @param {string | (() => void) | undefined} target an address, or what to do
 */
export function step(label, target) {
  const follow = () => {
    if (typeof target === "function") target();
    else if (target) location.hash = target;
  };
  return html`<button type="button" aria-disabled=${target ? "false" : "true"} @click=${follow}>${label}</button>`;
}
