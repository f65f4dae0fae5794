// The parts that all pages are made of.
import { html } from "lit";
import { repeat } from "lit/directives/repeat.js";
import { ApiError } from "./api.js";
import { prose } from "./text.js";

/** @typedef {"good" | "warn" | "bad" | "plain"} Tone */

/**
 * @param {string} title
 * @param {unknown} lead what the page answers
 * @param {unknown} [actions]
 */
export function heading(title, lead, actions) {
  return html`<div class="page-head">
    <div>
      <h1>${title}</h1>
      <p class="muted">${lead}</p>
    </div>
    ${actions}
  </div>`;
}

/**
 * @param {unknown} title
 * @param {unknown} content
 * @param {unknown} [actions]
 */
export function card(title, content, actions) {
  return html`<section class="card">
    <div class="card-head">
      <h2>${title}</h2>
      ${actions}
    </div>
    ${content}
  </section>`;
}

/**
 * @param {Tone} tone
 * @param {unknown} text
 */
export function badge(tone, text) {
  return html`<span class="badge ${tone}">${text}</span>`;
}

/**
 * @param {Tone} tone
 * @param {unknown} content
 */
export function notice(tone, content) {
  return html`<div class="notice ${tone}">${content}</div>`;
}

/**
 * @param {unknown} error
 * @param {() => void} [retry]
 */
export function failure(error, retry) {
  if (!(error instanceof ApiError)) reportError(error);
  const isDenied = error instanceof ApiError && error.code === "permission_denied";
  return html`<div class="notice ${isDenied ? "warn" : "bad"}" role="alert">
    <p>
      <strong>${isDenied ? "Not permitted:" : "That did not work:"}</strong>
      ${prose(error instanceof Error ? error.message : String(error))}
    </p>
    ${retry && !isDenied ? html`<button type="button" @click=${retry}>Try again</button>` : undefined}
  </div>`;
}

/**
 * Names with their values.
 *
 * @param {[string, unknown][]} pairs
 */
export function facts(pairs) {
  return html`<dl class="facts">
    ${pairs.map(
      ([name, value]) =>
        html`<div>
          <dt>${name}</dt>
          <dd>${value}</dd>
        </div>`,
    )}
  </dl>`;
}

/**
 * @template R
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: R) => unknown} cell
 * @property {"number" | "wide"} [kind] numbers are aligned right; only wide cells wrap
 */

/**
 * A table. On a narrow screen each row becomes a block, in which every cell shows its column's title.
 *
 * @template R
 * @param {object} spec
 * @param {string} spec.label unique on its page
 * @param {readonly R[]} spec.rows
 * @param {(row: R) => unknown} spec.key keeps the focus in a row while others come and go
 * @param {Column<R>[]} spec.columns
 * @param {unknown} spec.empty shown in place of no rows
 * @param {(row: R) => boolean} [spec.isCurrent]
 */
export function table({ label, rows, key, columns, empty, isCurrent }) {
  if (!rows.length) return html`<p class="empty">${empty}</p>`;
  return html`<div class="scroll" role="region" aria-label=${label} tabindex="0">
    <table>
      <thead>
        <tr>
          ${columns.map((column) => html`<th scope="col" class=${column.kind ?? ""}>${column.title}</th>`)}
        </tr>
      </thead>
      <tbody>
        ${repeat(
          rows,
          key,
          (row) =>
            html`<tr aria-current=${isCurrent?.(row) ? "true" : "false"}>
              ${columns.map((column) => html`<td class=${column.kind ?? ""} data-title=${column.title}>${column.cell(row)}</td>`)}
            </tr>`,
        )}
      </tbody>
    </table>
  </div>`;
}

/**
 * A listener for a form's submit event.
 *
 * @param {(values: Record<string, string>) => void} handle gets the form's values by name
 */
export function submitted(handle) {
  return (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const values = [...new FormData(/** @type {HTMLFormElement} */ (event.currentTarget), event.submitter)];
    handle(Object.fromEntries(values.map(([name, value]) => [name, typeof value === "string" ? value : value.name])));
  };
}
