// Identifiers of timelines, written as on the command line: 42,a\,b,0xff.
import { ApiError } from "./api.js";

/** @import { IdentifierValueJson, TimelineIdJson } from "#proto/identifier_pb.js" */
/** @import { IdentifierFieldJson } from "#proto/store_pb.js" */

/**
 * For people. It is users' text: show it by userText or plain.
 *
 * @param {TimelineIdJson | undefined} id also the leading fields of one
 */
export function identifierText(id) {
  return (id?.fields ?? [])
    .map(({ stringValue, int64Value, bytesValue = "" }) =>
      stringValue === undefined ? (int64Value ?? hexadecimal(bytesValue)) : stringValue.replace(/[\\,]/g, "\\$&"),
    )
    .join(",");
}

/**
 * For the parameter "id" of an address. parseIdentifier reads it back.
 *
 * @param {TimelineIdJson | undefined} id
 */
export function identifierParam(id) {
  return identifierText(id);
}

/**
 * @param {string} text
 * @param {readonly IdentifierFieldJson[]} schema
 * @returns {TimelineIdJson}
 * @throws {ApiError} which names what does not fit the schema
 */
export function parseIdentifier(text, schema) {
  const parts = splitIdentifier(text);
  if (parts.length < schema.length) throw wrongLength(text, parts.length, schema);
  return { fields: parseLeadingFields(text, schema) };
}

/**
 * @param {string} text
 * @param {readonly IdentifierFieldJson[]} schema
 * @returns {IdentifierValueJson[]}
 * @throws {ApiError} which names what does not fit the schema
 */
export function parseLeadingFields(text, schema) {
  const parts = splitIdentifier(text);
  if (parts.length > schema.length) throw wrongLength(text, parts.length, schema);
  return schema.slice(0, parts.length).map((field, i) => parseField(parts[i] ?? "", field));
}

/**
 * As group:int64,thread:int64.
 *
 * @param {readonly IdentifierFieldJson[]} schema
 */
export function schemaText(schema) {
  return schema.map(({ name = "", type = "" }) => `${name}:${type.split("_").at(-1)?.toLowerCase() ?? ""}`).join(",");
}

/**
 * @param {string} text
 * @returns {string | undefined} in the form of the API; undefined if the text is no 64-bit integer
 */
export function parseInt64(text) {
  if (!/^[+-]?\d{1,30}$/.test(text.trim())) return undefined;
  const value = BigInt(text);
  return BigInt.asIntN(64, value) === value ? String(value) : undefined;
}

/** @param {string} base64 */
export function hexadecimal(base64) {
  return `0x${Array.from(atob(base64), (c) => c.charCodeAt(0).toString(16).padStart(2, "0")).join("")}`;
}

/**
 * @param {string} text
 * @returns {string[]} its fields, without the escapes
 */
export function splitIdentifier(text) {
  const parts = [];
  let part = "";
  for (let i = 0; i < text.length; i++) {
    if (text[i] === ",") {
      parts.push(part);
      part = "";
    } else {
      part += text.charAt(text[i] === "\\" && i + 1 < text.length ? ++i : i);
    }
  }
  return [...parts, part];
}

/**
 * @param {string} text without escapes
 * @param {IdentifierFieldJson} field
 * @returns {IdentifierValueJson}
 * @throws {ApiError} which names field and value
 */
export function parseField(text, { name = "", type }) {
  if (!text) throw invalid(`The identifier's field '${name}' is empty.`);
  if (type === "IDENTIFIER_TYPE_INT64") {
    const int64Value = parseInt64(text);
    if (int64Value) return { int64Value };
    throw invalid(`The identifier's field '${name}' must be a 64-bit integer, but is '${text}'.`);
  }
  if (type === "IDENTIFIER_TYPE_BYTES") {
    const digits = /^(?:0x)?((?:[0-9a-fA-F]{2})+)$/.exec(text.trim())?.[1];
    if (digits) return { bytesValue: btoa(digits.replace(/../g, (pair) => String.fromCharCode(parseInt(pair, 16)))) };
    throw invalid(`The identifier's field '${name}' must be hexadecimal bytes, such as 0x0aff, but is '${text}'.`);
  }
  return { stringValue: text };
}

/**
 * @param {string} text
 * @param {number} length
 * @param {readonly IdentifierFieldJson[]} schema
 */
function wrongLength(text, length, schema) {
  return invalid(
    `The identifier '${text}' has ${String(length)} ${length === 1 ? "field" : "fields"}, but those of this store have ` +
      `${String(schema.length)} (${schemaText(schema)}). Commas separate fields; write a comma inside one as \\,`,
  );
}

/** @param {string} message */
function invalid(message) {
  return new ApiError("invalid_argument", message);
}
