import { checkOptions } from "../data/options.js";
import { decodeTime, encodeInt64, encodeText, type Int64 } from "../data/scalars.js";
import { decodeTimeline, encodeTimeline, encodeTimelines, type Timeline } from "../data/timelines.js";
import { promised } from "../errors.js";
import * as wire from "../gen/tideline/v1/cursor_pb.js";
import type { TimelineId } from "../gen/tideline/v1/identifier_pb.js";
import * as names from "../option-names.js";
import { decodePageToken, encodePageToken, type PageOptions, Pages } from "../pages.js";
import type { Attempt } from "../rpc/attempt.js";
import { outcomeOf, sendBatch } from "../rpc/batch.js";
import type { CallOptions } from "../rpc/caller.js";
import { ofItem } from "../rpc/failures.js";
import { attemptTimes, withKey } from "../rpc/keys.js";
import { interruptible } from "../rpc/waits.js";
import { TIMELINES_MAX } from "./reads.js";
import { type StreamOptions, timing } from "./tail.js";
import type { Target } from "./target.js";

/** The last id that a reader has consumed of a timeline; 0 for none. */
export interface Cursor {
  timeline: Timeline;
  reader: string;
  id: bigint;
  /** When it last moved. */
  time: Date | undefined;
}

export interface CursorTailOptions extends StreamOptions {
  /** Follows only this reader. */
  reader?: string;
  /** Hears that all cursors of a timeline follow, so forget earlier ones: at the start, on resuming, after a deletion. */
  onReset?: (timeline: Timeline) => void;
  /** Hears that nothing else is new. */
  onHeartbeat?: () => void;
}

const { method } = wire.CursorService;

/** The read positions in a store's timelines. */
export class CursorCalls {
  readonly #target: Target;

  constructor(target: Target) {
    this.#target = target;
  }

  /** Moves a cursor forward, never back, and returns it as it stands. */
  async commit(timeline: Timeline, reader: string, id: Int64, options: CallOptions = {}): Promise<Cursor> {
    checkOptions(options, names.CALL);
    const { caller, store } = this.#target;
    const cursors = [encodeCursor(timeline, reader, id)];
    const times = attemptTimes();
    let attempts = 0;
    return caller.retry("repeatable", options, async (attempt) => {
      // With its age, a retry leaves alone a cursor that was set back meanwhile.
      const { firstAttemptTimeMs, sendTimeMs } = times();
      const retryAgeMs = attempts++ === 0 ? 0n : sendTimeMs - firstAttemptTimeMs + 1n;
      return onlyCursor(await attempt.send(method.commitCursors, { store, cursors, retryAgeMs }));
    });
  }

  /** Puts a cursor at exactly this id, also backward: "mark unread". */
  async set(
    timeline: Timeline,
    reader: string,
    id: Int64,
    options: CallOptions & { key?: string } = {},
  ): Promise<Cursor> {
    checkOptions(options, names.KEYED);
    const { caller, store } = this.#target;
    return withKey(options.key, "request_id", (requestId) => {
      const request = { store, cursors: [encodeCursor(timeline, reader, id)], requestId };
      return caller.retry("repeatable", options, async (attempt) =>
        onlyCursor(await attempt.send(method.setCursors, request)),
      );
    });
  }

  /**
   * Removes a reader's cursors from up to 1,000 timelines, or from the whole store, and returns how many.
   * `withDevices` includes the readers "READER/…". It needs the right `manage`.
   */
  async remove(
    timelines: readonly Timeline[] | { all: true },
    reader: string,
    options: CallOptions & { withDevices?: boolean } = {},
  ): Promise<number> {
    checkOptions(options, names.CURSOR_REMOVAL);
    const { caller, store } = this.#target;
    if ("all" in timelines) checkOptions(timelines, { all: "boolean" }, "timelines");
    const where = "all" in timelines ? { allTimelines: timelines.all } : { timelines: encodeTimelines(timelines) };
    const request = { store, reader: encodeText(reader, "reader"), withDevices: options.withDevices, ...where };
    let pageToken: Uint8Array = new Uint8Array();
    let count = 0;
    do {
      const reply = await caller.call("repeatable", method.removeCursors, { ...request, pageToken }, options);
      count += Number(reply.removedCount);
      pageToken = reply.nextPageToken;
    } while (pageToken.length > 0);
    return count;
  }

  /** One reader's cursors in any number of timelines, in their order. */
  async get(timelines: readonly Timeline[], reader: string, options: CallOptions = {}): Promise<Cursor[]> {
    checkOptions(options, names.CALL);
    const { caller, store } = this.#target;
    const request = { store, reader: encodeText(reader, "reader") };
    const send = async (attempt: Attempt, open: TimelineId[]) => {
      const { results } = await attempt.send(method.getCursors, { ...request, timelines: open });
      return results.map(({ result }) => outcomeOf(result, attempt, (cursor) => decodeCursor(cursor.timeline, cursor)));
    };
    return sendBatch(caller, { kind: "read", items: encodeTimelines(timelines), send, split: TIMELINES_MAX }, options);
  }

  /** All readers of one timeline. */
  list(timeline: Timeline, options: PageOptions = {}): Pages<Cursor> {
    checkOptions(options, names.PAGE);
    const { caller, store } = this.#target;
    const id = encodeTimeline(timeline);
    return new Pages(async (token) => {
      const request = { store, timeline: id, limit: options.pageSize, pageToken: encodePageToken(token) };
      const reply = await caller.call("read", method.listCursors, request, options);
      const items = reply.cursors.map((cursor) => decodeCursor(id, cursor));
      return { items, next: decodePageToken(reply.nextPageToken) };
    });
  }

  /**
   * The present cursors of up to 1,000 timelines, then each that moves, at its newest position. It resumes by itself.
   * A cursor may come again unchanged.
   */
  tail(timelines: readonly Timeline[], options: CursorTailOptions = {}): AsyncGenerator<Cursor, void> {
    checkOptions(options, names.CURSOR_TAIL);
    return interruptible(options.signal, (signal) => this.#tail(timelines, { ...options, signal }));
  }

  async *#tail(timelines: readonly Timeline[], options: CursorTailOptions): AsyncGenerator<Cursor, void> {
    const { caller, store } = this.#target;
    const { heartbeatIntervalMs, silenceMs } = timing(options);
    const reader = encodeText(options.reader ?? "", "reader");
    const request = { store, timelines: encodeTimelines(timelines), reader, heartbeatIntervalMs };
    for await (const { event } of caller.follow(method.tailCursors, () => request, silenceMs, options)) {
      if (event.case === "heartbeat") options.onHeartbeat?.();
      if (event.case !== "moved") continue;
      const { timeline, cursors, reset, error } = event.value;
      if (error) throw ofItem(error, "read");
      if (reset) options.onReset?.(decodeTimeline(timeline));
      yield* cursors.map((cursor) => decodeCursor(timeline, cursor));
    }
  }
}

function encodeCursor(timeline: Timeline, reader: string, id: Int64) {
  return {
    timeline: encodeTimeline(timeline, "cursors[0].timeline"),
    reader: encodeText(reader, "cursors[0].reader"),
    sequenceId: encodeInt64(id, "cursors[0].sequence_id"),
  };
}

function onlyCursor({ results }: wire.CommitCursorsResponse): Cursor {
  const { result } = promised(results[0]);
  if (result.case === "error") throw ofItem(result.value, "repeatable");
  const cursor = promised(result.value);
  return decodeCursor(cursor.timeline, cursor);
}

function decodeCursor(timeline: TimelineId | undefined, { reader, sequenceId, updateTimeMs }: wire.Cursor): Cursor {
  const time = updateTimeMs === 0n ? undefined : decodeTime(updateTimeMs);
  return { timeline: decodeTimeline(timeline), reader, id: sequenceId, time };
}
