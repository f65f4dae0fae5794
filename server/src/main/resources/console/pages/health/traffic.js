// Rates and latencies of the last hour.
import { html } from "lit";
import { call } from "../../core/api.js";
import { chart } from "../../core/chart.js";
import { Component } from "../../core/element.js";
import { duration, rounded, time } from "../../core/format.js";
import { Query } from "../../core/query.js";
import { userText } from "../../core/text.js";
import { card, notice } from "../../core/widgets.js";
import { errorsByReason } from "./errors.js";
import { evenSteps, missingUntil, quantile, total } from "./steps.js";

/** @import { GetTrafficResponseJson, TrafficStepJson } from "#proto/traffic_pb.js" */

class Traffic extends Component {
  #traffic = new Query(this, {
    load: (signal) => call("AdminService", "GetTraffic", {}, { signal }),
    everyMs: 10_000,
  });

  /** @override */
  render() {
    return card(
      "Traffic",
      this.#traffic.render(trafficFigures),
      html`<span class="muted">All nodes, for up to an hour</span>`,
    );
  }
}

/** @param {GetTrafficResponseJson} traffic */
export function trafficFigures(traffic) {
  return html`${silence(traffic)}${charts(traffic)}${errorsByReason(traffic)}${gaps(traffic)}`;
}

/** @param {GetTrafficResponseJson} traffic */
function charts(traffic) {
  if (!traffic.steps)
    return html`<p class="empty">The first figures appear within half a minute of a node's start.</p>`;
  const { stepMs = 1, bucketBoundsMs: bounds = [] } = traffic;
  const { times, steps } = evenSteps(traffic);
  /** @param {(step: TrafficStepJson) => number | string | undefined} counted */
  const rate = (counted) => steps.map((step) => (step ? (Number(counted(step) ?? 0) * 1_000) / stepMs : null));
  /**
   * @param {"reads" | "writes"} kind
   * @param {number} share
   */
  const latency = (kind, share) => steps.map((step) => quantile(step?.[kind], bounds, share));

  return html`<div class="charts">
    ${chart({
      title: "Calls per second",
      times,
      format: rounded,
      series: [
        { label: "Writes", colour: "first", values: rate((step) => total(step.writes)) },
        { label: "Reads", colour: "second", values: rate((step) => total(step.reads)) },
      ],
    })}
    ${chart({
      title: "Latency",
      times,
      format: (millis) => estimate(millis, bounds),
      formatAxis: duration,
      series: [
        { label: "Writes, p99", colour: "first", values: latency("writes", 0.99) },
        { label: "Writes, median", colour: "first", isMinor: true, values: latency("writes", 0.5) },
        { label: "Reads, p99", colour: "second", values: latency("reads", 0.99) },
        { label: "Reads, median", colour: "second", isMinor: true, values: latency("reads", 0.5) },
      ],
    })}
    ${chart({
      title: "Entries per second",
      times,
      format: rounded,
      series: [{ label: "Written", colour: "first", values: rate((step) => step.entriesWritten) }],
    })}
    ${chart({
      title: "Errors per second",
      times,
      format: rounded,
      series: [
        { label: "Failed or overloaded", colour: "bad", values: rate((step) => step.serverErrors) },
        { label: "Refused requests", colour: "warn", isMinor: true, values: rate((step) => step.clientErrors) },
      ],
    })}
  </div>`;
}

/**
 * Below the first bound and above the last, the buckets tell no more than that.
 *
 * @param {number} millis
 * @param {number[]} bounds
 */
function estimate(millis, bounds) {
  const [least = 0] = bounds;
  if (millis < least) return `<\u00a0${duration(least)}`;
  return millis === bounds.at(-1) ? `>\u00a0${duration(millis)}` : duration(Number(millis.toPrecision(2)));
}

/** @param {GetTrafficResponseJson} traffic */
function silence(traffic) {
  if (!traffic.silentNodeIds) return undefined;
  return notice(
    "warn",
    html`<p><strong>Incomplete:</strong> no figures came from ${userText(traffic.silentNodeIds.join(", "))}.</p>`,
  );
}

/** @param {GetTrafficResponseJson} traffic */
function gaps(traffic) {
  const lacking = [...missingUntil(traffic)].map(
    ([node, until]) => html`Before ${time(until).slice(-8)}, figures of ${userText(node)} are missing. `,
  );
  return lacking.length ? html`<p class="muted">${lacking}</p>` : undefined;
}

customElements.define("tl-traffic", Traffic);
