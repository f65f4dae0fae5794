import { html } from "lit";
import { bytes, count, counted, duration, time } from "../../core/format.js";
import { schemaText } from "../../core/identifier.js";
import { link } from "../../core/router.js";
import { userText } from "../../core/text.js";
import { badge, facts, table } from "../../core/widgets.js";
import { LOAD_EXPLAINED, silence, UNKNOWN } from "./parts.js";

/** @import { IndexSchemaJson } from "#proto/index_pb.js" */
/** @import { GetUsageResponseJson, StoreUsageJson } from "#proto/ranges_pb.js" */
/** @import { DescribeStoreResponseJson, StoreJson, StoreOptionsJson } from "#proto/store_pb.js" */

/**
 * @param {StoreJson[]} stores
 * @param {GetUsageResponseJson | undefined} usage
 */
export function storeTable(stores, usage) {
  const byName = new Map(usage?.stores?.map((one) => [one.store, one]));
  const list = table({
    label: "All stores",
    rows: stores.map((store) => ({ ...store, used: byName.get(store.name) })),
    key: (store) => store.storeId,
    empty: html`There is no store that you may see. Create one with <code>tideline store create</code>.`,
    columns: [
      {
        title: "Store",
        cell: ({ name, options }) =>
          html`<a href=${link("stores", { store: name })}>${userText(name)}</a>
            ${options?.loading ? badge("warn", "being loaded") : undefined}`,
      },
      { title: "Identifier", cell: (store) => userText(schemaText(store.identifierSchema ?? []), 48) },
      { title: "Sequence ids", cell: (store) => sequenceMode(store.options) },
      { title: "Keeps entries", cell: (store) => retention(store.options) },
      { title: "Replicas", kind: "number", cell: (store) => count(store.options?.replicas) },
      { title: "Partitions", kind: "number", cell: ({ used }) => (used ? count(used.partitionCount) : UNKNOWN) },
      { title: "Size", kind: "number", cell: ({ used }) => sum(used, bytes(used?.sums?.bytes)) },
      { title: "Load", kind: "number", cell: ({ used }) => sum(used, count(used?.sums?.load)) },
    ],
  });
  return html`${silence(usage?.silentNodeIds, "Size and load lack the partitions that are led there.")} ${list}
  ${usage && stores.length ? html`<p class="muted">${LOAD_EXPLAINED}</p>` : undefined}`;
}

/**
 * @param {DescribeStoreResponseJson} described
 * @param {GetUsageResponseJson | undefined} usage
 */
export function storeFacts({ store = {}, partitionCount }, usage) {
  const options = store.options ?? {};
  const used = usage?.stores?.[0];
  return facts([
    ["Identifier", userText(schemaText(store.identifierSchema ?? []))],
    ["Sequence ids", sequenceMode(options)],
    ["Keeps entries", retention(options)],
    ["Keeps idempotency keys", duration(options.dedupWindowMs)],
    ["Replicas", count(options.replicas)],
    ["Disks", disks(options)],
    ["Message index", indexed(options.messageIndex)],
    ["Meta index", indexed(options.metaIndex)],
    ["Keeps changes", options.changes ? duration(options.changes.retentionMs) : "no"],
    ["Consumers", options.ownedConsumers ? "need an owner" : "open to all readers"],
    ["Delivers to", options.delivery ? userText(options.delivery.inboxStore) : "no store"],
    [
      "Rules",
      [options.rules?.memberFilter && "on members", options.rules?.metaFilter && "on meta"]
        .filter(Boolean)
        .join(", ") || "none",
    ],
    ["Audits", options.auditAll ? "all callers" : "people"],
    ["Partitions", count(used?.partitionCount ?? partitionCount)],
    ["Size", sum(used, bytes(used?.sums?.bytes))],
    ...hotAndCold(options, used),
    ["Load", sum(used, count(used?.sums?.load))],
    ["Created", time(store.createTimeMs)],
    ["Writes", options.loading ? badge("warn", "refused while it is loaded") : "accepted"],
  ]);
}

/** @param {StoreOptionsJson} options */
function disks({ coldAfterMs, storageType }) {
  if (coldAfterMs) return `SSD, and HDD after ${duration(coldAfterMs)}`;
  return storageType?.replace("STORAGE_TYPE_", "") ?? "any";
}

/**
 * @param {StoreOptionsJson} options
 * @param {StoreUsageJson | undefined} used
 * @returns {[string, unknown][]}
 */
function hotAndCold({ coldAfterMs }, used) {
  const files = used?.sums?.files;
  if (!coldAfterMs && !files?.coldTableBytes && !files?.coldIndexBytes) return [];
  return [
    ["Hot tables", sum(used, bytes(files?.hotTableBytes))],
    ["Cold tables", sum(used, bytes(files?.coldTableBytes))],
    ["Hot indexes", sum(used, bytes(files?.hotIndexBytes))],
    ["Cold indexes", sum(used, bytes(files?.coldIndexBytes))],
  ];
}

/**
 * @param {StoreUsageJson | undefined} used
 * @param {string} figure
 */
function sum(used, figure) {
  const led = used?.sums?.leaderCount ?? 0;
  if (!led) return UNKNOWN;
  return led < (used?.partitionCount ?? 0) ? `at least ${figure}` : figure;
}

/** @param {StoreOptionsJson} [options] */
function sequenceMode({ sequenceMode = "SEQUENCE_MODE_DENSE" } = {}) {
  return sequenceMode.replace("SEQUENCE_MODE_", "").toLowerCase();
}

/** @param {StoreOptionsJson} [options] */
function retention({ ttlMs, retentionMaxEntries, retentionMaxBytes } = {}) {
  const limits = [
    ttlMs && duration(ttlMs),
    retentionMaxEntries && `the newest ${counted(retentionMaxEntries, "entry", "entries")}`,
    retentionMaxBytes && `the newest ${bytes(retentionMaxBytes)}`,
  ];
  return limits.filter(Boolean).join(", ") || "for ever";
}

/** @param {IndexSchemaJson | undefined} index */
function indexed(index) {
  return index?.fields ? userText(index.fields.map(({ name }) => name).join(", ")) : "none";
}
