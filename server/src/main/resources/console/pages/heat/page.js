import { html } from "lit";
import { call } from "../../core/api.js";
import { Page } from "../../core/element.js";
import { duration } from "../../core/format.js";
import { Query } from "../../core/query.js";
import { go } from "../../core/router.js";
import { plain } from "../../core/text.js";
import { card, heading, notice, table } from "../../core/widgets.js";
import { MEASURES, partitionLink, partitionName, peak, rangeName, rateText, toGrid } from "./grid.js";
import "./hot-ranges.js";
import "./map.js";

/** @import { GetHeatMapResponseJson } from "#proto/heat_pb.js" */
/** @import { Grid } from "./grid.js" */

const DEFAULT_SPAN = { name: "5m", title: "5 minutes", minutes: 5 };
const SPANS = [
  { name: "1m", title: "Minute", minutes: 1 },
  DEFAULT_SPAN,
  { name: "1h", title: "Hour", minutes: 60 },
  { name: "6h", title: "6 hours", minutes: 360 },
  { name: "24h", title: "24 hours", minutes: 1_440 },
  { name: "14d", title: "14 days", minutes: 20_160 },
];

/** So many fit a screen, each with a label. */
const ROWS_MAX = 40;

const BUSIEST_MAX = 10;

export class HeatPage extends Page {
  #stores = new Query(this, { load: (signal) => call("StoreService", "ListStores", {}, { signal }) });

  #seconds = this.#query((minutes) => minutes <= DEFAULT_SPAN.minutes, 5_000);

  /** A long span costs the nodes more, and changes slowly. */
  #hours = this.#query((minutes) => minutes > DEFAULT_SPAN.minutes, 30_000);

  /**
   * @param {(minutes: number) => boolean} serves
   * @param {number} everyMs
   */
  #query(serves, everyMs) {
    const request = () => ({
      store: this.param("store"),
      measure: this.#measure.wire,
      spanMs: String(60_000 * this.#span.minutes),
      limit: ROWS_MAX,
    });
    return new Query(this, {
      key: () => (serves(this.#span.minutes) ? request() : null),
      load: (signal) => call("AdminService", "GetHeatMap", request(), { signal }),
      everyMs,
    });
  }

  get #measure() {
    return MEASURES.find(({ name }) => name === this.param("measure")) ?? MEASURES[0];
  }

  get #span() {
    return SPANS.find(({ name }) => name === this.param("span")) ?? DEFAULT_SPAN;
  }

  /** @override */
  render() {
    const store = this.param("store");
    const names = new Set(["", ...(this.#stores.value?.stores ?? []).map(({ name = "" }) => name), store]);
    const stores = [...names].map((name) => ({ name, title: plain(name) || "All stores" }));
    const controls = html`<div class="fields">
      ${this.#choice("Store", "store", stores, store)}
      ${this.#choice("Measure", "measure", MEASURES, this.#measure.name)}
      ${this.#choice("Last", "span", SPANS, this.#span.name)}
    </div>`;
    const view = (/** @type {GetHeatMapResponseJson} */ reply) => this.#view(reply);
    return html`${heading("Heat map", "Which key ranges are busy, and when.", controls)}
      <tl-hot-ranges .store=${store}></tl-hot-ranges>
      ${this.#seconds.render(view)}${this.#hours.render(view)}`;
  }

  /**
   * @param {string} label
   * @param {string} param
   * @param {{name: string, title: string}[]} options
   * @param {string} chosen
   */
  #choice(label, param, options, chosen) {
    const change = (/** @type {Event} */ event) => {
      const { value } = /** @type {HTMLSelectElement} */ (event.currentTarget);
      go("heat", { ...Object.fromEntries(this.params), [param]: value });
    };
    return html`<div class="field">
      <label for="heat-${param}">${label}</label>
      <select id="heat-${param}" @change=${change}>
        ${options.map(({ name, title }) => html`<option value=${name} .selected=${name === chosen}>${title}</option>`)}
      </select>
    </div>`;
  }

  /** @param {GetHeatMapResponseJson} reply */
  #view(reply) {
    const grid = toGrid(reply, this.#measure);
    if (!grid.rows.length) {
      return card(
        "No stores yet",
        html`<p class="empty">Create one with <code>tideline store create</code>. Its traffic then shows here.</p>`,
      );
    }
    const silent = plain(reply.silentNodeIds?.join(", ") ?? "");
    const warning = html`<p><strong>No answer from ${silent}.</strong> What was served there is missing.</p>`;
    const map = html`<tl-heat-map .grid=${grid}></tl-heat-map>
      <p class="muted">
        Each row is a key range, labelled with its store or its first identifier. Each column is
        ${duration(grid.stepMs)}. Select a cell to open its partition.
      </p>`;
    return html`${silent && notice("warn", warning)} ${card(`${grid.measure.title} per second`, map, legend(grid))}
    ${card("Busiest ranges", busiest(grid))}`;
  }
}

/** @param {Grid} grid */
function legend({ measure, scaleMax, rows }) {
  return html`<div class="heat-legend muted">
    <span><i class="heat-unknown"></i> No record</span>
    <span><i></i> None</span>
    <span>
      Little <i class="heat-scale"></i> ${measure.rate(scaleMax)}
      ${rows.some((row) => row.partitions > 1) ? "per partition" : ""}
    </span>
  </div>`;
}

/** @param {Grid} grid */
function busiest(grid) {
  const { rate, name } = grid.measure;
  const rows = grid.rows.filter(peak).sort((a, b) => b.mean / b.partitions - a.mean / a.partitions);
  const doubt = grid.isPartial ? "At least " : "";
  return table({
    label: "Busiest ranges",
    rows: rows.slice(0, BUSIEST_MAX),
    key: (row) => row.partition,
    columns: [
      { title: "Partition", cell: (row) => html`<a href=${partitionLink(row)}>${partitionName(row)}</a>` },
      { title: "Range", cell: rangeName, kind: "wide" },
      { title: "Latest", cell: (row) => rateText(grid, row, row.rates.length - 1), kind: "number" },
      { title: "Mean", cell: (row) => doubt + rate(row.mean), kind: "number" },
      { title: "Peak", cell: (row) => doubt + rate(peak(row)), kind: "number" },
    ],
    empty: `No ${name} are recorded for this time. New traffic shows within ten seconds.`,
  });
}
