import { html } from "lit";

/** @import { Place } from "./view.js" */

/**
 * Links to the views of a store or timeline, and the one that the parameter "view" names; by default the first.
 *
 * @param {Place} place
 * @param {{view: string, title: string, content: unknown}[]} views
 */
export function tabs(place, views) {
  const current = views.find(({ view }) => view === place.param("view")) ?? views[0];
  return html`<nav class="tabs" aria-label="Views">
      ${views.map(
        (tab) => html`<a href=${place.link({ view: tab.view })} aria-current=${tab === current}>${tab.title}</a>`,
      )}
    </nav>
    ${current?.content}`;
}
