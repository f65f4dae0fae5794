// A reply of GetHeatMap as rows and cells, and the words for them.
import { html } from "lit";
import { bytes, counted, rounded } from "../../core/format.js";
import { identifierText } from "../../core/identifier.js";
import { link } from "../../core/router.js";
import { userText } from "../../core/text.js";

/** @import { GetHeatMapResponseJson, HeatMeasureJson } from "#proto/heat_pb.js" */

/**
 * @typedef {object} Measure
 * @property {string} name in the address
 * @property {string} title
 * @property {HeatMeasureJson} wire
 * @property {(perSecond: number) => string} rate
 * @property {number} scaleMin the scale reaches at least so far, so that a trickle does not look hot
 */

/** @type {[Measure, ...Measure[]]} */
export const MEASURES = [
  { name: "writes", title: "Writes", wire: "HEAT_MEASURE_WRITES", rate: (n) => `${rounded(n)} writes/s`, scaleMin: 20 },
  { name: "reads", title: "Reads", wire: "HEAT_MEASURE_READS", rate: (n) => `${rounded(n)} reads/s`, scaleMin: 20 },
  { name: "bytes", title: "Bytes", wire: "HEAT_MEASURE_BYTES", rate: (n) => `${bytes(n)}/s`, scaleMin: 4_096 },
];

const NAME_CHARS_MAX = 60;

/**
 * @typedef {object} Row
 * @property {string} store
 * @property {string} lastStore
 * @property {string | undefined} start absent at the beginning of a store
 * @property {string | undefined} end absent at the end of a store
 * @property {number} partitions
 * @property {string} partition the busiest
 * @property {number} apportionedSteps
 * @property {(number | undefined)[]} rates for each step; undefined if unknown
 * @property {number} mean over the steps that some node has recorded
 */

/** @typedef {ReturnType<typeof toGrid>} Grid */

/**
 * @param {GetHeatMapResponseJson} reply
 * @param {Measure} measure
 */
export function toGrid({ rows = [], steps = [], nodeCount = 1, startTimeMs, stepMs }, measure) {
  const isComplete = steps.map(({ recordedNodes = 0 }) => recordedNodes >= nodeCount);
  const recorded = steps.filter(({ recordedNodes }) => recordedNodes).length;
  /** @type {Row[]} */
  const shown = rows.map(({ store = "", lastStore = store, values = [], ...row }, i) => {
    const end = rows[i + 1]?.start;
    return {
      store,
      lastStore,
      start: row.start && identifierText(row.start),
      end: end && identifierText(end),
      partitions: row.partitionCount ?? 1,
      partition: row.partitionId ?? "",
      apportionedSteps: row.apportionedSteps ?? 0,
      // A node without a record may have served what the others did not.
      rates: isComplete.map((isWhole, step) => Number(values[step] ?? 0) || (isWhole ? 0 : undefined)),
      mean: values.reduce((/** @type {number} */ sum, rate) => sum + Number(rate), 0) / Math.max(1, recorded),
    };
  });
  const peaks = shown.map((row) => peak(row) / row.partitions);
  const scaleMax = Math.max(measure.scaleMin, ...peaks);
  const isPartial = recorded > isComplete.filter(Boolean).length;
  const times = { startMs: Number(startTimeMs), stepMs: Number(stepMs) };
  return { rows: shown, isComplete, isPartial, measure, scaleMax, ...times };
}

/** @param {Row} row */
export function peak(row) {
  return Math.max(0, ...row.rates.map((rate) => rate ?? 0));
}

/** @param {Row} row */
export function partitionLink(row) {
  return link("stores", { store: row.store === row.lastStore ? row.store : undefined, partition: row.partition });
}

/** @param {Row} row */
export function partitionName({ partitions, partition }) {
  return partitions > 1 ? `${counted(partitions, "partition")}, busiest ${partition}` : `Partition ${partition}`;
}

/** @param {Row} row */
export function rangeName({ store, lastStore, start, end }) {
  const from = start !== undefined && html` from <code>${userText(start, NAME_CHARS_MAX)}</code>`;
  const through = lastStore !== store && html` through ${userText(lastStore)}`;
  const to = end !== undefined && html` up to <code>${userText(end, NAME_CHARS_MAX)}</code>`;
  return html`${userText(store)}${[from, through, to].filter(Boolean)}`;
}

/**
 * @param {Grid} grid
 * @param {Row} row
 * @param {number} step
 */
export function rateText(grid, row, step) {
  const rate = row.rates[step];
  if (rate === undefined) return "No record";
  const doubt = !grid.isComplete[step] ? "At least " : rate && step < row.apportionedSteps ? "About " : "";
  return doubt + grid.measure.rate(rate);
}
