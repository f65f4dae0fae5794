import { encodeOptionalInt64, encodeText } from "../data/scalars.js";
import { hasReason, invalid, ofOlderNode, promised, unless } from "../errors.js";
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

/** The common options. The command line sets the others, and changes them. */
export interface StoreOptions extends CallOptions {
  /** The one to four fields that name a timeline, in their order. */
  id: Record<string, keyof typeof ID_TYPES>;
  mode?: keyof typeof MODES;
  ttlMs?: number;
  /** Moves older entries to HDD. Each replica needs a node with both SSD and HDD. */
  coldAfterMs?: number;
  index?: IndexSchema;
  metaIndex?: IndexSchema;
  /** Switches the change stream on. Its readers may fall so far behind. */
  changeRetentionMs?: number;
  /** An account that may only read creates no consumer, and works only for those that it owns. */
  ownedConsumers?: boolean;
  /** Makes the timelines conversations, which the cluster delivers. `Messenger.createStores` sets it. */
  delivery?: DeliveryOptions;
  /** Accepts a store of this name if it has this `id` and the other options that are given; else STORE_ALREADY_EXISTS. */
  ifAbsent?: boolean;
}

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

async function isDropped({ caller, store }: Target, options: CallOptions): Promise<boolean> {
  const { stores } = await caller.call("read", method.listStores, { includeDropped: true }, options);
  return stores.some(({ name, dropTimeMs }) => name === store && dropTimeMs > 0n);
}

function create({ caller, store: name }: Target, options: StoreOptions): Promise<wire.Store> {
  return withKey(undefined, "request_id", async (requestId) => {
    const { sequenceMode = SequenceMode.DENSE, ...others } = encodeOptions(options);
    const identifierSchema = encodeIdentifier(options.id);
    const request = { name, requestId, identifierSchema, options: { sequenceMode, ...others } };
    const store = promised((await caller.call("repeatable", method.createStore, request, options)).store);
    for (const option of ["changes", "delivery", "coldAfterMs", "ownedConsumers"] as const) {
      if (others[option] && !store.options?.[option]) {
        throw ofOlderNode(`store ${name} was created without the option ${option}, which`);
      }
    }
    return store;
  });
}

export function encodeOptions(options: Omit<StoreOptions, "id">) {
  const retentionMs = encodeOptionalInt64(options.changeRetentionMs, "changeRetentionMs");
  return {
    sequenceMode: options.mode === undefined ? undefined : choose(MODES, options.mode, "mode"),
    ttlMs: encodeOptionalInt64(options.ttlMs, "ttlMs"),
    coldAfterMs: encodeOptionalInt64(options.coldAfterMs, "coldAfterMs"),
    messageIndex: options.index && encodeIndex(options.index, "index"),
    metaIndex: options.metaIndex && encodeIndex(options.metaIndex, "metaIndex"),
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

export function dropStore({ caller, store: name }: Target, options: CallOptions): Promise<void> {
  return withKey(undefined, "request_id", async (requestId) => {
    await caller.call("repeatable", method.dropStore, { name, requestId }, options);
  });
}

function encodeIdentifier(schema: StoreOptions["id"]) {
  return Object.entries(schema).map(([name, type]) => ({ name, type: choose(ID_TYPES, type, `id.${name}`) }));
}

function encodeIndex(schema: IndexSchema, option: string) {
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
