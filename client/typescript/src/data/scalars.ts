// Checks of what protobuf's encoder would silently change.
import { invalid } from "../errors.js";

/** A 64-bit integer as an argument. A number must be a safe integer. */
export type Int64 = bigint | number;

export function encodeInt64(value: Int64, field: string): bigint {
  if (typeof value !== "bigint" && !Number.isSafeInteger(value)) {
    throw invalid("OUT_OF_RANGE", field, describe(value), "a safe integer or a bigint");
  }
  const integer = BigInt(value);
  if (BigInt.asIntN(64, integer) === integer) return integer;
  throw invalid("OUT_OF_RANGE", field, String(integer), "-9223372036854775808..9223372036854775807");
}

export function encodeOptionalInt64(value: Int64 | undefined, field: string): bigint | undefined {
  return value === undefined ? undefined : encodeInt64(value, field);
}

/** A number where that loses nothing, else a bigint. */
export function decodeInteger(value: bigint): Int64 {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

export function encodeText(text: unknown, field: string): string {
  if (typeof text !== "string") throw invalid("MALFORMED_REQUEST", field, describe(text), "a string");
  if (text.isWellFormed()) return text;
  throw invalid("INVALID_UTF8", field, JSON.stringify(text), "text without lone surrogates");
}

export function encodeTexts(texts: readonly string[], field: string): string[] {
  if (!Array.isArray(texts)) throw invalid("MALFORMED_REQUEST", field, describe(texts), "an array of strings");
  return Array.from(texts, (text, index) => encodeText(text, `${field}[${index}]`));
}

export function encodeDouble(value: number, field: string): number {
  if (Number.isFinite(value)) return value;
  throw invalid("NOT_FINITE", field, describe(value), "a finite number");
}

export function encodeTime(time: Date, field: string): bigint {
  return BigInt(encodeDouble(time.getTime(), field));
}

export function decodeTime(millis: bigint): Date {
  return new Date(Number(millis));
}

export function isPlainObject(value: unknown): value is Record<string, unknown> {
  if (typeof value !== "object" || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  // Not by identity: test runners and frames have an Object.prototype of their own.
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** A wrong value, for an error message. */
export function describe(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "function") return "a function";
  if (typeof value !== "object" || value === null) return String(value);
  return `an instance of ${(value as { constructor?: { name?: string } }).constructor?.name ?? "Object"}`;
}
