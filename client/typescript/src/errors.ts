import type { ErrorReason } from "./gen/tideline/v1/error_pb.js";

/**
 * Why a call failed: a reason of the API, or one of the client's. UNAVAILABLE means that no node answered, and OTHER
 * stands for a reason that this version does not know, or for a proxy's refusal.
 */
export type Reason = Exclude<keyof typeof ErrorReason, "UNSPECIFIED"> | "UNAVAILABLE" | "CLIENT_CLOSED" | "OTHER";

type Facts = Partial<
  Pick<TidelineError, "field" | "value" | "limit" | "traceId" | "retryAfterMs" | "retryable" | "outcomeUnknown">
>;

/** Every failure of a call, also of one that the client refuses before sending it. Branch on `reason`. */
export class TidelineError extends Error {
  override name = "TidelineError";
  /** The path of the offending field in the request, or empty. */
  readonly field: string = "";
  /** The offending value, or empty. */
  readonly value: string = "";
  /** What the value must respect, or empty. */
  readonly limit: string = "";
  /** The trace under which a node has refused the call, or empty. */
  readonly traceId: string = "";
  /** How long the node has asked to wait, or 0. */
  readonly retryAfterMs: number = 0;
  /** Whether repeating the call with the same key or request id is safe and may succeed. */
  readonly retryable: boolean = false;
  /** Whether a write may have happened. */
  readonly outcomeUnknown: boolean = false;
  /** The message key or request id that was sent. Pass it again to repeat the write. */
  readonly key: string | undefined;

  constructor(
    readonly reason: Reason,
    message: string,
    { cause, ...facts }: Facts & ErrorOptions = {},
  ) {
    super(`${reason}: ${message}`, cause === undefined ? undefined : { cause });
    Object.assign(this, facts);
  }
}

/** Some items of a call have failed. Its reason and other facts are those of the first. */
export class BatchError<T = unknown> extends TidelineError {
  override name = "BatchError";

  /** @param outcomes the result or the error of each item, in the order of the request */
  constructor(
    first: TidelineError,
    readonly outcomes: readonly (T | TidelineError)[],
  ) {
    const failures = outcomes.filter((outcome) => outcome instanceof TidelineError);
    super(first.reason, `${failures.length} of ${outcomes.length} items failed, the first with ${first.message}`, {
      field: first.field,
      value: first.value,
      limit: first.limit,
      traceId: first.traceId,
      retryAfterMs: first.retryAfterMs,
      retryable: first.retryable,
      outcomeUnknown: failures.some((failure) => failure.outcomeUnknown),
      cause: first,
    });
  }
}

/** The error for an argument that the client cannot send as it is. */
export function invalid(reason: Reason, field: string, found: string, limit: string): TidelineError {
  const value = found.slice(0, 128);
  return new TidelineError(reason, `${field} is ${value}, but must be ${limit}`, { field, value, limit });
}

export function hasReason(error: unknown, reason: Reason): error is TidelineError {
  return error instanceof TidelineError && error.reason === reason;
}

/** Resolves to undefined where the call fails with this reason. */
export async function unless<T>(reason: Reason, call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (hasReason(error, reason)) return undefined;
    throw error;
  }
}

/** A part of a reply that the protocol promises. */
export function promised<T>(part: T | undefined): T {
  if (part === undefined) throw new TidelineError("INTERNAL", "the node's reply is incomplete");
  return part;
}
