// Small pieces that several cards of this page show.
import { html } from "lit";
import { link } from "../../core/router.js";
import { userText } from "../../core/text.js";
import { notice } from "../../core/widgets.js";

export const UNKNOWN = html`<span class="muted" title="Unknown">–</span>`;

export const LOAD_EXPLAINED = "Load counts small writes per second, and a read as four. Size is that of one replica.";

/** @param {string | undefined} node */
export function nodeLink(node) {
  return html`<a href=${link("stores", { node })}>${userText(node)}</a>`;
}

/**
 * @param {string | undefined} partition
 * @param {string} [store]
 */
export function partitionLink(partition, store) {
  return html`<a class="partition-id" href=${link("stores", { store, partition })}
    ><span class="unseen">Partition </span>${partition}</a
  >`;
}

/**
 * @param {string[] | undefined} nodes
 * @param {string} consequence
 */
export function silence(nodes, consequence) {
  if (!nodes?.length) return undefined;
  return notice("warn", html`<p><strong>No answer from ${userText(nodes.join(", "))}.</strong> ${consequence}</p>`);
}
