import { decodeEntry, type Entry } from "../data/entries.js";
import { decodeTime } from "../data/scalars.js";
import { decodeTimeline, type Timeline } from "../data/timelines.js";
import { decodeMessage, type Fields } from "../data/values.js";
import * as wire from "../gen/tideline/v1/changes_pb.js";
import { decodePosition } from "../pages.js";
import { erasedAmong, isInRange } from "./erased.js";

/** It carries the present content, so recalled text is never sent, and revisions may be skipped. */
export interface ChangeEvent<M = Fields> {
  /**
   * - appended, updated: `entry` is new, or was edited, recalled or put.
   * - deleted, gone: the entry `id` was deleted, or was removed before it could be read.
   * - trimmed: the entries through `id` were removed. timelineDeleted: the meta and cursors too.
   * - meta: the meta is `meta`, or undefined if there is none.
   * - cursor, cursorDeleted: the cursor of `reader` is at `id`, or was removed.
   * - erased: see `erasedAmong`.
   * - expired: the store's TTL has removed the entries from before `expiredBefore`; see `expires`.
   * - other: a kind that this version does not know.
   */
  kind:
    | "appended"
    | "updated"
    | "deleted"
    | "gone"
    | "trimmed"
    | "timelineDeleted"
    | "meta"
    | "cursor"
    | "cursorDeleted"
    | "erased"
    | "expired"
    | "other";
  /** Undefined in an erasure and in an expiry, which concern many. */
  timeline: Timeline | undefined;
  time: Date;
  id: bigint;
  entry: Entry<M> | undefined;
  meta: Fields | undefined;
  reader: string | undefined;
  /** Only in an erasure: picks the timelines that have lost all from before `time`. */
  erasedAmong?: <T extends Timeline>(timelines: readonly T[]) => Promise<T[]>;
  /** Only in an expiry, as the next. */
  expiredBefore?: Date;
  /** Whether an entry with this timeline and time is gone. */
  expires?: (timeline: Timeline, time: Date) => boolean;
}

export interface ChangePage<M = Fields> {
  events: ChangeEvent<M>[];
  /** Keep it also if there are no events: a position that is not renewed expires. */
  position: string;
  /** Whether all changes from before the read have been sent. */
  caughtUp: boolean;
  /** All changes before this time have been sent. Undefined during a snapshot. */
  completeTime: Date | undefined;
}

const KINDS: Partial<Record<wire.ChangeEventKind, ChangeEvent["kind"]>> = {
  [wire.ChangeEventKind.APPENDED]: "appended",
  [wire.ChangeEventKind.UPDATED]: "updated",
  [wire.ChangeEventKind.DELETED]: "deleted",
  [wire.ChangeEventKind.GONE]: "gone",
  [wire.ChangeEventKind.TRIMMED]: "trimmed",
  [wire.ChangeEventKind.TIMELINE_DELETED]: "timelineDeleted",
  [wire.ChangeEventKind.META]: "meta",
  [wire.ChangeEventKind.CURSOR]: "cursor",
  [wire.ChangeEventKind.CURSOR_DELETED]: "cursorDeleted",
  [wire.ChangeEventKind.ERASED]: "erased",
  [wire.ChangeEventKind.EXPIRED]: "expired",
};

export function encodeKind(kind: ChangeEvent["kind"]): wire.ChangeEventKind {
  const all = Object.values(wire.ChangeEventKind).filter((one) => typeof one === "number");
  return all.find((one) => KINDS[one] === kind) ?? wire.ChangeEventKind.UNSPECIFIED;
}

export function decodePage<M>(reply: wire.ReadChangesResponse): ChangePage<M> {
  return {
    events: reply.events.map(decodeEvent<M>),
    position: decodePosition(reply.position),
    caughtUp: reply.caughtUp,
    completeTime: reply.completeTimeMs === 0n ? undefined : decodeTime(reply.completeTimeMs),
  };
}

function decodeEvent<M>({
  kind,
  timeline,
  timeMs,
  sequenceId,
  entry,
  meta,
  reader,
  erased,
  expired,
}: wire.ChangeEvent): ChangeEvent<M> {
  return {
    kind: KINDS[kind] ?? "other",
    timeline: timeline && decodeTimeline(timeline),
    time: decodeTime(timeMs),
    id: sequenceId,
    entry: entry && decodeEntry<M>(decodeTimeline(timeline), entry),
    meta: meta && decodeMessage(meta),
    reader: reader || undefined,
    ...(erased && { erasedAmong: <T extends Timeline>(timelines: readonly T[]) => erasedAmong(erased, timelines) }),
    ...(expired && {
      expiredBefore: decodeTime(expired.beforeTimeMs),
      expires: (one: Timeline, time: Date) => time.getTime() < expired.beforeTimeMs && isInRange(expired, one),
    }),
  };
}
