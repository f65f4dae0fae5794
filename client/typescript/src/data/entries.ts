import { promised, TidelineError } from "../errors.js";
import * as wire from "../gen/tideline/v1/types_pb.js";
import { decodeTime } from "./scalars.js";
import { decodeTimeline, type Timeline } from "./timelines.js";
import { decodeMessage, type Fields, type Stored } from "./values.js";

export interface Entry<M = Fields> {
  timeline: Timeline;
  id: bigint;
  time: Date;
  /** Empty if the entry announces a change. A recalled one has only the fields that were kept. */
  message: Stored<M>;
  revision: number;
  /**
   * In a messenger, set if the message was edited: the id of the entry that announced the last edit. Reactions, counters
   * and sets raise `revision`, but are no edit.
   */
  editId?: bigint;
  recalled: boolean;
  /** Set if the message is left out, because it was edited after the reading user had left. */
  withheld?: true;
  /** Set if counters, sets or reactions are left out, because they grew after the reading user had left. */
  additionsWithheld?: true;
  /** Set if the message disappears so long after `time`, by its own TTL or the timer at its send. */
  ttlMs?: number;
  /** Set if edits have kept what they replaced; the oldest first. A read with `fields` lacks it, as the next. */
  earlier?: EarlierVersion<M>[];
  /** By kind, what `addReaction` has added. Set if there is any. */
  reactions?: Record<string, ReactionCount>;
  /** Set if this entry announces that another one has changed. `expired` marks a deletion by its `ttlMs`. */
  change?: { type: "updated" | "recalled" | "deleted"; target: bigint; expired?: true };
}

export interface EarlierVersion<M = Fields> {
  /** The entry's revision before the edit. */
  revision: number;
  editTime: Date;
  /** The fields that the edit has replaced or removed. */
  message: Partial<Stored<M>>;
}

export interface ReactionCount {
  count: number;
  /** Up to three users, the newest first. One who takes theirs back is replaced by the next who reacts. */
  latest: string[];
  /** Whether the reading user has reacted so. Only a history, a feed and a device's events tell that. */
  mine?: boolean;
}

/** What a read covers of one timeline. */
export interface Coverage {
  lastId: bigint;
  firstRetainedId: bigint;
  /** Where to read on, in the direction of the read. */
  nextId: bigint;
  hasMore: boolean;
  /** Whether requested entries below `firstRetainedId` are gone. */
  trimmed: boolean;
  /** Rises when the timeline is deleted or restored. Discard what you have cached of it then. */
  epoch: bigint;
  /** Whether the read began after an id that the timeline has lost, as in a restore. Discard what you have of it. */
  rewound: boolean;
}

/** Requested entries below `firstRetainedId` have expired or were trimmed. */
export interface Gap {
  timeline: Timeline;
  firstRetainedId: bigint;
}

/**
 * Tells the listener. Without one, it fails a reader who has missed entries after their position.
 *
 * @internal
 */
export function reportGap(gap: Gap, after: bigint | undefined, onGap: ((gap: Gap) => void) | undefined): void {
  const { timeline, firstRetainedId } = gap;
  if (onGap) onGap(gap);
  else if (after !== undefined && after + 1n < firstRetainedId) {
    const gone = `the entries ${after + 1n} to ${firstRetainedId - 1n} of timeline ${String(timeline)} are gone`;
    const facts = { field: "sequence_id", value: String(after + 1n), limit: `at least ${firstRetainedId}` };
    throw new TidelineError("NOT_RETAINED", `${gone}; begin at ${firstRetainedId}, or pass onGap to go on`, facts);
  }
}

/** A timeline's summary, which outlives its entries. */
export interface Head {
  timeline: Timeline;
  exists: boolean;
  lastId: bigint;
  firstRetainedId: bigint;
  appendedCount: number;
  lastTime: Date | undefined;
  epoch: bigint;
}

const CHANGES = {
  [wire.ChangeType.UNSPECIFIED]: undefined,
  [wire.ChangeType.UPDATED]: "updated",
  [wire.ChangeType.RECALLED]: "recalled",
  [wire.ChangeType.DELETED]: "deleted",
} as const;

export function decodeEntry<M>(timeline: Timeline, entry: wire.Entry): Entry<M> {
  const type = CHANGES[entry.changeType];
  return {
    timeline,
    id: entry.sequenceId,
    time: decodeTime(entry.appendTimeMs),
    message: decodeMessage(entry.message) as Stored<M>,
    revision: entry.revision,
    ...(entry.editSequenceId > 0n && { editId: entry.editSequenceId }),
    recalled: entry.recalled,
    ...(entry.withheld && { withheld: true }),
    ...(entry.additionsWithheld && { additionsWithheld: true }),
    ...(entry.ttlMs > 0n && { ttlMs: Number(entry.ttlMs) }),
    ...(entry.earlier.length > 0 && { earlier: entry.earlier.map(decodeEarlier<M>) }),
    ...(entry.reactions.length > 0 && { reactions: Object.fromEntries(entry.reactions.map(decodeCount)) }),
    ...(type && { change: { type, target: entry.targetSequenceId, ...(entry.targetExpired && { expired: true }) } }),
  };
}

function decodeEarlier<M>({ revision, editTimeMs, fields }: wire.EarlierVersion): EarlierVersion<M> {
  return { revision, editTime: decodeTime(editTimeMs), message: decodeMessage(fields) as Partial<Stored<M>> };
}

function decodeCount({ kind, count, latest, mine }: wire.ReactionCount): [string, ReactionCount] {
  const users = latest.map(({ user }) => String(user?.kind.value));
  return [kind, { count: Number(count), latest: users, ...(mine !== undefined && { mine }) }];
}

export function decodeCoverage(given: wire.Coverage | undefined): Coverage {
  const coverage = promised(given);
  return {
    lastId: coverage.lastSequenceId,
    firstRetainedId: coverage.firstRetainedSequenceId,
    nextId: coverage.nextSequenceId,
    hasMore: coverage.hasMore,
    trimmed: coverage.status === wire.CoverageStatus.TRIMMED,
    epoch: coverage.epoch,
    rewound: coverage.rewound,
  };
}

export function decodeHead(head: wire.TimelineHead): Head {
  return {
    timeline: decodeTimeline(head.timeline),
    exists: head.exists,
    lastId: head.lastSequenceId,
    firstRetainedId: head.firstRetainedSequenceId,
    appendedCount: Number(head.appendedCount),
    lastTime: head.exists ? decodeTime(head.lastAppendTimeMs) : undefined,
    epoch: head.epoch,
  };
}
