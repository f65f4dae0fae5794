import { encodeOptionalInt64 } from "../data/scalars.js";
import { invalid, unless } from "../errors.js";
import { IndexFieldType } from "../gen/tideline/v1/index_pb.js";
import { IdentifierType, SequenceMode, StoreService } from "../gen/tideline/v1/store_pb.js";
import type { CallOptions } from "../rpc/caller.js";
import { withKey } from "../rpc/keys.js";
import type { Target } from "./target.js";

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

/** The fields to index, by name or by a path into a JSON value. */
export type IndexSchema = Record<string, keyof typeof INDEX_TYPES>;

/** The common options. The command line sets the others, and changes them. */
export interface StoreOptions extends CallOptions {
  /** The one to four fields that name a timeline, in their order. */
  id: Record<string, keyof typeof ID_TYPES>;
  mode?: keyof typeof MODES;
  ttlMs?: number;
  index?: IndexSchema;
  metaIndex?: IndexSchema;
  /** Accepts a store of this name as it is, whatever its options. */
  ifAbsent?: boolean;
}

export function createStore({ caller, store: name }: Target, options: StoreOptions): Promise<void> {
  return withKey(undefined, "request_id", async (requestId) => {
    const request = {
      name,
      requestId,
      identifierSchema: encodeSchema(options.id, ID_TYPES, "id"),
      options: {
        sequenceMode: choose(MODES, options.mode ?? "dense", "mode"),
        ttlMs: encodeOptionalInt64(options.ttlMs, "ttlMs"),
        messageIndex: options.index && { fields: encodeSchema(options.index, INDEX_TYPES, "index") },
        metaIndex: options.metaIndex && { fields: encodeSchema(options.metaIndex, INDEX_TYPES, "metaIndex") },
      },
    };
    const creation = caller.call("repeatable", StoreService.method.createStore, request, options);
    await (options.ifAbsent ? unless("STORE_ALREADY_EXISTS", creation) : creation);
  });
}

export function dropStore({ caller, store: name }: Target, options: CallOptions): Promise<void> {
  return withKey(undefined, "request_id", async (requestId) => {
    await caller.call("repeatable", StoreService.method.dropStore, { name, requestId }, options);
  });
}

function encodeSchema<K extends string, T>(schema: Record<string, K>, types: Record<K, T>, field: string) {
  return Object.entries(schema).map(([name, type]) => ({ name, type: choose(types, type, `${field}.${name}`) }));
}

function choose<K extends string, T>(choices: Record<K, T>, name: K, field: string): T {
  if (Object.hasOwn(choices, name)) return choices[name];
  throw invalid("UNKNOWN_ENUM_VALUE", field, name, `one of ${Object.keys(choices).join(", ")}`);
}
