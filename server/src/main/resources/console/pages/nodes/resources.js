// A node's processor time and memory of the last hour.
import { html } from "lit";
import { chart } from "../../core/chart.js";
import { bytes, count, counted, rounded } from "../../core/format.js";
import { evenSteps } from "../health/steps.js";

/** @import { GetTrafficResponseJson, NodeResourcesJson } from "#proto/traffic_pb.js" */

/** The axis has round numbers only in its own unit. */
const MIB = 1024 * 1024;

/** @param {GetTrafficResponseJson} traffic of one node */
export function resources(traffic) {
  const newest = traffic.steps?.at(-1)?.resources;
  if (!newest) return html`<p class="empty">The node has told no figures yet.</p>`;
  const { times, steps } = evenSteps(traffic);
  /** @param {(used: NodeResourcesJson) => number | null} value */
  const values = (value) => steps.map((step) => (step?.resources ? value(step.resources) : null));
  /** @param {"residentBytes" | "heapUsedBytes" | "heapLimitBytes"} field */
  const size = (field) => values((used) => (used[field] ? Number(used[field]) / MIB : null));
  const busy = values(({ cpuMs = 0, processors = 1 }) => (100 * Number(cpuMs)) / processors / (traffic.stepMs ?? 1));

  return html`<div class="charts">
    ${chart({
      title: `CPU, of ${counted(newest.processors, "processor")}`,
      times,
      format: (percent) => `${rounded(percent)}%`,
      series: [{ label: "Used", colour: "first", values: busy }],
    })}
    ${chart({
      title: `Memory in MiB, of ${bytes(newest.memoryBytes)}`,
      times,
      format: (mebibytes) => bytes(mebibytes * MIB),
      formatAxis: count,
      series: [
        { label: "Resident", colour: "first", values: size("residentBytes") },
        { label: "Heap", colour: "second", values: size("heapUsedBytes") },
        { label: "Heap limit", colour: "second", isMinor: true, values: size("heapLimitBytes") },
      ],
    })}
  </div>`;
}
