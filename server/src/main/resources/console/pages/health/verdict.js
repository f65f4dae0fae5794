// The state of the cluster, and its problems with what to do.
import { html, svg } from "lit";
import { counted } from "../../core/format.js";
import { link } from "../../core/router.js";
import { prose, userText } from "../../core/text.js";

/** @import { GetHealthResponseJson, HealthProblemJson } from "#proto/health_pb.js" */

const HEALTHY = {
  tone: "good",
  title: "Healthy",
  meaning: "Every partition has a leader, and its replicas keep up.",
  mark: "M7 12.5l3.5 3.5L17 9",
};
const DEGRADED = {
  tone: "warn",
  title: "Degraded",
  meaning: "Every partition has a leader, but something needs your attention.",
  mark: "M12 7v6m0 4v.01",
};
const UNAVAILABLE = {
  tone: "bad",
  title: "Unavailable",
  meaning: "Some partition has no leader, and takes no writes.",
  mark: "M8.5 8.5l7 7m0-7l-7 7",
};

/** @param {GetHealthResponseJson} health */
export function verdict({ state, nodes = [], problems = [], partitionCount = 1 }) {
  const { tone, title, meaning, mark } =
    state === "HEALTH_STATE_HEALTHY" ? HEALTHY : state === "HEALTH_STATE_DEGRADED" ? DEGRADED : UNAVAILABLE;
  return html`<section class="verdict ${tone}">
    <div class="verdict-head">
      <svg viewBox="0 0 24 24" aria-hidden="true">${svg`<circle cx="12" cy="12" r="12" /><path d=${mark} />`}</svg>
      <div role="status">
        <h2>${title}</h2>
        <p>${meaning}</p>
      </div>
      <p class="verdict-counts">
        <span>${nodes.filter((node) => node.alive).length} of ${counted(nodes.length, "node")} up</span>
        <span>${counted(partitionCount - 1, "partition")}</span>
      </p>
    </div>
    ${
      problems.length
        ? html`<ul class="problems">
            ${problems.map(problem)}
          </ul>`
        : undefined
    }
  </section>`;
}

/** @param {HealthProblemJson} found */
function problem(found) {
  return html`<li>
    <div>
      <h3>${sentence(found.what)}</h3>
      <p><span class="muted">What to do:</span> ${sentence(found.advice)}</p>
    </div>
    ${place(found)}
  </li>`;
}

/** The node words them for a terminal. */
function sentence(text = "") {
  const quoted = text.replace(/`(tideline [^`']+)`/g, "'$1'");
  return prose(quoted.charAt(0).toUpperCase() + quoted.slice(1) + (quoted.endsWith(".") ? "" : "."));
}

/** @param {HealthProblemJson} found */
function place({ topic, nodeId, store, partitionId }) {
  if (topic === "TOPIC_BACKUP") return html`<a href=${link("backups")}>Backups</a>`;
  if (store) return html`<a href=${link("stores", { store, partition: partitionId })}>Partition ${partitionId}</a>`;
  if (!nodeId || topic === "TOPIC_CERTIFICATE") return undefined;
  return html`<a href=${link("stores", { node: nodeId })}>Replicas on ${userText(nodeId)}</a>`;
}
