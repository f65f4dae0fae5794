import { promised } from "../errors.js";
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
  recalled: boolean;
  /** Set if the message is left out, because it was edited after the reading user had left. */
  withheld?: true;
  /** Set if the message disappears so long after `time`, by its own TTL or the timer at its send. */
  ttlMs?: number;
  /** Set if this entry announces that another one has changed. `expired` marks a deletion by its `ttlMs`. */
  change?: { type: "updated" | "recalled" | "deleted"; target: bigint; expired?: true };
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
  /** Whether the read began after an id that the timeline has lost in a restore. */
  rewound: boolean;
}

/** Requested entries below `firstRetainedId` have expired or were trimmed. */
export interface Gap {
  timeline: Timeline;
  firstRetainedId: bigint;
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
    recalled: entry.recalled,
    ...(entry.withheld && { withheld: true }),
    ...(entry.ttlMs > 0n && { ttlMs: Number(entry.ttlMs) }),
    ...(type && { change: { type, target: entry.targetSequenceId, ...(entry.targetExpired && { expired: true }) } }),
  };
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
