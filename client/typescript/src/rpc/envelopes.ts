// The wire form of a Multiplex stream. Requests and replies stay bytes, so that none can spoil another.
import { type DescMethod, fromBinary } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { Code, ConnectError } from "@connectrpc/connect";
import {
  MultiplexCallSchema,
  type MultiplexError,
  MultiplexErrorSchema,
  MultiplexReplySchema,
  MultiplexRequestSchema,
  MultiplexResponseSchema,
  TimelineService,
} from "../gen/tideline/v1/timeline_pb.js";
import { Writer } from "./writer.js";

const REQUEST = MultiplexRequestSchema.field;
const CALL = MultiplexCallSchema.field;
const RESPONSE = MultiplexResponseSchema.field;
const REPLY = MultiplexReplySchema.field;

/** The methods that every node with streams carries. */
export const OWN_FIELDS: ReadonlyMap<DescMethod, number> = new Map<DescMethod, number>([
  [TimelineService.method.append, CALL.append.number],
  [TimelineService.method.scan, CALL.scan.number],
  [TimelineService.method.sync, CALL.sync.number],
]);

const RESULTS = [REPLY.append, REPLY.scan, REPLY.sync, REPLY.response].map((field) => field.number);

export interface Envelope {
  method: DescMethod;
  request: Uint8Array;
  traceparent: string | undefined;
}

export interface Reply {
  id: number;
  outcome: Uint8Array | MultiplexError | ConnectError;
}

export function nameOf(method: DescMethod): string {
  return `${method.parent.typeName}/${method.name}`;
}

/** A call without a request. Its refusal proves that messages pass both ways, through any proxy. */
export function probe(): Uint8Array {
  return new Writer().tag(REQUEST.calls.number, WireType.LengthDelimited).varint(0).finish();
}

export function writeCall(
  out: Writer,
  id: number,
  timeoutMs: number,
  { method, request, traceparent }: Envelope,
): void {
  const start = out.tag(REQUEST.calls.number, WireType.LengthDelimited).begin();
  out.tag(CALL.id.number, WireType.Varint).varint(id);
  out.tag(CALL.timeoutMs.number, WireType.Varint).varint(timeoutMs);
  const field = OWN_FIELDS.get(method);
  if (field === undefined) out.tag(CALL.method.number, WireType.LengthDelimited).string(nameOf(method));
  out.tag(field ?? CALL.request.number, WireType.LengthDelimited).bytes(request);
  if (traceparent) out.tag(CALL.traceparent.number, WireType.LengthDelimited).string(traceparent);
  out.end(start);
}

export function writeCancellation(out: Writer, id: number): void {
  out.tag(REQUEST.cancelledIds.number, WireType.Varint).varint(id);
}

export function readResponse(message: Uint8Array): { replies: Reply[]; isGoingAway: boolean } {
  const reader = new BinaryReader(message);
  const replies = [];
  let isGoingAway = false;
  while (reader.pos < reader.len) {
    const [field, type] = reader.tag();
    if (field === RESPONSE.replies.number) replies.push(readReply(reader));
    else if (field === RESPONSE.goingAway.number) isGoingAway = reader.bool();
    else reader.skip(type);
  }
  return { replies, isGoingAway };
}

function readReply(reader: BinaryReader): Reply {
  const end = reader.uint32() + reader.pos;
  let id = 0;
  let outcome: Reply["outcome"] | undefined;
  while (reader.pos < end) {
    const [field, type] = reader.tag();
    if (field === REPLY.id.number) id = reader.uint32();
    else if (RESULTS.includes(field)) outcome = reader.bytes();
    else if (field === REPLY.error.number) outcome = readError(reader.bytes());
    else reader.skip(type);
  }
  return { id, outcome: outcome ?? new ConnectError("the node's reply is incomplete", Code.Internal) };
}

function readError(bytes: Uint8Array): MultiplexError {
  return fromBinary(MultiplexErrorSchema, bytes);
}
