import { describe, encodeOptionalInt64, encodeText } from "../data/scalars.js";
import { hasReason, invalid, promised, unless } from "../errors.js";
import { IndexFieldType } from "../gen/tideline/v1/index_pb.js";
import { IdentifierType, SequenceMode, StoreService } from "../gen/tideline/v1/store_pb.js";
import type * as wire from "../gen/tideline/v1/store_pb.js";
import type { CallOptions } from "../rpc/caller.js";
import { withKey } from "../rpc/keys.js";
import { requireAsAsked } from "./store-match.js";
import type { Target } from "./target.js";

const { method } = StoreService;

const ID_TYPES = { string: IdentifierType.STRING, int64: IdentifierType.INT64, bytes: IdentifierType.BYTES };
const MODES = { dense: SequenceMode.DENSE, monotonic: SequenceMode.MONOTONIC, manual: SequenceMode.MANUAL };
const INDEX_TYPES = {
  keyword: IndexFieldType.KEYWORD,
  text: IndexFieldType.TEXT,
  long: IndexFieldType.LONG,
  double: IndexFieldType.DOUBLE,
  bool: IndexFieldType.BOOL,
  date: IndexFieldType.DATE,
  geoPoint: IndexFieldType.GEO_POINT,
};

export interface IndexField {
  type: keyof typeof INDEX_TYPES;
  /** For text, a code of ISO 639: with "en", "fail" finds "failed". Without it, words are found as they are written. */
  language?: string;
}

/** The fields to index, by name or by a path into a JSON value. */
export type IndexSchema = Record<string, keyof typeof INDEX_TYPES | IndexField>;

export interface DeliveryLimits {
  /** A conversation with more members becomes a large group, which devices read directly. By default 1,000. */
  fanOutMembersMax?: number;
  /** A conversation with so many undelivered entries slows its senders. By default 10,000. */
  backlogEntriesMax?: number;
}

export interface DeliveryOptions extends DeliveryLimits {
  inboxStore: string;
  membershipStore: string;
  /** The message field that names the sender, by default "sender". */
  senderField?: string;
}

/** The common options that a store can get at its creation, and later. The command line sets the others. */
interface StoreSettings extends Partial<Retention> {
  /** Copies of each partition: 1, 3 or 5. By default, or with 0, 1 below three nodes and then 3. */
  replicas?: number;
  /** Moves older entries to HDD; 0 for never. Each replica needs a node with both SSD and HDD. */
  coldAfterMs?: number;
  index?: IndexSchema;
  metaIndex?: IndexSchema;
  /** Switches the change stream on. Its readers may fall so far behind. */
  changeRetentionMs?: number;
  /** An account that may only read creates no consumer, and works only for those that it owns. */
  ownedConsumers?: boolean;
  /** Makes the timelines conversations, which the cluster delivers. `Messenger.createStores` sets it. */
  delivery?: DeliveryOptions;
}

export interface StoreOptions extends StoreSettings, CallOptions {
  /** The one to four fields that name a timeline, in their order. */
  id: Record<string, keyof typeof ID_TYPES>;
  mode?: keyof typeof MODES;
  /** Accepts a store of this name if it has this `id` and the other options that are given; else STORE_ALREADY_EXISTS. */
  ifAbsent?: boolean;
}

/** The options to change, each as a whole. What is left out stays. */
export interface StoreAlteration extends Omit<StoreSettings, "index" | "metaIndex"> {
  /** The whole new schema, which is built while the store serves; false drops the index. */
  index?: IndexSchema | false;
  /** As `index`, of the timelines' meta. */
  metaIndex?: IndexSchema | false;
  /** How far the readers of the change stream may fall behind. 0 switches it off, which invalidates all positions. */
  changeRetentionMs?: number;
}

/** The field of the proto's `StoreOptions` that each option changes. */
const UPDATE_FIELDS: Record<keyof StoreAlteration, string> = {
  ttlMs: "ttl_ms",
  entriesMax: "retention_max_entries",
  bytesMax: "retention_max_bytes",
  replicas: "replicas",
  coldAfterMs: "cold_after_ms",
  index: "message_index",
  metaIndex: "meta_index",
  changeRetentionMs: "changes",
  ownedConsumers: "owned_consumers",
  delivery: "delivery",
};

/** A rival's store cannot be described until its partitions serve. */
const CREATION_POLL_MS = 100;

export async function createStore(target: Target, options: StoreOptions): Promise<void> {
  const asked = { id: encodeIdentifier(options.id), ...encodeOptions(options) };
  if (options.ifAbsent) requireAsAsked(await createIfAbsent(target, options), asked);
  else await create(target, options);
}

/** The store of this name, whatever its options. A dropped one is refused. */
export async function createIfAbsent(target: Target, options: StoreOptions): Promise<wire.Store> {
  const deadline = performance.now() + target.caller.timeoutOf(options);
  for (;;) {
    try {
      return await create(target, options);
    } catch (error) {
      if (!hasReason(error, "STORE_ALREADY_EXISTS")) throw error;
      const found = await unless("STORE_NOT_FOUND", describeStore(target, options));
      if (found) return found;
      if (performance.now() >= deadline || (await isDropped(target, options))) throw error;
      await new Promise((resolve) => setTimeout(resolve, CREATION_POLL_MS));
    }
  }
}

export async function describeStore({ caller, store: name }: Target, options: CallOptions): Promise<wire.Store> {
  return promised((await caller.call("read", method.describeStore, { name, withoutPartitions: true }, options)).store);
}

async function isDropped(target: Target, options: CallOptions): Promise<boolean> {
  const found = await findLiveOrDropped(target, options);
  return found !== undefined && found.dropTimeMs > 0n;
}

async function findLiveOrDropped({ caller, store }: Target, options: CallOptions): Promise<wire.Store | undefined> {
  const { stores } = await caller.call("read", method.listStores, { includeDropped: true }, options);
  return stores.find(({ name }) => name === store);
}

function create({ caller, store: name }: Target, options: StoreOptions): Promise<wire.Store> {
  return withKey(undefined, "request_id", async (requestId) => {
    const { sequenceMode = SequenceMode.DENSE, ...others } = encodeOptions(options);
    const identifierSchema = encodeIdentifier(options.id);
    const request = { name, requestId, identifierSchema, options: { sequenceMode, ...others } };
    return promised((await caller.call("repeatable", method.createStore, request, options)).store);
  });
}

export function encodeOptions(options: StoreAlteration & Pick<StoreOptions, "mode">) {
  const retentionMs = encodeOptionalInt64(options.changeRetentionMs, "changeRetentionMs");
  return {
    sequenceMode: options.mode === undefined ? undefined : choose(MODES, options.mode, "mode"),
    ttlMs: encodeOptionalInt64(options.ttlMs, "ttlMs"),
    retentionMaxEntries: encodeOptionalInt64(options.entriesMax, "entriesMax"),
    retentionMaxBytes: encodeOptionalInt64(options.bytesMax, "bytesMax"),
    replicas: options.replicas,
    coldAfterMs: encodeOptionalInt64(options.coldAfterMs, "coldAfterMs"),
    messageIndex: encodeIndex(options.index, "index"),
    metaIndex: encodeIndex(options.metaIndex, "metaIndex"),
    changes: retentionMs === undefined ? undefined : { retentionMs },
    ownedConsumers: options.ownedConsumers,
    delivery: options.delivery,
  };
}

/** What makes a store remove entries by itself. Zero stands for no limit. */
export interface Retention {
  ttlMs: number;
  /** Of each timeline, as is `bytesMax`. */
  entriesMax: number;
  bytesMax: number;
}

export async function retention(target: Target, options: CallOptions): Promise<Retention> {
  const store = await describeStore(target, options);
  const { ttlMs, retentionMaxEntries, retentionMaxBytes } = promised(store.options);
  return { ttlMs: Number(ttlMs), entriesMax: Number(retentionMaxEntries), bytesMax: Number(retentionMaxBytes) };
}

export function alterStore(
  { caller, store: name }: Target,
  given: StoreAlteration,
  options: CallOptions,
): Promise<void> {
  const all = Object.keys(UPDATE_FIELDS) as (keyof StoreAlteration)[];
  const named = all.filter((option) => (given[option] ?? null) !== null);
  if (named.length === 0) throw invalid("REQUIRED", "alteration", "empty", `one or more of ${all.join(", ")}`);

  const updateFields = named.map((option) => UPDATE_FIELDS[option]);
  const { changes, ...others } = encodeOptions(given);
  // A node removes an option that is named but has no value.
  const values = { ...others, changes: changes?.retentionMs === 0n ? undefined : changes };
  return withKey(undefined, "request_id", async (requestId) => {
    await caller.call("repeatable", method.alterStore, { name, requestId, updateFields, options: values }, options);
  });
}

export function dropStore({ caller, store: name }: Target, options: CallOptions): Promise<void> {
  return withKey(undefined, "request_id", async (requestId) => {
    await caller.call("repeatable", method.dropStore, { name, requestId }, options);
  });
}

export async function purgeStore(target: Target, options: CallOptions): Promise<void> {
  const { caller, store: name } = target;
  const found = await findLiveOrDropped(target, options);
  // With the store's id, a retry cannot purge the next store of this name.
  await caller.call("repeatable", method.purgeStore, { name, storeId: found?.storeId }, options);
}

function encodeIdentifier(schema: StoreOptions["id"]) {
  return Object.entries(schema).map(([name, type]) => ({ name, type: choose(ID_TYPES, type, `id.${name}`) }));
}

function encodeIndex(schema: IndexSchema | false | null | undefined, option: string) {
  if (schema === false || schema === undefined || schema === null) return undefined;
  if (typeof schema !== "object") throw invalid("MALFORMED_REQUEST", option, describe(schema), "an object of fields");
  const fields = Object.entries(schema).map(([name, given]) => {
    const field = `${option}.${name}`;
    const spelledOut: IndexField = typeof given === "string" ? { type: given } : given;
    const { type, language = "" } = spelledOut;
    return { name, type: choose(INDEX_TYPES, type, field), language: encodeText(language, `${field}.language`) };
  });
  return { fields };
}

function choose<K extends string, T>(choices: Record<K, T>, name: K, field: string): T {
  if (Object.hasOwn(choices, name)) return choices[name];
  throw invalid("UNKNOWN_ENUM_VALUE", field, encodeText(name, field), `one of ${Object.keys(choices).join(", ")}`);
}
