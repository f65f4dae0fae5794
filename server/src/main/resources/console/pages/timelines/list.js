// The timelines of a store, by the beginning of their identifiers.
import { html } from "lit";
import { call } from "../../core/api.js";
import { count, time } from "../../core/format.js";
import { identifierParam, identifierText, schemaText, splitIdentifier } from "../../core/identifier.js";
import { Query } from "../../core/query.js";
import { userText } from "../../core/text.js";
import { card, submitted, table } from "../../core/widgets.js";
import { idRange } from "./coverage.js";
import { pager } from "./pager.js";
import { rangeOf } from "./range.js";
import { View } from "./view.js";

/** @import { TimelineHeadJson } from "#proto/types_pb.js" */

const ROWS = 25;

class TimelineList extends View {
  #heads = new Query(this, {
    key: () => this.place.key("prefix", "page"),
    load: async (signal) => {
      const { place } = this;
      const range = rangeOf(place.param("prefix"), place.schema);
      const request = { store: place.store, ...range, limit: ROWS, pageToken: place.param("page") };
      return call("TimelineService", "ListTimelines", request, { signal });
    },
  });

  /** @override */
  render() {
    const { place } = this;
    const find = submitted(({ prefix }) => {
      this.open(place.link({ prefix }), this.#heads);
    });
    return card(
      "Find a timeline",
      html`<form class="fields" @submit=${find}>
          <label class="field long"
            >Identifier begins with
            <input name="prefix" .value=${place.param("prefix")} autocomplete="off" spellcheck="false"
          /></label>
          <button class="primary">Find</button>
        </form>
        <p class="muted">
          Identifiers here are <code>${schemaText(place.schema)}</code>. Commas separate fields, so write a comma inside
          one as <code>\\,</code>
        </p>
        ${this.#heads.render(({ heads = [] }) => this.#table(heads))} ${pager(place, this.#heads.value?.nextPageToken)}`,
    );
  }

  /** @param {TimelineHeadJson[]} heads */
  #table(heads) {
    return table({
      label: "Timelines",
      rows: heads,
      key: ({ timeline }) => identifierText(timeline),
      columns: [
        {
          title: "Timeline",
          kind: "wide",
          cell: ({ timeline }) =>
            html`<a href=${this.place.link({ id: identifierParam(timeline) })}
              >${userText(identifierText(timeline))}</a
            >`,
        },
        { title: "Id range", cell: (head) => idRange(head.firstRetainedSequenceId, head.lastSequenceId) ?? "none" },
        { title: "Ever appended", kind: "number", cell: (head) => count(head.appendedCount) },
        { title: "Last append", cell: (head) => (head.lastAppendTimeMs ? time(head.lastAppendTimeMs) : "–") },
      ],
      empty: this.#empty(),
    });
  }

  #empty() {
    const { place } = this;
    const prefix = place.param("prefix");
    if (place.param("page")) return "There are no more timelines.";
    if (!prefix) {
      return html`No timeline of this store has had an entry. <code>tideline append</code> writes the first one.`;
    }
    const fields = splitIdentifier(prefix);
    const isWhole = fields.length === place.schema.length && !fields.includes("");
    return html`No timeline with entries begins with “${userText(prefix)}”. Capitals count.
    ${isWhole ? html`<a href=${place.link({ id: prefix, view: "meta" })}>See whether it has meta</a>` : undefined}`;
  }
}

customElements.define("tl-timeline-list", TimelineList);
