import { type Changes, encodeChanges } from "../data/changes.js";
import type { Filter } from "../data/filters.js";
import { encodeInt64, encodeTexts, type Int64 } from "../data/scalars.js";
import { encodeTimeline, type Timeline } from "../data/timelines.js";
import { decodeMessage, type Fields } from "../data/values.js";
import { invalid, TidelineError } from "../errors.js";
import { TimelineService } from "../gen/tideline/v1/timeline_pb.js";
import type { CallOptions } from "../rpc/caller.js";
import { withKey } from "../rpc/keys.js";
import type { Target } from "./target.js";

export interface EditOptions extends CallOptions {
  /** Needless from cluster version 0.8 on, where an entry tells readers of every change. False is refused. */
  announce?: boolean;
  /** The request id, by default a random one. A repetition changes nothing; another edit with it is refused. */
  key?: string;
}

export interface UpdateOptions extends EditOptions {
  onlyIf?: Filter;
  expectedRevision?: number;
}

export interface RecallOptions extends EditOptions {
  /** Top-level fields that stay and can still be updated, such as a thread's count of replies. */
  keep?: readonly string[];
}

export interface Edited {
  /** The id of the entry that announces the change. A MANUAL store has none. */
  changeId: bigint | undefined;
}

export interface Updated extends Edited {
  revision: number;
  /** The new values of the fields that were incremented, set if absent, or changed as sets. */
  values: Fields;
}

export function update(
  { caller, store }: Target,
  timeline: Timeline,
  id: Int64,
  changes: Changes,
  options: UpdateOptions,
): Promise<Updated> {
  return withKey(options.key, "request_id", async (requestId) => {
    const { onlyIf: condition, expectedRevision } = options;
    const announce = encodeAnnounce(options);
    const entry = { store, timeline: encodeTimeline(timeline), sequenceId: encodeInt64(id, "sequence_id") };
    const request = { ...entry, ...encodeChanges(changes), announce, condition, expectedRevision, requestId };
    const reply = await caller.call("repeatable", TimelineService.method.update, request, options);
    const changeId = reply.changeSequenceId || undefined;
    return { revision: reply.revision, values: decodeMessage(reply.values), changeId };
  });
}

export function remove(
  { caller, store }: Target,
  how: "recall" | "delete",
  timeline: Timeline,
  id: Int64,
  options: RecallOptions,
): Promise<{ edited: Edited; changed: boolean | undefined }> {
  return withKey(options.key, "request_id", async (requestId) => {
    const { keep = [] } = options;
    const request = {
      store,
      timeline: encodeTimeline(timeline),
      sequenceId: encodeInt64(id, "sequence_id"),
      announce: encodeAnnounce(options),
      requestId,
    };
    const reply = await (how === "recall"
      ? caller.call(
          "repeatable",
          TimelineService.method.recall,
          { ...request, keepFields: encodeTexts(keep, "keep") },
          options,
        )
      : caller.call("repeatable", TimelineService.method.delete, request, options));
    const changeId = reply.changeSequenceId || undefined;
    return { edited: { changeId }, changed: reply.changed };
  });
}

function encodeAnnounce({ announce }: EditOptions): boolean | undefined {
  if (announce !== false) return announce;
  throw invalid("OUT_OF_RANGE", "announce", "false", "left out, because readers hear of every edit");
}

/**
 * Whether the call removed something. A stored request id may lack that answer, and a guess would lose or double what
 * callers pop.
 */
export function hasChanged({ changed }: { changed?: boolean | undefined }): boolean {
  if (changed !== undefined) return changed;
  const message = "the data is gone, but the cluster has no record of which call removed it";
  throw new TidelineError("OUTCOME_UNKNOWN", message, { outcomeUnknown: true });
}
