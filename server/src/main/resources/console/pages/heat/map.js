import { html } from "lit";
import { Component } from "../../core/element.js";
import { duration, time } from "../../core/format.js";
import { userText } from "../../core/text.js";
import { partitionLink, partitionName, peak, rangeName, rateText } from "./grid.js";
import { paint, rowPixels } from "./paint.js";

/** @import { Grid, Row } from "./grid.js" */
/** @typedef {{row: number, step: number}} Cell */

const DARK = matchMedia("(prefers-color-scheme: dark)");

/** Lengths between the marks of the time axis, in minutes. */
const TICK_MINUTES = [0.25, 1, 15, 60, 360, 4_320];

/** @type {Map<string, [number, number]>} rows and steps to move by */
const MOVES = new Map([
  ["ArrowUp", [-1, 0]],
  ["ArrowDown", [1, 0]],
  ["ArrowLeft", [0, -1]],
  ["ArrowRight", [0, 1]],
  ["Home", [0, -Infinity]],
  ["End", [0, Infinity]],
]);

/** The picture with its axes, and a cursor for pointer and keyboard. */
class HeatMap extends Component {
  /**
   * @override
   * @type {import("lit").PropertyDeclarations}
   */
  static properties = { grid: { attribute: false }, cursor: { state: true }, spoken: { state: true } };

  constructor() {
    super();
    /** @type {Grid | undefined} */
    this.grid = undefined;
    /** @type {Cell | undefined} */
    this.cursor = undefined;
    /** @type {unknown} Changes only by keys, so that a screen reader does not speak at each poll. */
    this.spoken = undefined;
  }

  /** @override */
  connectedCallback() {
    super.connectedCallback();
    DARK.addEventListener("change", this.#paint);
  }

  /** @override */
  disconnectedCallback() {
    super.disconnectedCallback();
    DARK.removeEventListener("change", this.#paint);
  }

  /**
   * @override
   * @param {import("lit").PropertyValues} changed
   */
  updated(changed) {
    if (changed.has("grid")) this.#paint();
  }

  #paint = () => {
    const canvas = this.querySelector("canvas");
    if (canvas && this.grid) paint(canvas, this.grid);
  };

  /** @override */
  render() {
    const { grid, cursor } = this;
    if (!grid) return undefined;
    const hide = () => (this.cursor = undefined);
    return html`<div class="heat-chart" .style=${`--row: ${String(rowPixels(grid))}px`}>
        <div class="heat-labels" aria-hidden="true">${grid.rows.map((row, i) => label(row, grid.rows[i - 1]))}</div>
        <div
          class="heat-cells"
          role="application"
          tabindex="0"
          aria-label="Heat map. Arrow keys move through ranges and time, and Enter opens the partition."
          @focus=${() => {
            if (!this.cursor) this.#moveTo(grid, hottest(grid));
          }}
          @blur=${hide}
          @pointerleave=${hide}
          @pointermove=${(/** @type {PointerEvent} */ event) => (this.cursor = cellAt(grid, event))}
          @click=${(/** @type {PointerEvent} */ event) => {
            open(grid, cellAt(grid, event));
          }}
          @keydown=${(/** @type {KeyboardEvent} */ event) => {
            this.#onKey(grid, event);
          }}
        >
          <canvas aria-hidden="true"></canvas>
          ${cursor && pointer(grid, cursor)}
        </div>
        <div class="heat-axis" aria-hidden="true">${ticks(grid)}</div>
      </div>
      <div class="unseen" aria-live="polite" aria-atomic="true">${this.spoken}</div>`;
  }

  /**
   * @param {Grid} grid
   * @param {KeyboardEvent} event
   */
  #onKey(grid, event) {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const cell = this.cursor ?? hottest(grid);
    const move = MOVES.get(event.key);
    if (event.key === "Enter") open(grid, cell);
    if (event.key === "Escape") this.cursor = undefined;
    if (!move) return;
    event.preventDefault();
    this.#moveTo(grid, inside(grid, cell.row + move[0], cell.step + move[1]));
    void this.updateComplete.then(() => this.querySelector(".heat-cursor")?.scrollIntoView({ block: "nearest" }));
  }

  /**
   * @param {Grid} grid
   * @param {Cell} cell
   */
  #moveTo(grid, cell) {
    this.cursor = cell;
    this.spoken = description(grid, cell);
  }
}

/**
 * @param {Grid} grid
 * @param {number} row
 * @param {number} step
 * @returns {Cell}
 */
function inside(grid, row, step) {
  return {
    row: Math.max(0, Math.min(grid.rows.length - 1, Math.floor(row))),
    step: Math.max(0, Math.min(grid.isComplete.length - 1, Math.floor(step))),
  };
}

/**
 * @param {Grid} grid
 * @param {PointerEvent} event
 */
function cellAt(grid, { currentTarget, clientX, clientY }) {
  const { left, top, width, height } = /** @type {HTMLElement} */ (currentTarget).getBoundingClientRect();
  return inside(
    grid,
    ((clientY - top) / height) * grid.rows.length,
    ((clientX - left) / width) * grid.isComplete.length,
  );
}

/** @param {Grid} grid */
function hottest(grid) {
  const heat = grid.rows.map((row) => peak(row) / row.partitions);
  const index = heat.indexOf(Math.max(...heat));
  const row = grid.rows[index];
  return inside(grid, index, row ? row.rates.lastIndexOf(peak(row)) : 0);
}

/**
 * @param {Grid} grid
 * @param {Cell} cell
 */
function open(grid, cell) {
  const row = grid.rows[cell.row];
  if (row) location.hash = partitionLink(row);
}

/**
 * @param {Row} row
 * @param {Row | undefined} above
 */
function label({ store, lastStore, start }, above) {
  const name = store === above?.store ? undefined : html`<strong>${userText(store)}</strong> `;
  return html`<div>${name}${start === undefined ? "" : userText(start)}${lastStore === store ? "" : " …"}</div>`;
}

/**
 * @param {Grid} grid
 * @param {Cell} cell
 */
function description(grid, { row: index, step }) {
  const row = grid.rows[index];
  if (!row) return undefined;
  return html`<p><strong>${rateText(grid, row, step)}</strong></p>
    <p>${partitionName(row)}: ${rangeName(row)}</p>
    <p class="muted">${duration(grid.stepMs)} from ${time(grid.startMs + step * grid.stepMs)}</p>`;
}

/**
 * @param {Grid} grid
 * @param {Cell} cell
 */
function pointer(grid, cell) {
  const steps = grid.isComplete.length;
  const place = `--index: ${String(cell.row)}; --x: ${String(cell.step / steps)}; --width: ${String(1 / steps)}`;
  const side = cell.row > Math.max(3, grid.rows.length / 2) ? "above" : "below";
  return html`<div class="heat-cursor" .style=${place}></div>
    <div class="heat-tip ${side}" aria-hidden="true" .style=${place}>${description(grid, cell)}</div>`;
}

/**
 * Marks at round times of the browser's zone.
 *
 * @param {Grid} grid
 */
function ticks({ startMs, stepMs, isComplete }) {
  const spanMs = stepMs * isComplete.length;
  const tickMs = 60_000 * (TICK_MINUTES.find((minutes) => spanMs <= 6 * 60_000 * minutes) ?? 4_320);
  const zoneMs = -60_000 * new Date(startMs).getTimezoneOffset();
  const [from, to] = tickMs < 60_000 ? [11, 19] : tickMs < 86_400_000 ? [11, 16] : [5, 10];
  // A later label would be cut off on a narrow screen.
  const lastMs = startMs + 0.85 * spanMs;
  const marks = [];
  for (let at = Math.ceil((startMs + zoneMs) / tickMs) * tickMs - zoneMs; at < lastMs; at += tickMs) {
    marks.push(html`<span .style=${`--x: ${String((at - startMs) / spanMs)}`}>${time(at).slice(from, to)}</span>`);
  }
  return marks;
}

customElements.define("tl-heat-map", HeatMap);
