// The items of a session as bytes.
import { base64Decode, base64Encode } from "@bufbuild/protobuf/wire";

/** Images may be bytes, which JSON lacks. They become "\0b" and base64, and a string that begins with NUL gets "\0s". */
export function encode(item: object): Uint8Array<ArrayBuffer> {
  const text = JSON.stringify(item, function (this: Record<string, unknown>, name, value: unknown) {
    const original = this[name];
    if (original instanceof Uint8Array) return `\0b${base64Encode(original)}`;
    return typeof value === "string" && value.startsWith("\0") ? `\0s${value}` : value;
  });
  return new TextEncoder().encode(text);
}

export function decode(body: Uint8Array): unknown {
  return JSON.parse(new TextDecoder().decode(body), (_, value: unknown) => {
    if (typeof value !== "string" || !value.startsWith("\0")) return value;
    return value.startsWith("\0b") ? base64Decode(value.slice(2)) : value.slice(2);
  });
}

/** Equal for values that are stored alike, whatever the order of their keys. */
export async function digestOf(value: object): Promise<string> {
  return base64Encode(new Uint8Array(await crypto.subtle.digest("SHA-256", encode(sorted(value) as object))));
}

function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (typeof value !== "object" || value === null || value instanceof Uint8Array || "toJSON" in value) return value;
  const entries = Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1));
  return Object.fromEntries(entries.map(([name, member]) => [name, sorted(member)]));
}
