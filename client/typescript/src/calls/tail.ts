import { type Coverage, decodeCoverage, decodeEntry, type Entry, type Gap, reportGap } from "../data/entries.js";
import { decodeTimeline, keyOf, type Timeline } from "../data/timelines.js";
import { encodeProjection, type Projection } from "../data/values.js";
import { promised, TidelineError } from "../errors.js";
import { TimelineService } from "../gen/tideline/v1/timeline_pb.js";
import { CoverageStatus } from "../gen/tideline/v1/types_pb.js";
import type { CallOptions } from "../rpc/caller.js";
import { ofItem } from "../rpc/failures.js";
import { encodePositions, type Position } from "./reads.js";
import type { Target } from "./target.js";

export interface StreamOptions extends Pick<CallOptions, "traceparent"> {
  /** Ends the iteration with the signal's reason. */
  signal?: AbortSignal;
  /** 1 to 60 seconds, by default 15. After three missed heartbeats, the client resumes on another node. */
  heartbeatMs?: number;
}

export interface TailOptions extends StreamOptions, Projection {
  /**
   * Hears that nothing else is new, so its first call marks the end of the backlog. It gets a coverage for each
   * position, or undefined for a timeline that cannot be read at the moment.
   */
  onHeartbeat?: (coverages: (Coverage | undefined)[]) => void;
  /** Hears of entries that are gone, before those that follow them. Without it, missing one ends the tail with NOT_RETAINED. */
  onGap?: (gap: Gap) => void;
  /**
   * Hears that entries before the position are gone: drop those below `firstRetainedId`. If the coverage is `rewound`, the
   * timeline has lost its newest ids, so drop all. Without it, such a loss in a restore ends the tail with POSITION_RESET.
   */
  onShrink?: (timeline: Timeline, coverage: Coverage) => void;
  /** Hears that a timeline is damaged, while the others go on. Without it, damage ends the tail with that error. */
  onDamage?: (timeline: Timeline, error: TidelineError) => void;
}

export function timing({ heartbeatMs = 15_000 }: StreamOptions) {
  // Long enough for the node's refusal of an interval that is too short.
  return { heartbeatIntervalMs: heartbeatMs, silenceMs: 3 * Math.min(Math.max(heartbeatMs, 1000), 60_000) };
}

export async function* tail<M>(
  { caller, store }: Target,
  given: readonly Position[],
  options: TailOptions,
): AsyncGenerator<Entry<M>, void> {
  const { heartbeatIntervalMs, silenceMs } = timing(options);
  const positions = encodePositions(given);
  const byKey = new Map(positions.map((position) => [keyOf(position.timeline), position]));
  const projection = encodeProjection(options.fields);
  // The positions mean nothing in a later store of the same name.
  let storeId = 0n;
  const request = () => ({ store, storeId, positions: [...byKey.values()], projection, heartbeatIntervalMs });

  for await (const reply of caller.follow(TimelineService.method.tail, request, silenceMs, options)) {
    const { event } = reply;
    storeId ||= reply.storeId;
    if (event.case === "heartbeat") {
      const { coverages } = event.value;
      options.onHeartbeat?.(
        coverages.map((one) => (one.status === CoverageStatus.ERROR ? undefined : decodeCoverage(one))),
      );
    } else if (event.case === "entries") {
      const result = event.value;
      const timeline = decodeTimeline(result.timeline);
      if (result.error) {
        const error = ofItem(result.error, "read");
        if (!options.onDamage) throw error;
        options.onDamage(timeline, error);
        continue;
      }
      const position = promised(byKey.get(keyOf(promised(result.timeline))));
      const after = position.afterSequenceId;
      const coverage = decodeCoverage(result.coverage);
      const { trimmed, rewound, firstRetainedId, nextId } = coverage;
      if (rewound || (!trimmed && result.entries.length === 0)) {
        if (options.onShrink) options.onShrink(timeline, coverage);
        else if (rewound && after !== undefined && nextId > after) throw undone(timeline, after);
      }
      if (trimmed) reportGap({ timeline, firstRetainedId }, after, options.onGap);
      for (const entry of result.entries) {
        options.signal?.throwIfAborted();
        yield decodeEntry<M>(timeline, entry);
      }
      // An erased timeline begins again above its old ids, which the tail has not missed.
      if (rewound && coverage.lastId === 0n) delete position.afterSequenceId;
      else if (rewound || after === undefined || after < nextId) position.afterSequenceId = nextId - 1n;
    }
  }
}

function undone(timeline: Timeline, after: bigint): TidelineError {
  const message = `a restore has undone entry ${after} of timeline ${String(timeline)}; read it anew, or pass onShrink`;
  return new TidelineError("POSITION_RESET", message, { field: "after", value: String(after) });
}
