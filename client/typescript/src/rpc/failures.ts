// Decides of a failed attempt whether it may have written, and whether another attempt is safe.
import { Code, type ConnectError } from "@connectrpc/connect";
import { type Reason, TidelineError } from "../errors.js";
import { type ErrorDetail, ErrorDetailSchema, ErrorReason } from "../gen/tideline/v1/error_pb.js";
import type { MultiplexError } from "../gen/tideline/v1/timeline_pb.js";
import type { ItemError } from "../gen/tideline/v1/types_pb.js";

/** A repeatable write has no second effect when it is sent twice; a single one might. */
export type CallKind = "read" | "repeatable" | "single";

/** Nothing was written, and any call may be sent again. */
const TEMPORARY: ReadonlySet<Reason> = new Set<Reason>([
  "NOT_LEADER",
  "STALE_EPOCH",
  "PARTITION_UNAVAILABLE",
  "SHUTTING_DOWN",
  "IN_FLIGHT_BYTES",
  "MEMTABLE_MEMORY",
  "COMPACTION_BACKLOG",
  "LOG_BACKLOG",
  "DISK_FULL",
  "TOO_MANY_TAILS",
  "WRONG_CLUSTER",
  "HOT_TIMELINE",
  "INDEX_LAG",
  "SEARCH_BUSY",
  "INDEX_REBUILDING",
  "RATE_LIMITED",
  "DELIVERY_BACKLOG",
]);

const UNCONFIRMED: readonly number[] = [Code.Unavailable, Code.DeadlineExceeded, Code.Unknown];
const FATAL: readonly number[] = [Code.Internal, Code.DataLoss];

/** Other failures without a detail are broken connections, to which Connect gives many codes. */
const WITHOUT_DETAIL: Partial<Record<Code, Reason>> = {
  [Code.DeadlineExceeded]: "DEADLINE_EXCEEDED",
  [Code.Unauthenticated]: "UNAUTHENTICATED",
  [Code.PermissionDenied]: "PERMISSION_DENIED",
  [Code.Unimplemented]: "NOT_IMPLEMENTED",
};

const REFUSALS = [Code.InvalidArgument, Code.NotFound, Code.AlreadyExists, Code.FailedPrecondition, Code.OutOfRange];

/** A bad request, a body that is too large, and headers that are. */
const HTTP_REFUSAL = /^HTTP (400|413|431)$/;

/** HTTP/2 tells that nobody has begun the request, as a proxy does at its limits. */
const NOT_TAKEN = /^(Stream|http\/2 stream) closed with error code (NGHTTP2_)?REFUSED_STREAM/;

/** The error of an attempt that may have reached the node. */
export function ofCall(error: ConnectError, kind: CallKind, address: string): TidelineError {
  const [detail] = error.findDetails(ErrorDetailSchema);
  if (detail) return ofDetail(detail, error.code, error.rawMessage, kind);
  if (isRefusal(error))
    return new TidelineError("OTHER", `${address} refuses the request: ${error.message}`, { cause: error });
  if (NOT_TAKEN.test(error.rawMessage))
    return new TidelineError("UNAVAILABLE", `${address}: ${error.rawMessage}`, { retryable: true, cause: error });
  const reason = WITHOUT_DETAIL[error.code] ?? "UNAVAILABLE";
  const code = reason === "UNAVAILABLE" ? Code.Unavailable : error.code;
  const hint = /^HTTP \d+$/.test(error.rawMessage) ? "; is this the right port of a node?" : "";
  return new TidelineError(reason, `${address}: ${error.rawMessage}${hint}`, {
    ...verdict(reason, code, kind),
    cause: error,
  });
}

/** Whether a proxy has refused for good. Connect also calls a truncated reply an invalid argument, without headers. */
function isRefusal({ code, rawMessage, metadata }: ConnectError): boolean {
  return (REFUSALS.includes(code) || HTTP_REFUSAL.test(rawMessage)) && !metadata.keys().next().done;
}

/** The error of one call on a shared stream. */
export function ofShared({ code, message, detail }: MultiplexError, kind: CallKind): TidelineError {
  if (!detail) return new TidelineError("OTHER", message, verdict("OTHER", code, kind));
  return ofDetail(detail, code, message, kind);
}

/** The error of one item in a reply about several. */
export function ofItem({ code, detail }: ItemError, kind: CallKind): TidelineError {
  if (!detail) return new TidelineError("OTHER", `gRPC status ${code}`, verdict("OTHER", code, kind));
  const facts = (["store", "field", "value", "limit"] as const).filter((name) => detail[name]);
  return ofDetail(detail, code, facts.map((name) => `${name} ${detail[name]}`).join("; "), kind);
}

function ofDetail(detail: ErrorDetail, code: number, message: string, kind: CallKind): TidelineError {
  const { field, value, limit, traceId } = detail;
  const isKnown = detail.reason !== ErrorReason.UNSPECIFIED && detail.reason in ErrorReason;
  const reason = isKnown ? (ErrorReason[detail.reason] as Reason) : "OTHER";
  const retryAfterMs = Number(detail.retryAfterMs);
  return new TidelineError(reason, message, {
    field,
    value,
    limit,
    traceId,
    retryAfterMs,
    ...verdict(reason, code, kind),
  });
}

function verdict(reason: Reason, code: number, kind: CallKind) {
  if (TEMPORARY.has(reason)) return { retryable: true };
  if (UNCONFIRMED.includes(code)) return { retryable: kind !== "single", outcomeUnknown: kind !== "read" };
  return { outcomeUnknown: FATAL.includes(code) && kind !== "read" };
}

/** A copy that tells whether any attempt may have written. Calls can share an error, such as a token function's. */
export function withOutcome(error: TidelineError, outcomeUnknown: boolean): TidelineError {
  const { reason, message, field, value, limit, traceId, retryAfterMs, retryable, cause } = error;
  const facts = { field, value, limit, traceId, retryAfterMs, retryable, cause, outcomeUnknown };
  return Object.assign(new TidelineError(reason, "", facts), { message });
}
