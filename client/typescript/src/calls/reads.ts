// Reads about many timelines.
import { type Coverage, decodeCoverage, decodeEntry, decodeHead, type Entry, type Head } from "../data/entries.js";
import { checkOptions } from "../data/options.js";
import { encodeOptionalInt64, type Int64 } from "../data/scalars.js";
import { decodeTimeline, encodeTimeline, encodeTimelines, sizeOf, type Timeline } from "../data/timelines.js";
import { encodeProjection, type Projection } from "../data/values.js";
import type { TimelineId } from "../gen/tideline/v1/identifier_pb.js";
import { TimelineService } from "../gen/tideline/v1/timeline_pb.js";
import * as names from "../option-names.js";
import { decodePageToken, encodePageToken, type PageOptions, Pages } from "../pages.js";
import type { Attempt } from "../rpc/attempt.js";
import { outcomeOf, sendBatch } from "../rpc/batch.js";
import type { CallOptions } from "../rpc/caller.js";
import { ofItem } from "../rpc/failures.js";
import type { Target } from "./target.js";

/** Where a reader stands in one timeline. */
export interface Position {
  timeline: Timeline;
  /** The last id that they have. Without it, they read from the beginning. */
  after?: Int64;
}

export interface SyncOptions extends CallOptions, Projection {
  /** Entries of all timelines together: by default 500, at most 1,000. */
  limit?: number;
  /** By default 100, at most 1,000. */
  limitPerTimeline?: number;
}

/** New entries of one timeline. It is also the position for the next sync. */
export interface Synced<M> extends Position {
  after: bigint;
  entries: Entry<M>[];
  coverage: Coverage;
}

export interface ListOptions extends PageOptions {
  /** Lists only timelines whose identifier begins with these fields. */
  prefix?: Timeline;
}

/** What one call takes of timelines. */
export const TIMELINES_MAX = { itemsMax: 1000, bytesMax: 480 << 10, bytes: sizeOf };

const { method } = TimelineService;

export function checkPositions(positions: readonly Position[]): void {
  // A result of `sync` is a position too.
  const own = positions.map((position) => ({ ...position, entries: undefined, coverage: undefined }) as Position);
  checkOptions(own, names.POSITIONS, "positions");
}

export function encodePositions(positions: readonly Position[]) {
  return positions.map(({ timeline, after }, index) => ({
    timeline: encodeTimeline(timeline, `positions[${index}].timeline`),
    afterSequenceId: encodeOptionalInt64(after, `positions[${index}].after_sequence_id`),
  }));
}

export function encodeListing({ prefix = [], pageSize }: ListOptions, token: string | undefined) {
  return { prefix: encodeTimeline(prefix, "prefix").fields, limit: pageSize, pageToken: encodePageToken(token) };
}

export async function sync<M>({ caller, store }: Target, given: readonly Position[], options: SyncOptions) {
  const { limit, limitPerTimeline, fields } = options;
  const items = encodePositions(given);
  const request = { store, limit, limitPerTimeline, projection: encodeProjection(fields) };
  const send = async (attempt: Attempt, positions: typeof items) => {
    const { results } = await attempt.send(method.sync, { ...request, positions });
    return results.map((result) => {
      if (result.error) return ofItem(result.error, "read");
      const timeline = decodeTimeline(result.timeline);
      const coverage = decodeCoverage(result.coverage);
      const entries = result.entries.map((entry) => decodeEntry<M>(timeline, entry));
      return { timeline, after: coverage.nextId - 1n, entries, coverage };
    });
  };
  return sendBatch<(typeof items)[number], Synced<M>>(caller, { kind: "read", items, send }, options);
}

export async function heads({ caller, store }: Target, given: readonly Timeline[], options: CallOptions) {
  const send = async (attempt: Attempt, timelines: TimelineId[]) => {
    const { results } = await attempt.send(method.heads, { store, timelines });
    return results.map(({ result }) => outcomeOf(result, attempt, decodeHead));
  };
  const items = encodeTimelines(given);
  return sendBatch<TimelineId, Head>(caller, { kind: "read", items, send, split: TIMELINES_MAX }, options);
}

export function timelines({ caller, store }: Target, options: ListOptions): Pages<Head> {
  return new Pages(async (token) => {
    const reply = await caller.call("read", method.listTimelines, { store, ...encodeListing(options, token) }, options);
    return { items: reply.heads.map(decodeHead), next: decodePageToken(reply.nextPageToken) };
  });
}
