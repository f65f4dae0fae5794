// JSON for all that a read can return. Each array begins with a tag, so no message can be mistaken for a typed value.
// Devices store these tags: never rename one.
import { base64Decode, base64Encode } from "@bufbuild/protobuf/wire";
import { isPlainObject } from "../data/scalars.js";
import { GeoPoint } from "../data/values.js";

export function tag(value: unknown): unknown {
  if (value === undefined) return ["none"];
  if (typeof value === "bigint") return ["int", String(value)];
  if (value instanceof Date) return ["time", value.getTime()];
  if (value instanceof Uint8Array) return ["bytes", base64Encode(value)];
  if (value instanceof GeoPoint) return ["geo", value.latitude, value.longitude];
  if (Array.isArray(value)) return ["list", ...value.map(tag)];
  return mapMembers(value, tag);
}

export function untag(value: unknown): unknown {
  if (!Array.isArray(value)) return mapMembers(value, untag);
  const [name, ...parts] = value as unknown[];
  switch (name) {
    case "none":
      return undefined;
    case "int":
      return BigInt(String(parts[0]));
    case "time":
      return new Date(Number(parts[0]));
    case "bytes":
      return base64Decode(String(parts[0]));
    case "geo":
      return new GeoPoint(Number(parts[0]), Number(parts[1]));
    case "list":
      return parts.map(untag);
    default:
      throw new SyntaxError(`${String(name)} is no tag`);
  }
}

function mapMembers(value: unknown, convert: (member: unknown) => unknown): unknown {
  if (!isPlainObject(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, convert(member)]));
}
