// All ranges of a store at a glance. The table beside it offers the same to keyboards and screen readers.
import { html } from "lit";
import { bytes, count, counted } from "../../core/format.js";
import { go } from "../../core/router.js";
import { PAGE_SIZE } from "./ranges.js";

/** @import { GetUsageResponseJson, ListRangesResponseJson } from "#proto/ranges_pb.js" */

/**
 * @param {string} store
 * @param {GetUsageResponseJson} usage
 * @param {ListRangesResponseJson | undefined} page what the table shows
 */
export function rangeBar(store, { ranges = [] }, page) {
  const largest = Math.max(1, ...ranges.map(({ sums }) => Number(sums?.bytes ?? 0)));
  const busiest = Math.max(1, ...ranges.map(({ sums }) => Number(sums?.load ?? 0)));
  const [markedFrom, markedTo] = marked(page);
  let end = 0;
  const segments = ranges.map(({ firstPartitionId = "", partitionCount = 0, sums = {} }) => {
    const first = end;
    end += partitionCount;
    const isOne = partitionCount === 1;
    const isKnown = (sums.leaderCount ?? 0) >= partitionCount;
    const name = isOne ? `Partition ${firstPartitionId}` : counted(partitionCount, "partition");
    const figures = isKnown ? `${bytes(sums.bytes)}, load ${count(sums.load)}` : "a leader is missing";
    const width = 1 + (15 * Number(sums.bytes ?? 0)) / largest;
    const heat = 25 + (75 * Number(sums.load ?? 0)) / busiest;
    const open = () => {
      go("stores", isOne ? { store, partition: firstPartitionId } : { store, page: Math.floor(first / PAGE_SIZE) + 1 });
    };
    return html`<div
      class="${isKnown ? "" : "leaderless"} ${first < markedTo && end > markedFrom ? "marked" : ""}"
      .style=${`flex-grow: ${String(width)}; --heat: ${String(heat)}%`}
      title="${name}: ${figures}"
      @click=${open}
    >
      <span>${isOne ? firstPartitionId : ""}</span>
    </div>`;
  });
  const step = ranges[0]?.partitionCount ?? 1;
  return html`<div>
    <div class="range-bar" role="img" aria-label="Size and load of ${counted(end, "partition")}">${segments}</div>
    <p class="muted">
      ${step > 1 ? `Each block is up to ${count(step)} neighbouring partitions` : "Each block is a partition"}, in the
      order of identifiers. Wider is larger, and a stronger colour is busier.
      ${ranges.some((one) => (one.sums?.leaderCount ?? 0) < (one.partitionCount ?? 0)) ? "Stripes lack a leader." : ""}
    </p>
  </div>`;
}

/**
 * @param {ListRangesResponseJson | undefined} page
 * @returns {[number, number]} the positions of the selected partition, or else of the page if there are more
 */
function marked({ ranges = [], page = 0, partitionCount = 0, foundPartitionId } = {}) {
  const first = page * PAGE_SIZE;
  const selected = ranges.findIndex((range) => range.partitionId === foundPartitionId);
  if (selected >= 0) return [first + selected, first + selected + 1];
  return partitionCount > PAGE_SIZE ? [first, first + ranges.length] : [0, 0];
}
