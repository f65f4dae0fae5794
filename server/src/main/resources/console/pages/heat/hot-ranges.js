import { html } from "lit";
import { repeat } from "lit/directives/repeat.js";
import { ApiError, call } from "../../core/api.js";
import { Component } from "../../core/element.js";
import { bytes, count, rounded } from "../../core/format.js";
import { identifierText } from "../../core/identifier.js";
import { Query } from "../../core/query.js";
import { link } from "../../core/router.js";
import { userText } from "../../core/text.js";
import { notice } from "../../core/widgets.js";

/** @import { HotRangeJson } from "#proto/heat_pb.js" */

const NAME_CHARS_MAX = 60;

/** A read costs a node as much as so many writes. */
const READ_COST = 4;

/** A notice for each range that is hot now, with what to do. It takes no room while there is none. */
export class HotRanges extends Component {
  /**
   * @override
   * @type {import("lit").PropertyDeclarations}
   */
  static properties = { store: {} };

  #heat = new Query(this, {
    key: () => this.store,
    load: (signal) =>
      call("AdminService", "GetHeatMap", { store: this.store, hotRangesOnly: true }, { signal }).catch(
        (/** @type {unknown} */ error) => {
          // The page around says so, where it matters.
          if (error instanceof ApiError && ["permission_denied", "not_found"].includes(error.code)) return undefined;
          throw error;
        },
      ),
    everyMs: 5_000,
  });

  constructor() {
    super();
    /** Empty for all stores. */
    this.store = "";
  }

  /** @override */
  render() {
    const { hotRanges = [], nodeCount = 1 } = this.#heat.value ?? {};
    const error = this.#heat.error;
    this.hidden = !hotRanges.length && !error;
    if (error) return notice("plain", html`<p>Hot ranges are unknown at the moment: the node did not report them.</p>`);
    return repeat(
      hotRanges,
      (range) => range.partitionId,
      (range) => hotRange(range, nodeCount),
    );
  }
}

/**
 * @param {HotRangeJson} range
 * @param {number} nodeCount
 */
function hotRange(range, nodeCount) {
  const { store, partitionId, start, end } = range;
  const from = start && html` from <code>${userText(identifierText(start), NAME_CHARS_MAX)}</code>`;
  const to = end && html` up to <code>${userText(identifierText(end), NAME_CHARS_MAX)}</code>`;
  return notice(
    "warn",
    html`<p>
        <strong>Hot range:</strong> partition ${partitionId} of ${userText(store)}${from}${to} has
        ${rounded(range.writesPerSecond)} writes, ${rounded(range.readsPerSecond)} reads and
        ${bytes(range.bytesPerSecond)} a second.
      </p>
      <p>${advice(range, nodeCount)}</p>
      <a href=${link("stores", { store, partition: partitionId })}>Show partition ${partitionId} and its timelines</a>`,
  );
}

/**
 * @param {HotRangeJson} range
 * @param {number} nodeCount
 */
function advice(range, nodeCount) {
  const share = Number(range.timelineShare ?? 0);
  const isRead = READ_COST * Number(range.readsPerSecond ?? 0) > Number(range.writesPerSecond ?? 0);
  const timeline = range.timeline
    ? html`The timeline ${userText(identifierText(range.timeline), NAME_CHARS_MAX)}`
    : "One timeline";
  const spreadWrites = "Have the application spread its entries over several timelines, or write fewer.";
  const spreadReads = "Spread its readers over the nodes, or have them tail instead of poll.";
  const split = html`<code>tideline partition split ${range.partitionId}</code>`;
  if (range.refusedPerSecond) {
    return html`${timeline} is over <code>partition.timeline_entries_max</code>, and ${count(range.refusedPerSecond)}
      entries a second are refused. A split will not help, because a timeline is never divided. ${spreadWrites}`;
  }
  if (share >= 0.5) {
    return html`${timeline} has ${Math.round(100 * share)}% of its load. A split will not help, because a timeline is
    never divided. ${isRead ? spreadReads : spreadWrites}`;
  }
  if (!share) return "Its timelines are being sampled, to see whether a split would help.";
  if (nodeCount === 1) {
    return html`No single timeline causes this. Split it with ${split}, and add nodes: on one node, the parts share the
    same processors.`;
  }
  if (isRead && range.replicaCount === nodeCount) {
    return `Most of its load is reads, and every node has a replica, so a split will not help. ${spreadReads}`;
  }
  return html`No single timeline causes this. Split it with ${split}, so that other nodes can take a part.`;
}

customElements.define("tl-hot-ranges", HotRanges);
