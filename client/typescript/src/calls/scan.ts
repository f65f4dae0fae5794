import { type Coverage, decodeCoverage, decodeEntry, type Entry, type Gap, reportGap } from "../data/entries.js";
import type { Filter } from "../data/filters.js";
import { encodeOptionalInt64, encodeTime, type Int64 } from "../data/scalars.js";
import { decodeTimeline, encodeTimeline, type Timeline } from "../data/timelines.js";
import { encodeProjection, type Projection } from "../data/values.js";
import { ScanDirection, TimelineService } from "../gen/tideline/v1/timeline_pb.js";
import { invalidPageToken, type Page, type PageOptions, Pages } from "../pages.js";
import type { Target } from "./target.js";

export interface ScanOptions extends PageOptions, Projection {
  /** The smallest id, or the earliest append time, in either direction. */
  from?: Int64 | Date;
  /** The id before which the range ends. */
  to?: Int64;
  /** Newest first. */
  backward?: boolean;
  /** Leaves out the entries that announce edits. Recalled messages are returned. */
  messagesOnly?: boolean;
  where?: Filter;
  /** Hears of entries in the range that are gone. Without it, they fail a forward scan from an id with NOT_RETAINED. */
  onGap?: (gap: Gap) => void;
}

export interface EntryPage<M> extends Page<Entry<M>> {
  coverage: Coverage;
}

/** A page's token is the bound of the range that has moved: `from` going forward, and `to` going backward. */
export function scan<M>({ caller, store }: Target, timeline: Timeline, options: ScanOptions) {
  const { backward, messagesOnly, where: filter, pageSize: limit, onGap } = options;
  const id = encodeTimeline(timeline);
  const name = decodeTimeline(id);
  const direction = backward ? ScanDirection.BACKWARD : ScanDirection.FORWARD;
  let told: bigint | undefined;

  return new Pages<Entry<M>, EntryPage<M>>(async (token) => {
    if (token !== undefined && !/^-?\d{1,19}$/.test(token)) throw invalidPageToken(token);
    const moved = token === undefined ? undefined : BigInt(token);
    const { from } = options;
    const range = {
      fromTimeMs: from instanceof Date ? encodeTime(from, "from_time_ms") : undefined,
      fromSequenceId: from instanceof Date ? undefined : encodeOptionalInt64(from, "from_sequence_id"),
      toSequenceId: encodeOptionalInt64(options.to, "to_sequence_id"),
    };
    // A token may come from a stranger, so it only narrows the range.
    if (moved !== undefined && backward) {
      if (moved < (range.toSequenceId ?? Infinity)) range.toSequenceId = moved;
    } else if (moved !== undefined && moved > (range.fromSequenceId ?? -Infinity)) {
      range.fromSequenceId = moved;
      range.fromTimeMs = undefined;
    }
    const projection = encodeProjection(options.fields);
    const request = { store, timeline: id, direction, filter, limit, projection, messagesOnly, ...range };
    const reply = await caller.call("read", TimelineService.method.scan, request, options);

    const coverage = decodeCoverage(reply.coverage);
    const { trimmed, firstRetainedId, hasMore, nextId } = coverage;
    if (token === undefined) told = undefined;
    // Going backward, every page may tell of the same gap.
    if (trimmed && firstRetainedId !== told) {
      const start = backward || from === undefined || from instanceof Date ? undefined : range.fromSequenceId;
      reportGap({ timeline: name, firstRetainedId }, start === undefined ? undefined : start - 1n, onGap);
      told = firstRetainedId;
    }
    // The node takes a time or an id, not both.
    const entries = reply.entries.filter(
      ({ appendTimeMs }) => !(from instanceof Date) || appendTimeMs >= from.getTime(),
    );
    const items = entries.map((entry) => decodeEntry<M>(name, entry));
    return { items, coverage, next: hasMore ? String(backward ? nextId + 1n : nextId) : undefined };
  });
}
