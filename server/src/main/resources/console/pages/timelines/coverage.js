// Says in words what a read has covered, and what is gone.
import { count, counted, duration } from "../../core/format.js";

/** @import { Slice } from "./slice.js" */
/** @import { Place } from "./view.js" */
/** @import { TimelineHeadJson } from "#proto/types_pb.js" */

/**
 * @param {string | bigint} [first]
 * @param {string | bigint} [last]
 * @returns {string | undefined} undefined if the range is empty
 */
export function idRange(first = 0n, last = 0n) {
  if (BigInt(first) > BigInt(last)) return undefined;
  return BigInt(first) === BigInt(last) ? count(first) : `${count(first)} to ${count(last)}`;
}

/**
 * @param {Slice} slice
 * @param {Place} place
 */
export function lookedAt({ entries, low, high, older, newer, coverage }, place) {
  if (!coverage.timelineExists) return "This timeline has never had an entry.";
  const range = idRange(low, high);
  if (!range) return older === undefined && newer === undefined ? "No entry is left." : "There is no entry here.";
  const missing = place.isDense ? high - low + 1n - BigInt(entries.length) : 0n;
  return [
    `Looked at ${low === high ? "id" : "ids"} ${range}: ${counted(entries.length, "entry", "entries")}, newest first.`,
    missing > 0n ? `${counted(missing, "id has", "ids have")} no entry: deleted, or skipped after a restore.` : "",
    newer === undefined ? "There is nothing newer." : "",
    older === undefined ? "There is nothing older." : "",
  ]
    .filter(Boolean)
    .join(" ");
}

/**
 * @param {Slice} slice
 * @param {TimelineHeadJson} head
 * @param {Place} place
 * @returns {string} empty unless the slice touches what is gone
 */
export function gone({ older, coverage, isTrimmed }, head, place) {
  if (older !== undefined || !coverage.timelineExists) return "";
  const first = BigInt(coverage.firstRetainedSequenceId ?? 0);
  const through = head.trimmedThroughSequenceId;
  const { ttlMs, retentionMaxEntries, retentionMaxBytes } = place.options;
  const causes = [
    ttlMs && `expired after the store's TTL of ${duration(ttlMs)}`,
    (retentionMaxEntries ?? retentionMaxBytes) && "fell to the store's retention limit",
  ].filter(Boolean);
  const sentences = [];
  if (through !== undefined) {
    sentences.push(`Ids up to ${count(through)} were trimmed${head.epoch ? ", or deleted with the timeline" : ""}.`);
  }
  const rest = idRange(BigInt(through ?? 0) + 1n, first - 1n);
  if (place.isDense && rest) {
    sentences.push(`The entries with ids ${rest} are gone: they ${[...causes, "were deleted"].join(", or ")}.`);
  } else if (!place.isDense && isTrimmed && (causes.length || through === undefined)) {
    sentences.push(`Other entries may be gone: they ${causes.join(", or ") || "were deleted"}.`);
  }
  return sentences.join(" ");
}
