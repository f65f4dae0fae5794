// The pages of a store's partitions.
import { html } from "lit";
import { ApiError, call } from "../../core/api.js";
import { bytes, count } from "../../core/format.js";
import { identifierText, parseIdentifier, parseInt64, schemaText } from "../../core/identifier.js";
import { go } from "../../core/router.js";
import { plain, userText } from "../../core/text.js";
import { badge, submitted, table } from "../../core/widgets.js";
import { LOAD_EXPLAINED, nodeLink, partitionLink, silence, UNKNOWN } from "./parts.js";

/** @import { TimelineIdJson } from "#proto/identifier_pb.js" */
/** @import { ListRangesRequestJson, ListRangesResponseJson, RangeJson, RangeReplicaJson } from "#proto/ranges_pb.js" */
/** @import { StoreJson } from "#proto/store_pb.js" */

export const PAGE_SIZE = 20;

const PAGE_MAX = 1_000_000;

/**
 * @param {URLSearchParams} params
 * @param {AbortSignal} signal
 * @returns {Promise<ListRangesResponseJson & {isMissing?: boolean}>} isMissing: the address names a partition that is gone
 */
export async function loadRanges(params, signal) {
  const store = params.get("store") ?? "";
  const list = (/** @type {ListRangesRequestJson} */ position) =>
    call("AdminService", "ListRanges", { store, limit: PAGE_SIZE, ...position }, { signal });
  const id = params.get("id");
  if (id) {
    const described = await call("StoreService", "DescribeStore", { name: store, withoutPartitions: true }, { signal });
    return list({ timeline: parseIdentifier(id, described.store?.identifierSchema ?? []) });
  }
  const partition = params.get("partition");
  if (!partition) return list({ page: Math.min(Math.max(parseInt(params.get("page") ?? "") || 1, 1), PAGE_MAX) - 1 });
  const partitionId = parseInt64(partition);
  if (partitionId) {
    try {
      const page = await list({ partitionId });
      return { ...page, isMissing: page.foundPartitionId !== partitionId };
    } catch (error) {
      if (!(error instanceof ApiError) || error.detail.reason !== "ERROR_REASON_PARTITION_NOT_FOUND") throw error;
    }
  }
  return { ...(store ? await list({}) : {}), isMissing: true };
}

/** @param {ListRangesResponseJson} page */
export function rangeTable({ store, ranges = [], foundPartitionId, silentNodeIds }) {
  const list = table({
    label: "Partitions in order",
    rows: ranges,
    key: (range) => range.partitionId,
    isCurrent: (range) => range.partitionId === foundPartitionId,
    empty: "There are no partitions.",
    columns: [
      { title: "Partition", cell: (range) => partitionLink(range.partitionId, store) },
      { title: "From", cell: (range) => border(range.start, "the start", 32) },
      { title: "Up to", cell: (range) => border(range.end, "the end", 32) },
      { title: "Leader", cell: (range) => (range.leaderNodeId ? nodeLink(range.leaderNodeId) : badge("bad", "none")) },
      { title: "Replicas", cell: (range) => html`<div class="buttons">${range.replicas?.map(replicaBadge)}</div>` },
      { title: "Size", kind: "number", cell: (range) => (leader(range) ? bytes(leader(range)?.bytes) : UNKNOWN) },
      { title: "Load", kind: "number", cell: (range) => (leader(range) ? count(leader(range)?.load) : UNKNOWN) },
      { title: "Lag", kind: "number", cell: greatestLag },
    ],
  });
  return html`${silence(silentNodeIds, "Nothing is known of the replicas there.")} ${list}
    <p class="muted">${LOAD_EXPLAINED} Lag is how many log entries the slowest replica is behind.</p>`;
}

/**
 * @param {TimelineIdJson | undefined} id
 * @param {string} open what stands for no border
 * @param {number} [charsMax]
 */
export function border(id, open, charsMax) {
  return id ? userText(identifierText(id), charsMax) : html`<i class="muted">${open}</i>`;
}

/**
 * @param {RangeReplicaJson} replica
 * @returns {{tone: "warn" | "bad", text: string} | undefined} undefined if it serves
 */
export function trouble({ role = "", cutOff, damagedTableCount }) {
  const text = role.toLowerCase().replace("_", " ");
  if (role === "UNREACHABLE" || role === "FAILED") return { tone: "bad", text };
  if (damagedTableCount) return { tone: "bad", text: "damaged" };
  if (cutOff) return { tone: "warn", text: "cut off" };
  return role === "LEADER" || role === "FOLLOWER" ? undefined : { tone: "warn", text };
}

/** @param {RangeReplicaJson} replica */
function replicaBadge(replica) {
  const problem = trouble(replica);
  return badge(problem?.tone ?? "plain", html`${userText(replica.nodeId)}${problem ? `: ${problem.text}` : ""}`);
}

/** @param {RangeJson} range */
function leader({ replicas, leaderNodeId }) {
  return replicas?.find((replica) => replica.nodeId === leaderNodeId);
}

/** @param {RangeJson} range */
function greatestLag({ replicas = [] }) {
  if (!replicas.length || replicas.some(({ lag }) => lag === undefined)) return UNKNOWN;
  return count(Math.max(...replicas.map(({ lag }) => Number(lag))));
}

/**
 * @param {string} name
 * @param {string} sought
 * @param {StoreJson | undefined} store
 */
export function finder(name, sought, store) {
  const find = submitted(({ id }) => {
    go("stores", { store: name, id });
  });
  return html`<form class="fields" @submit=${find}>
    <label class="field">
      Find the partition of a timeline
      <input name="id" required .value=${sought} placeholder=${plain(schemaText(store?.identifierSchema ?? []))} />
    </label>
    <button>Find</button>
  </form>`;
}

/**
 * It stays while a page loads, and so keeps the focus.
 *
 * @param {string} store
 * @param {ListRangesResponseJson | undefined} shown
 * @param {number} [knownCount] of partitions
 */
export function pager(store, shown, knownCount = 0) {
  const total = shown?.partitionCount ?? knownCount;
  if (total <= PAGE_SIZE) return undefined;
  const last = Math.ceil(total / PAGE_SIZE) - 1;
  const present = shown?.page ?? 0;
  const button = (/** @type {string} */ text, /** @type {number} */ page) => {
    const isPossible = shown !== undefined && page !== present && page >= 0 && page <= last;
    const open = () => {
      if (isPossible) go("stores", { store, page: page + 1 });
    };
    return html`<button type="button" class="small" aria-disabled=${!isPossible} @click=${open}>${text}</button>`;
  };
  const first = present * PAGE_SIZE;
  return html`<nav class="buttons" aria-label="Pages of partitions">
    ${button("First", 0)} ${button("Previous", present - 1)} ${button("Next", present + 1)} ${button("Last", last)}
    <span class="muted" role="status">
      ${shown ? `${count(first + 1)} to ${count(Math.min(first + PAGE_SIZE, total))} of ${count(total)}` : ""}
    </span>
  </nav>`;
}
