// A chart over time. Its legend gives the newest figures as text, or those under the pointer.
import { html } from "lit";
import uPlot from "uplot";
import { Component } from "./element.js";
import { time } from "./format.js";

/**
 * @typedef {object} Series
 * @property {string} label
 * @property {"first" | "second" | "warn" | "bad"} colour
 * @property {(number | null)[]} values null leaves a gap
 * @property {boolean} [isMinor] dashed, and without an area
 */

/**
 * The series must stay the same ones while the element lives.
 *
 * @typedef {object} ChartSpec
 * @property {string} title
 * @property {number[]} times rising, in milliseconds since the epoch
 * @property {Series[]} series
 * @property {(value: number) => string} format
 * @property {(value: number) => string} [formatAxis] if it differs
 */

const HEIGHT = 130;
const DARK = matchMedia("(prefers-color-scheme: dark)");

class Chart extends Component {
  /** @override */
  static properties = { spec: { attribute: false } };

  /** @type {uPlot | undefined} */
  #plot;
  /** @type {number | undefined} */
  #pointed;
  #resizing = new ResizeObserver(() => {
    this.#plot?.setSize({ width: this.clientWidth, height: HEIGHT });
  });

  constructor() {
    super();
    /** @type {ChartSpec} */
    this.spec = { title: "", times: [], series: [], format: String };
  }

  /** @override */
  connectedCallback() {
    super.connectedCallback();
    DARK.addEventListener("change", this.#discard);
    this.#resizing.observe(this);
    this.requestUpdate();
  }

  /** @override */
  disconnectedCallback() {
    super.disconnectedCallback();
    DARK.removeEventListener("change", this.#discard);
    this.#resizing.disconnect();
    this.#discard();
  }

  #discard = () => {
    this.#plot?.destroy();
    this.#plot = undefined;
    this.requestUpdate();
  };

  /** @override */
  render() {
    const { title, times, series, format } = this.spec;
    const index = this.#pointed ?? times.length - 1;
    return html`<div class="chart-head">
        <h3>${title}</h3>
        <span class="muted">${times.length ? `at ${time(times[index]).slice(-8)}` : ""}</span>
      </div>
      <dl class="chart-legend">
        ${series.map(({ label, colour, values, isMinor }) => {
          const value = values[index] ?? null;
          return html`<div>
            <dt><span class="chart-key ${colour} ${isMinor ? "minor" : ""}"></span>${label}</dt>
            <dd>${value === null ? "–" : format(value)}</dd>
          </div>`;
        })}
      </dl>
      <div class="chart-plot" role="img" aria-label="${title}, over time"></div>`;
  }

  /**
   * @override
   * @param {import("lit").PropertyValues} changed
   */
  updated(changed) {
    const box = this.querySelector(".chart-plot");
    if (!this.isConnected || !(box instanceof HTMLElement)) return;
    /** @type {uPlot.AlignedData} */
    const data = [this.spec.times, ...this.spec.series.map(({ values }) => values)];
    if (!this.#plot) this.#plot = new uPlot(this.#options(box), data, box);
    else if (changed.has("spec")) this.#plot.setData(data);
  }

  /**
   * @param {HTMLElement} box
   * @returns {uPlot.Options}
   */
  #options(box) {
    const { color, borderTopColor, fontFamily } = getComputedStyle(box);
    const axis = { stroke: color, font: `11px ${fontFamily}`, ticks: { show: false } };
    const keys = [...this.querySelectorAll(".chart-key")];
    return {
      width: this.clientWidth,
      height: HEIGHT,
      ms: 1,
      padding: [8, 28, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false, y: false } },
      scales: { y: { range: (_plot, _min, max) => [0, Math.max(1, max) * 1.1] } },
      axes: [
        { ...axis, size: 24, space: 80, grid: { show: false }, values: (_plot, ticks) => clockTimes(ticks) },
        {
          ...axis,
          size: 52,
          space: 28,
          grid: { stroke: borderTopColor, width: 1 },
          values: (_plot, ticks) => ticks.map((tick) => (this.spec.formatAxis ?? this.spec.format)(tick)),
        },
      ],
      series: [{}, ...this.spec.series.map(({ isMinor }, i) => line(getComputedStyle(keys[i] ?? box).color, isMinor))],
      hooks: {
        setCursor: [
          ({ cursor }) => {
            if (this.#pointed === (cursor.idx ?? undefined)) return;
            this.#pointed = cursor.idx ?? undefined;
            this.requestUpdate();
          },
        ],
      },
    };
  }
}

/** @param {number[]} ticks */
function clockTimes(ticks) {
  const hasSeconds = ticks.some((tick) => tick % 60_000);
  return ticks.map((tick) => time(tick).slice(-8, hasSeconds ? undefined : -3));
}

/**
 * @param {string} colour
 * @param {boolean | undefined} isMinor
 * @returns {uPlot.Series}
 */
function line(colour, isMinor) {
  return {
    stroke: colour,
    ...(isMinor ? { width: 1, dash: [4, 4] } : { width: 2, fill: `color-mix(in srgb, ${colour} 10%, transparent)` }),
    points: { show: false, size: 5, width: 0, fill: colour, filter: lonePoints },
  };
}

/**
 * A value between two gaps makes no line.
 *
 * @param {uPlot} plot
 * @param {number} series
 */
function lonePoints(plot, series) {
  const isGap = [...(plot.data[series] ?? [])].map((value) => value === null);
  return isGap.flatMap((gap, i) => (!gap && isGap[i - 1] !== false && isGap[i + 1] !== false ? [i] : []));
}

customElements.define("tl-chart", Chart);

/** @param {ChartSpec} spec */
export function chart(spec) {
  return html`<tl-chart .spec=${spec}></tl-chart>`;
}
