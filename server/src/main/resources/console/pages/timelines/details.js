// The meta and the cursors of a timeline.
import { html } from "lit";
import { ApiError, call } from "../../core/api.js";
import { count, time } from "../../core/format.js";
import { Query } from "../../core/query.js";
import { userText } from "../../core/text.js";
import { card, table } from "../../core/widgets.js";
import { content } from "./content.js";
import { pager } from "./pager.js";
import { View } from "./view.js";

/** @import { CursorJson } from "#proto/cursor_pb.js" */
/** @import { MetaJson } from "#proto/meta_pb.js" */

const CURSOR_ROWS = 25;

class MetaView extends View {
  #meta = new Query(this, {
    key: () => [this.place.key(), this.place.isRevealed],
    load: async (signal) => {
      const { store, timeline, projection } = this.place;
      try {
        return (await call("MetaService", "GetMeta", { store, timeline, projection }, { signal })).meta;
      } catch (error) {
        if (error instanceof ApiError && error.detail.reason === "ERROR_REASON_META_NOT_FOUND") return undefined;
        throw error;
      }
    },
  });

  /** @override */
  render() {
    const none = html`<p class="empty">This timeline has no meta. <code>tideline meta put</code> sets it.</p>`;
    return card(
      "Meta",
      this.#meta.render((meta) => (meta ? this.#fields(meta) : none)),
    );
  }

  /** @param {MetaJson} meta */
  #fields({ revision, updateTimeMs, fields }) {
    return html`<p class="muted">Revision ${count(revision)}, changed ${time(updateTimeMs)}.</p>
      ${this.place.isRevealed ? content(fields) : html`<p>Its fields are hidden until you press “Show content”.</p>`}`;
  }
}

class CursorsView extends View {
  #cursors = new Query(this, {
    key: () => this.place.key("page"),
    load: async (signal) => {
      const { store, timeline } = this.place;
      const request = { store, timeline, limit: CURSOR_ROWS, pageToken: this.place.param("page") };
      return call("CursorService", "ListCursors", request, { signal });
    },
  });

  /** @override */
  render() {
    return card(
      "Cursors",
      html`${this.#cursors.render(({ cursors = [] }) => this.#table(cursors))}
      ${pager(this.place, this.#cursors.value?.nextPageToken)}`,
    );
  }

  /** @param {CursorJson[]} cursors */
  #table(cursors) {
    return table({
      label: "Cursors",
      rows: cursors,
      key: ({ reader }) => reader,
      columns: [
        { title: "Reader", kind: "wide", cell: ({ reader }) => userText(reader) },
        {
          title: "Has read up to",
          cell: ({ sequenceId = "0" }) =>
            sequenceId === "0" && !this.place.isManual
              ? "nothing"
              : html`<a href=${this.place.link({ at: sequenceId })}>Entry ${sequenceId}</a>`,
        },
        { title: "Moved", cell: ({ updateTimeMs }) => time(updateTimeMs) },
      ],
      empty: "No reader has a cursor in this timeline. Applications commit one to note how far a reader has come.",
    });
  }
}

customElements.define("tl-meta", MetaView);
customElements.define("tl-cursors", CursorsView);
