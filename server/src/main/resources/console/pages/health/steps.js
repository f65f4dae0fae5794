// Turns the counts of GetTraffic into series.

/** @import { CallCountsJson, GetTrafficResponseJson } from "#proto/traffic_pb.js" */

/** A cluster that has just started gets a shorter axis than an hour, but no shorter than this. */
const STEPS_MIN = 6;

/**
 * Every step from the first to the newest, with its end as its time. Those that nobody has counted are undefined.
 *
 * @param {GetTrafficResponseJson} traffic
 */
export function evenSteps({ steps = [], stepMs = 1, nowMs }) {
  const byEnd = new Map(steps.map((step) => [Number(step.startMs) + stepMs, step]));
  // The step that has just ended may not be counted yet, but the one before it should be.
  const last = Math.max((Math.floor(Number(nowMs) / stepMs) - 1) * stepMs, ...byEnd.keys());
  const first = Math.min(last - STEPS_MIN * stepMs, ...byEnd.keys());
  const times = Array.from({ length: (last - first) / stepMs + 1 }, (_, i) => first + i * stepMs);
  return { times, steps: times.map((end) => byEnd.get(end)) };
}

/** @param {CallCountsJson} [counts] */
export function total({ buckets = [] } = {}) {
  return buckets.reduce((sum, calls) => sum + Number(calls), 0);
}

/**
 * Interpolates within a bucket, as Prometheus does. For the last bucket, it gives the last bound.
 *
 * @param {CallCountsJson | undefined} counts
 * @param {number[]} bounds
 * @param {number} share from 0 to 1
 * @returns {number | null} null without calls
 */
export function quantile(counts, bounds, share) {
  let rank = share * total(counts);
  for (const [i, calls] of (counts?.buckets ?? []).map(Number).entries()) {
    if (calls && rank <= calls) {
      const low = bounds[i - 1] ?? 0;
      return low + (((bounds[i] ?? low) - low) * rank) / calls;
    }
    rank -= calls;
  }
  return null;
}

/**
 * For each node that lacks steps, the end of the last such step.
 *
 * @param {GetTrafficResponseJson} traffic
 */
export function missingUntil({ steps = [], stepMs = 0 }) {
  /** @type {Map<string, number>} */
  const until = new Map();
  for (const step of steps) {
    for (const node of step.missingNodeIds ?? []) until.set(node, Number(step.startMs) + stepMs);
  }
  return until;
}
