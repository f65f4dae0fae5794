// An erasure names its timelines by a salted hash of their identifiers, encoded as the nodes store them.
import { encodeTimeline, type Timeline } from "../data/timelines.js";
import { promised } from "../errors.js";
import type { ErasedTimelines } from "../gen/tideline/v1/changes_pb.js";
import type { IdentifierValue } from "../gen/tideline/v1/identifier_pb.js";

const TAGS = { bytes: 0x01, text: 0x02, zero: 0x14 };

export async function erasedAmong<T extends Timeline>(erased: ErasedTimelines, timelines: readonly T[]): Promise<T[]> {
  const found: T[] = [];
  for (const timeline of timelines) {
    if (isInRange(erased, timeline) && (await matches(erased, timeline))) found.push(timeline);
  }
  return found;
}

export function isInRange({ start, end }: Pick<ErasedTimelines, "start" | "end">, timeline: Timeline): boolean {
  // With one character for each byte, strings compare as the keys do.
  const key = String.fromCharCode(...encodeTimeline(timeline).fields.flatMap(encodeField));
  return key >= String.fromCharCode(...start) && (end.length === 0 || key < String.fromCharCode(...end));
}

async function matches({ salt, hash }: ErasedTimelines, timeline: Timeline): Promise<boolean> {
  const salted = [...salt];
  for (const field of encodeTimeline(timeline).fields) {
    salted.push(...encodeField(field));
    const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", Uint8Array.from(salted)));
    if (hash.every((byte, index) => byte === digest[index])) return true;
  }
  return false;
}

function encodeField({ kind }: IdentifierValue): number[] {
  if (kind.case === "int64Value") return encodeNumber(kind.value);
  if (kind.case === "bytesValue") return encodeContent(TAGS.bytes, kind.value);
  return encodeContent(TAGS.text, new TextEncoder().encode(promised(kind.value)));
}

/** The tag tells sign and length. The magnitude follows big-endian, complemented if the number is negative. */
function encodeNumber(number: bigint): number[] {
  const bytes: number[] = [];
  for (let rest = number < 0n ? -number : number; rest > 0n; rest >>= 8n) bytes.unshift(Number(rest & 0xffn));
  return number < 0n
    ? [TAGS.zero - bytes.length, ...bytes.map((byte) => byte ^ 0xff)]
    : [TAGS.zero + bytes.length, ...bytes];
}

/** It ends with 0, so 0 and 1 are escaped. */
function encodeContent(tag: number, content: Uint8Array): number[] {
  return [tag, ...[...content].flatMap((byte) => (byte <= 1 ? [1, byte + 1] : [byte])), 0];
}
