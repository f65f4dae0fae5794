import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { type Query, QuerySchema } from "../gen/tideline/v1/search_pb.js";
import * as names from "../option-names.js";
import { checkOptions } from "./options.js";
import { encodeText } from "./scalars.js";
import { encodeValue, type GeoPoint } from "./values.js";

export type { Query };

const of = (kind: MessageInitShape<typeof QuerySchema>["kind"]): Query => create(QuerySchema, { kind });
const bound = (value: unknown) => (value === undefined ? undefined : encodeValue(value, "query.range"));
const point = ({ latitude, longitude }: GeoPoint) => ({ latitude, longitude });

function matching(kind: "prefix" | "suffix" | "wildcard") {
  return (field: string, pattern: string) =>
    of({ case: kind, value: { field, pattern: encodeText(pattern, "query") } });
}

/** Conditions on indexed fields. */
export const query = {
  all: () => of(undefined),
  /** Whatever a user has typed, with phrases, `-word` and `word*`. With `prefix`, the last word may go on. */
  searchBox: (field: string, text: string, { prefix }: { prefix?: boolean } = {}) =>
    of({ case: "searchBox", value: { field, text, prefix } }),
  /** Words without operators: all of them, or `atLeast` so many. */
  match: (field: string, text: string, { atLeast, prefix }: { atLeast?: number; prefix?: boolean } = {}) =>
    of({ case: "match", value: { field, text, minimumMatch: atLeast, prefix } }),
  phrase: (field: string, text: string, { slop }: { slop?: number } = {}) =>
    of({ case: "phrase", value: { field, text, slop } }),
  /** Equal to one of the values. */
  terms: (field: string, ...values: unknown[]) =>
    of({ case: "terms", value: { field, values: values.map((value) => encodeValue(value, "query.terms")) } }),
  /** Give at most one lower and one upper bound. */
  range: (field: string, bounds: Partial<Record<"gt" | "gte" | "lt" | "lte", unknown>>) => {
    const { gt, gte, lt, lte } = checkOptions(bounds, names.RANGE, "query.range");
    const [excludeFrom, excludeTo] = [gt !== undefined, lt !== undefined];
    return of({
      case: "range",
      value: { field, from: bound(gt ?? gte), to: bound(lt ?? lte), excludeFrom, excludeTo },
    });
  },
  prefix: matching("prefix"),
  suffix: matching("suffix"),
  wildcard: matching("wildcard"),
  exists: (field: string) => of({ case: "exists", value: field }),
  near: (field: string, center: GeoPoint, meters: number) =>
    of({ case: "geoDistance", value: { field, center: point(center), meters } }),
  inBox: (field: string, southWest: GeoPoint, northEast: GeoPoint) =>
    of({ case: "geoBox", value: { field, southWest: point(southWest), northEast: point(northEast) } }),
  and: (...must: Query[]) => of({ case: "bool", value: { must } }),
  /** Without operands it matches nothing. */
  or: (...should: Query[]) =>
    of({ case: "bool", value: should.length > 0 ? { should } : { mustNot: [of(undefined)] } }),
  not: (excluded: Query) => of({ case: "bool", value: { mustNot: [excluded] } }),
};
