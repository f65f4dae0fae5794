import { create, toBinary } from "@bufbuild/protobuf";
import { base64Encode } from "@bufbuild/protobuf/wire";
import { invalid, promised } from "../errors.js";
import { type IdentifierValue, type TimelineId, TimelineIdSchema } from "../gen/tideline/v1/identifier_pb.js";
import { decodeInteger, describe, encodeInt64, encodeText } from "./scalars.js";

export type IdentifierField = string | number | bigint | Uint8Array;

/** The identifier of a timeline: its fields, or its only field. Results have an array only for several fields. */
export type Timeline = IdentifierField | readonly IdentifierField[];

export function encodeTimeline(timeline: Timeline, field = "timeline"): TimelineId {
  const values: readonly unknown[] = Array.isArray(timeline) ? timeline : [timeline];
  const fields = values.map((value, index) => ({ kind: kindOf(value, `${field}.fields[${index}]`) }));
  return create(TimelineIdSchema, { fields });
}

export function encodeTimelines(timelines: readonly Timeline[], field = "timelines"): TimelineId[] {
  if (!Array.isArray(timelines)) throw invalid("MALFORMED_REQUEST", field, describe(timelines), "an array");
  return timelines.map((timeline: Timeline, index) => encodeTimeline(timeline, `${field}[${index}]`));
}

export function encodeUser(user: string, field = "user") {
  return { kind: { case: "stringValue", value: encodeText(user, field) } } as const;
}

function kindOf(value: unknown, field: string): IdentifierValue["kind"] {
  if (typeof value === "string") return { case: "stringValue", value: encodeText(value, field) };
  if (typeof value === "number" || typeof value === "bigint") {
    return { case: "int64Value", value: encodeInt64(value, field) };
  }
  if (value instanceof Uint8Array) return { case: "bytesValue", value };
  throw invalid("IDENTIFIER_TYPE", field, describe(value), "a string, an integer or bytes");
}

export function decodeTimeline(id: TimelineId | undefined): Timeline {
  const fields = promised(id).fields.map(({ kind }) => {
    if (kind.case === "int64Value") return decodeInteger(kind.value);
    return kind.case === "bytesValue" ? new Uint8Array(kind.value) : promised(kind.value);
  });
  return fields.length === 1 ? promised(fields[0]) : fields;
}

/** A string that is the same for equal identifiers, for maps. */
export function keyOf(id: TimelineId): string {
  return base64Encode(toBinary(TimelineIdSchema, id), "url");
}

/** At least what an identifier adds to a request. */
export function sizeOf(id: TimelineId): number {
  return toBinary(TimelineIdSchema, id).length + 8;
}
