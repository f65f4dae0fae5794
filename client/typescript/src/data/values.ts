// Plain objects as messages. The README has the table of types.
import type { MessageInitShape } from "@bufbuild/protobuf";
import { invalid } from "../errors.js";
import type * as wire from "../gen/tideline/v1/types_pb.js";
import { decodeJson, encodeJson } from "./json.js";
import {
  decodeInteger,
  describe,
  encodeDouble,
  encodeInt64,
  encodeText,
  encodeTexts,
  encodeTime,
  isPlainObject,
} from "./scalars.js";

/** The fields of a message or of meta. Fields that are undefined are left out. */
export type Fields = Record<string, unknown>;

/** What a read returns for a message of the type M. Any field may be absent, and dates and bigints change their type. */
export type Stored<M> = { [K in keyof M]?: StoredField<M[K]> };

type StoredField<V> = V extends Date ? number : V extends Uint8Array ? Uint8Array : StoredJson<V>;

type StoredJson<V> = V extends Date
  ? string
  : V extends bigint
    ? number | bigint
    : V extends Typed
      ? unknown
      : V extends readonly [unknown, ...unknown[]]
        ? { [K in keyof V]: StoredJson<V[K]> }
        : V extends readonly (infer E)[]
          ? StoredJson<E>[]
          : V extends object
            ? { [K in keyof V]: StoredJson<V[K]> }
            : V;

/** A point on the earth, in degrees. */
export class GeoPoint {
  constructor(
    readonly latitude: number,
    readonly longitude: number,
  ) {}
}

/** A value whose type the caller has chosen with `double` or `json`. */
export class Typed {
  constructor(
    readonly type: "double" | "json",
    readonly value: unknown,
  ) {}

  toJSON(): unknown {
    return this.value;
  }
}

/** Stores a number as a double, even if it is whole. */
export function double(value: number): Typed {
  return new Typed("double", value);
}

/** Stores any value as JSON, even a string or an array of strings. */
export function json(value: unknown): Typed {
  return new Typed("json", value);
}

export type WireValue = MessageInitShape<typeof wire.ValueSchema>;

export function encodeValue(value: unknown, field: string): WireValue {
  return { kind: kindOf(value, field) };
}

function kindOf(value: unknown, field: string): wire.Value["kind"] | NonNullable<WireValue["kind"]> {
  if (typeof value === "string") return { case: "stringValue", value: encodeText(value, field) };
  if (typeof value === "boolean") return { case: "boolValue", value };
  if (typeof value === "bigint") return { case: "int64Value", value: encodeInt64(value, field) };
  if (typeof value === "number") {
    if (Number.isSafeInteger(value)) return { case: "int64Value", value: BigInt(value) };
    return { case: "doubleValue", value: encodeDouble(value, field) };
  }
  if (value instanceof Uint8Array) return { case: "bytesValue", value };
  if (value instanceof Date) return { case: "int64Value", value: encodeTime(value, field) };
  if (value instanceof GeoPoint) {
    return { case: "geoPointValue", value: { latitude: value.latitude, longitude: value.longitude } };
  }
  if (value instanceof Typed && value.type === "double") {
    return { case: "doubleValue", value: encodeDouble(value.value as number, field) };
  }
  if (Array.isArray(value) && value.every((element) => typeof element === "string")) {
    return { case: "stringListValue", value: { values: encodeTexts(value, field) } };
  }
  return { case: "jsonValue", value: encodeJson(value, field) };
}

export function decodeValue({ kind, isJson }: wire.Value): unknown {
  switch (kind.case) {
    case "stringValue":
      return isJson ? decodeJson(kind.value) : kind.value;
    case "jsonValue":
      return decodeJson(kind.value);
    case "int64Value":
      return decodeInteger(kind.value);
    case "bytesValue":
      // A copy: a view would keep the whole reply in memory.
      return new Uint8Array(kind.value);
    case "stringListValue":
      return kind.value.values;
    case "geoPointValue":
      return new GeoPoint(kind.value.latitude, kind.value.longitude);
    default:
      return kind.value;
  }
}

/** Encodes each defined member of an object, as an entry of a protobuf map. */
export function encodeMap<T>(object: object, field: string, encode: (value: unknown, field: string) => T) {
  if (!isPlainObject(object)) throw invalid("MALFORMED_REQUEST", field, describe(object), "a plain object");
  return Object.entries(object)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => ({ key: encodeText(key, field), value: encode(value, `${field}[${JSON.stringify(key)}]`) }));
}

export function encodeMessage(message: object, field: string) {
  return { fields: encodeMap(message, `${field}.fields`, encodeValue) };
}

export function decodeMessage(message: wire.Message | undefined): Fields {
  return Object.fromEntries(message?.fields.map(({ key, value }) => [key, value && decodeValue(value)]) ?? []);
}

export interface Projection {
  /** Returns only these fields. An empty array returns none. */
  fields?: readonly string[];
}

export function encodeProjection(fields: Projection["fields"]) {
  return fields && { fieldNames: encodeTexts(fields, "projection.field_names"), idsOnly: fields.length === 0 };
}
