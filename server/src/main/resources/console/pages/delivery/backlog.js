// What waits for delivery in each store that the cluster delivers from.
import { html } from "lit";
import { ApiError, call } from "../../core/api.js";
import { count, duration } from "../../core/format.js";
import { link } from "../../core/router.js";
import { userText } from "../../core/text.js";
import { badge, table } from "../../core/widgets.js";

/** @import { PartitionBacklogJson } from "#proto/members_pb.js" */
/** @import { StoreJson } from "#proto/store_pb.js" */
/** @typedef {{store: StoreJson, partitions: PartitionBacklogJson[]}} Backlog */

/**
 * A store that cannot be asked gets a problem, so that the others are still shown.
 *
 * @param {StoreJson} store
 * @param {AbortSignal} signal
 * @returns {Promise<Backlog>}
 */
export async function loadBacklog(store, signal) {
  try {
    const { partitions = [] } = await call(
      "DeliveryService",
      "DescribeBacklog",
      { store: store.name ?? "" },
      { signal },
    );
    return { store, partitions };
  } catch (error) {
    if (error instanceof ApiError) return { store, partitions: [{ problem: error.message }] };
    throw error;
  }
}

/** @param {Backlog[]} backlogs */
export function backlogTable(backlogs) {
  return table({
    label: "Backlog of each store",
    rows: backlogs,
    key: ({ store }) => store.storeId,
    empty: "No store has delivery.",
    columns: [
      { title: "Store", cell: ({ store }) => storeLink(store.name) },
      { title: "Inboxes", cell: ({ store }) => storeLink(store.options?.delivery?.inboxStore) },
      { title: "Memberships", cell: ({ store }) => storeLink(store.options?.delivery?.membershipStore) },
      {
        title: "Waiting entries",
        kind: "number",
        cell: ({ partitions }) => count(partitions.reduce((sum, one) => sum + Number(one.entries ?? 0), 0)),
      },
      {
        title: "Lag",
        kind: "number",
        cell: ({ partitions }) => duration(Math.max(0, ...partitions.map((one) => Number(one.lagMs ?? 0)))),
      },
      { title: "State", cell: state },
    ],
  });
}

function storeLink(name = "") {
  return html`<a href=${link("stores", { store: name })}>${userText(name)}</a>`;
}

/** @param {Backlog} backlog */
function state({ partitions }) {
  const problem = partitions.find((one) => one.problem)?.problem;
  if (problem) return html`${badge("bad", "held up")} ${userText(problem)}`;
  if (partitions.some((one) => one.repairing)) return badge("warn", "being repaired");
  return partitions.some((one) => one.conversations) ? badge("plain", "delivering") : badge("good", "all delivered");
}
