// One timeline: its head, and the views of it.
import { html } from "lit";
import { ApiError, call } from "../../core/api.js";
import { count, time } from "../../core/format.js";
import { Query } from "../../core/query.js";
import { userText } from "../../core/text.js";
import { card, facts } from "../../core/widgets.js";
import { idRange } from "./coverage.js";
import "./details.js";
import "./entries.js";
import "./members.js";
import "./search.js";
import { tabs } from "./tabs.js";
import { View } from "./view.js";

/** @import { TimelineHeadJson } from "#proto/types_pb.js" */

class Timeline extends View {
  // Not polled: each read by a person is a line of the audit log.
  #head = new Query(this, {
    key: () => this.place.key(),
    load: async (signal) => {
      const { store, timeline } = this.place;
      const { results = [] } = await call("TimelineService", "Heads", { store, timelines: [timeline] }, { signal });
      const { head, error } = results[0] ?? {};
      if (head) return { head, readMillis: Date.now() };
      throw new ApiError("unavailable", `The timeline cannot be read: ${error?.detail?.reason ?? ""}`, error?.detail);
    },
  });

  /**
   * @override
   * @param {Map<string, unknown>} changed
   */
  updated(changed) {
    if (changed.has("place") && this.#head.value) this.#head.reload();
  }

  /** @override */
  render() {
    const { place } = this;
    const { head, readMillis } = this.#head.value ?? {};
    return html`<p><a href=${place.link({ id: "" })}>← All timelines of ${userText(place.store)}</a></p>
      ${card(
        userText(place.param("id")),
        this.#head.render((read) => headFacts(read.head)),
        head &&
          html`<p class="muted">
            As of ${time(readMillis)} <button type="button" class="small" @click=${this.#head.reload}>Refresh</button>
          </p>`,
      )}
      ${
        head &&
        tabs(place, [
          { view: "", title: "Entries", content: html`<tl-entries .place=${place} .head=${head}></tl-entries>` },
          { view: "search", title: "Search", content: html`<tl-search .place=${place}></tl-search>` },
          { view: "meta", title: "Meta", content: html`<tl-meta .place=${place}></tl-meta>` },
          { view: "cursors", title: "Cursors", content: html`<tl-cursors .place=${place}></tl-cursors>` },
          ...(place.options.delivery
            ? [{ view: "members", title: "Members", content: html`<tl-members .place=${place}></tl-members>` }]
            : []),
        ])
      }`;
  }
}

/** @param {TimelineHeadJson} head */
function headFacts(head) {
  if (!head.exists)
    return html`<p>
      Nothing was ever appended here. If it has no meta either, check the identifier: capitals and blanks count.
    </p>`;
  const skipped = (head.skippedIds ?? []).map(({ after = "0", through }) => idRange(BigInt(after) + 1n, through));
  /** @type {[string, string | undefined][]} */
  const pairs = [
    ["Id range", idRange(head.firstRetainedSequenceId, head.lastSequenceId) ?? "none"],
    ["Last id", count(head.lastSequenceId)],
    ["Ever appended", count(head.appendedCount)],
    ["Last append", head.lastAppendTimeMs && time(head.lastAppendTimeMs)],
    ["Trimmed through", head.trimmedThroughSequenceId && count(head.trimmedThroughSequenceId)],
    ["Epoch", head.epoch && `${count(head.epoch)} (deleted or restored)`],
    ["Skipped after a restore", skipped.join("; ")],
  ];
  return facts(pairs.filter(([, value]) => value));
}

customElements.define("tl-timeline", Timeline);
