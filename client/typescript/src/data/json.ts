// JSON whose integers keep all their digits. JSON.stringify refuses bigints, and turns NaN and a Map into other values.
import { base64Encode } from "@bufbuild/protobuf/wire";
import { invalid } from "../errors.js";
import { decodeInteger, describe, encodeDouble, encodeText, isPlainObject } from "./scalars.js";

/** The node's limit. It also ends a cycle. */
const DEPTH_MAX = 64;

export function encodeJson(given: unknown, field: string, depth = 0): string {
  // The JSON of an invalid date is null.
  if (given instanceof Date) encodeDouble(given.getTime(), field);
  const value = hasToJson(given) ? given.toJSON() : given;
  if (value === null || typeof value === "boolean" || typeof value === "bigint") return String(value);
  if (typeof value === "string") return JSON.stringify(encodeText(value, field));
  if (typeof value === "number") {
    // With all its digits, a large double would be read as a bigint.
    return Math.abs(encodeDouble(value, field)) > Number.MAX_SAFE_INTEGER ? value.toExponential() : String(value);
  }
  if (!Array.isArray(value) && !isPlainObject(value)) {
    throw invalid("MALFORMED_REQUEST", field, describe(value), "a value that JSON can hold");
  }
  if (depth === DEPTH_MAX) throw invalid("TOO_DEEP", field, `more than ${DEPTH_MAX} levels`, `${DEPTH_MAX} levels`);
  const inner = (member: unknown) => encodeJson(member, field, depth + 1);
  if (Array.isArray(value)) return `[${Array.from(value, (element) => inner(element ?? null)).join()}]`;
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return `{${members.map(([name, member]) => `${inner(name)}:${inner(member)}`).join()}}`;
}

/** A Buffer has the method too, but would not come back as bytes. */
function hasToJson(value: unknown): value is { toJSON(): unknown } {
  return !ArrayBuffer.isView(value) && typeof (value as { toJSON?: unknown } | null | undefined)?.toJSON === "function";
}

/** Lets `JSON.stringify` write results: a bigint becomes a string of its digits, and bytes become base64. */
export function jsonReplacer(_name: string, value: unknown): unknown {
  if (typeof value === "bigint") return String(value);
  return value instanceof Uint8Array ? base64Encode(value) : value;
}

/** A string, with the colon after it if it is a name; or a number. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"(\s*:)?|-?\d[\d.eE+-]*/g;

export function decodeJson(text: string): unknown {
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  // Long integers pass through the parser as strings. A first letter tells them from the real ones.
  const marked = text.replace(TOKEN, (token, colon?: string) => {
    if (token.startsWith('"')) return colon ? token : `"s${token.slice(1)}`;
    return /^-?\d{16,}$/.test(token) ? `"n${token}"` : token;
  });
  return JSON.parse(marked, (_, value: unknown) => {
    if (typeof value !== "string") return value;
    return value.startsWith("n") ? decodeInteger(BigInt(value.slice(1))) : value.slice(1);
  });
}
