// Shows what users wrote. Lit keeps markup as text; this module keeps text from reordering or flooding the page.
import { html } from "lit";
import { count } from "./format.js";

/** Controls but tab and line feed, and those of direction. Joiners stay, because emoji and many scripts need them. */
const CONTROLS = /[^\P{Cc}\t\n]|[\p{Bidi_Control}\p{Cs}\u200b\u2028\u2029\u2060\ufeff]/gu;

const CHARS_MAX = 200;

/**
 * For attributes, options and canvases: controls are spelled out, and long text is cut.
 *
 * @param {string | undefined} text
 * @param {number} [charsMax]
 */
export function plain(text = "", charsMax = CHARS_MAX) {
  const start = cut(text, charsMax);
  return spelled(start) + (start.length < text.length ? "…" : "");
}

/**
 * The same as an element, whose direction does not affect its neighbours. It says how much was cut.
 *
 * @param {string | undefined} text
 * @param {number} [charsMax]
 */
export function userText(text = "", charsMax = CHARS_MAX) {
  const start = cut(text, charsMax);
  const rest = text.length - start.length;
  const more = rest ? html`<span class="muted">… (${count(rest)} more characters)</span>` : undefined;
  return html`<bdi class="user-text">${spelled(start)}</bdi>${more}`;
}

/**
 * Shows a sentence of the node, in which a 'tideline …' in quotes is a command.
 *
 * @param {string | undefined} text
 */
export function prose(text = "") {
  return plain(text, 4_000)
    .split(/'(tideline [^']+)'/)
    .map((part, i) => (i % 2 ? html`<code>${part}</code>` : part));
}

/** @param {string} text */
function spelled(text) {
  return text.replace(CONTROLS, (c) => `⟨U+${c.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}⟩`);
}

/**
 * @param {string} text
 * @param {number} charsMax
 */
function cut(text, charsMax) {
  const endsInPair = (text.codePointAt(charsMax - 1) ?? 0) > 0xffff;
  return text.slice(0, endsInPair ? charsMax - 1 : charsMax);
}
