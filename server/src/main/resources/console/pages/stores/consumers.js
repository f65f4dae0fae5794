// The consumers of a store's change stream.
import { html } from "lit";
import { count, duration } from "../../core/format.js";
import { link } from "../../core/router.js";
import { userText } from "../../core/text.js";
import { badge, table } from "../../core/widgets.js";

/** @import { ConsumerStatusJson } from "#proto/changes_pb.js" */

/**
 * @param {string} store
 * @param {ConsumerStatusJson[]} consumers
 */
export function consumerTable(store, consumers) {
  return table({
    label: "Consumers of the change stream",
    rows: consumers,
    key: ({ name }) => name,
    empty: html`There is no consumer. Start one with <code>tideline changes STORE --consumer NAME</code>.`,
    columns: [
      { title: "Consumer", cell: ({ name }) => userText(name) },
      { title: "Workers", kind: "number", cell: ({ workers = 0 }) => count(workers) },
      {
        title: "Lag",
        kind: "number",
        cell: ({ expired, lagMs = "0" }) => (expired ? badge("bad", "expired") : duration(lagMs)),
      },
      {
        title: "Slowest partition",
        kind: "number",
        cell: ({ slowestPartitionId: partition }) =>
          partition && html`<a href=${link("stores", { store, partition })}>${partition}</a>`,
      },
    ],
  });
}
