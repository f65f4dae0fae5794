// Browses a timeline in both directions, or follows it live.
import { html } from "lit";
import { count, time } from "../../core/format.js";
import { Query } from "../../core/query.js";
import { card, notice, submitted } from "../../core/widgets.js";
import { gone, lookedAt } from "./coverage.js";
import { LiveTail } from "./live.js";
import { step } from "./pager.js";
import { entryTable } from "./rows.js";
import { idOf, readSlice, smallestId } from "./slice.js";
import { View } from "./view.js";

/** @import { Slice } from "./slice.js" */
/** @import { TimelineHeadJson } from "#proto/types_pb.js" */

class Entries extends View {
  /**
   * @override
   * @type {import("lit").PropertyDeclarations}
   */
  static properties = { head: { attribute: false } };

  #slice = new Query(this, {
    key: () => (this.#isLive ? null : [this.place.key("at", "time", "from", "before"), this.place.isRevealed]),
    load: (signal) => readSlice(this.place, signal),
  });

  #tail = new LiveTail(this, () => (this.#isLive ? this.place : undefined));

  /** @type {Slice | undefined} */
  #scrolledTo;

  constructor() {
    super();
    /** @type {TimelineHeadJson} */
    this.head = {};
  }

  get #isLive() {
    return this.place.param("live") !== "";
  }

  /** @override */
  updated() {
    if (this.#scrolledTo === this.#slice.value) return;
    this.#scrolledTo = this.#slice.value;
    this.querySelector("tr[aria-current=true]")?.scrollIntoView({ block: "nearest" });
  }

  /** @override */
  render() {
    const { place } = this;
    const { newer, older } = this.#slice.value ?? {};
    const newest = () => {
      this.open(place.link(), this.#slice);
    };
    const toggleLive = () => (location.hash = place.link({ live: this.#isLive ? "" : "1" }));
    return card(
      "Entries",
      html`<div class="toolbar">
          <div class="buttons">
            ${step("Newest", newest)} ${step("Newer", newer?.toString() && place.link({ from: newer.toString() }))}
            ${step("Older", older?.toString() && place.link({ before: older.toString() }))}
            ${step("Oldest", place.link({ from: smallestId(place).toString() }))}
          </div>
          ${this.#jumps()}
        </div>
        ${this.#isLive ? this.#tail.render() : this.#slice.render((slice) => this.#page(slice))}`,
      html`<button type="button" aria-pressed=${this.#isLive} @click=${toggleLive}>Live tail</button>`,
    );
  }

  #jumps() {
    const { place } = this;
    const toId = submitted(({ at }) => {
      this.open(place.link({ at }), this.#slice);
    });
    // The address has UTC, so that it means the same to a colleague in another time zone.
    const toTime = submitted(({ local = "" }) => {
      this.open(place.link({ time: new Date(local).toISOString() }), this.#slice);
    });
    const millis = Date.parse(place.param("time"));
    const timeForm = html`<form class="fields" @submit=${toTime}>
      <label class="field"
        >Time (local)
        <input
          name="local"
          type="datetime-local"
          step="1"
          max="9999-12-31T23:59:59"
          required
          .value=${time(Number.isNaN(millis) ? (this.head.lastAppendTimeMs ?? Date.now()) : millis).replace(" ", "T")}
      /></label>
      <button>Go to time</button>
    </form>`;
    return html`<form class="fields" @submit=${toId}>
        <label class="field"
          >Id <input name="at" size="10" required autocomplete="off" .value=${place.param("at")}
        /></label>
        <button>Go to id</button>
      </form>
      ${place.isManual ? html`<p class="muted">Ids of a MANUAL store do not follow time.</p>` : timeForm}`;
  }

  /** @param {Slice} slice */
  #page(slice) {
    const warning = [this.#missed(slice), gone(slice, this.head, this.place)].join(" ").trim();
    const toOlder = () => {
      location.hash = this.place.link({ before: slice.older?.toString() });
      // This button goes with the table, so its twin above takes the focus.
      /** @type {HTMLElement | null} */ (this.querySelector(".toolbar button:nth-of-type(3)"))?.focus();
    };
    return html`${warning ? notice("warn", html`<p>${warning}</p>`) : undefined}
      <p class="muted" role="status">${lookedAt(slice, this.place)}</p>
      ${entryTable(this.place, slice.entries, slice.marked)}
      <div ?hidden=${slice.older === undefined}>${step("Show older entries", toOlder)}</div>`;
  }

  /** @param {Slice} slice */
  #missed({ entries, marked, coverage }) {
    if (marked === undefined) {
      const asked = this.place.param("time");
      return asked ? `No entry is as new as ${time(Date.parse(asked))}.` : "";
    }
    if (entries.some((entry) => idOf(entry) === marked)) return "";
    const last = BigInt(coverage.lastSequenceId ?? 0);
    return `There is no entry ${count(marked)}${marked > last ? `: the last id is ${count(last)}` : ""}.`;
  }
}

customElements.define("tl-entries", Entries);
