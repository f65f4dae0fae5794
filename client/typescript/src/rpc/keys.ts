// Message keys and request ids, which make a write safe to repeat.
import { base64Encode } from "@bufbuild/protobuf/wire";
import { encodeText } from "../data/scalars.js";
import { invalid, TidelineError } from "../errors.js";

const KEY_BYTES = 16;

/** Drawing costs the same for one key as for many. They last a millisecond, so that clones of a VM share none. */
const drawn = { bytes: new Uint8Array(32 * KEY_BYTES), left: 0, atMs: 0 };

/** Pages without TLS have no randomUUID. */
function randomKey(): string {
  const nowMs = Date.now();
  if (drawn.left === 0 || drawn.atMs !== nowMs) {
    drawn.left = crypto.getRandomValues(drawn.bytes).length;
    drawn.atMs = nowMs;
  }
  drawn.left -= KEY_BYTES;
  return base64Encode(drawn.bytes.subarray(drawn.left, drawn.left + KEY_BYTES), "url");
}

/** The caller's key, or 128 random bits. */
export function chooseKey(given: string | undefined, field: string): string {
  if (given === undefined) return randomKey();
  // For a node an empty key is none, so a retry would write twice.
  if (given === "") throw invalid("REQUIRED", field, "empty", "1 to 128 bytes, or undefined");
  return encodeText(given, field);
}

/** Gives a write its key, and tells that key in the write's error. */
export async function withKey<T>(
  given: string | undefined,
  field: "message_key" | "request_id",
  write: (key: string) => Promise<T>,
): Promise<T> {
  const key = chooseKey(given, field);
  try {
    return await write(key);
  } catch (error) {
    throw error instanceof TidelineError ? Object.assign(error, { key }) : error;
  }
}

/** Call it before the first attempt, and its result for each. A node then refuses retries from outside its window. */
export function attemptTimes(): () => { firstAttemptTimeMs: bigint; sendTimeMs: bigint } {
  const firstAttemptTimeMs = BigInt(Date.now());
  const start = performance.now();
  return () => ({ firstAttemptTimeMs, sendTimeMs: firstAttemptTimeMs + BigInt(Math.round(performance.now() - start)) });
}
