import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { invalid } from "../errors.js";
import { type Query, QuerySchema } from "../gen/tideline/v1/search_pb.js";
import { checkOptions } from "./options.js";
import { encodeText } from "./scalars.js";
import { encodeValue, type GeoPoint } from "./values.js";

export type { Query };

const of = (kind: MessageInitShape<typeof QuerySchema>["kind"]): Query => create(QuerySchema, { kind });
const bound = (value: unknown) => (value === undefined ? undefined : encodeValue(value, "query.range"));
/** A plain object would be encoded as the query that matches all. */
const operands = (queries: Query[]) => checkOptions(queries, ["each", "query"], "query");
const point = ({ latitude, longitude }: GeoPoint) => ({ latitude, longitude });

function matching(kind: "prefix" | "suffix" | "wildcard") {
  return (field: string, pattern: string) =>
    of({ case: kind, value: { field, pattern: encodeText(pattern, "query") } });
}

/** Conditions on indexed fields. */
export const query = {
  all: () => of(undefined),
  /** Whatever a user has typed, with phrases, `-word` and `word*`. With `prefix`, the last word may go on. */
  searchBox: (field: string, text: string, options: { prefix?: boolean } = {}) => {
    const { prefix } = checkOptions(options, { prefix: "boolean" });
    return of({ case: "searchBox", value: { field, text, prefix } });
  },
  /** Words without operators: all of them, or `atLeast` so many. */
  match: (field: string, text: string, options: { atLeast?: number; prefix?: boolean } = {}) => {
    const { atLeast, prefix } = checkOptions(options, { atLeast: true, prefix: "boolean" });
    return of({ case: "match", value: { field, text, minimumMatch: atLeast, prefix } });
  },
  phrase: (field: string, text: string, options: { slop?: number } = {}) => {
    const { slop } = checkOptions(options, { slop: true });
    return of({ case: "phrase", value: { field, text, slop } });
  },
  /** Equal to one of the values. */
  terms: (field: string, ...values: unknown[]) =>
    of({ case: "terms", value: { field, values: values.map((value) => encodeValue(value, "query.terms")) } }),
  /** Give at most one lower and one upper bound. */
  range: (field: string, bounds: Partial<Record<"gt" | "gte" | "lt" | "lte", unknown>>) => {
    const { gt, gte, lt, lte } = checkOptions(bounds, { gt: true, gte: true, lt: true, lte: true }, "query.range");
    if (gt !== undefined && gte !== undefined) throw invalid("TOO_MANY", "query.range", "gt and gte", "one of these");
    if (lt !== undefined && lte !== undefined) throw invalid("TOO_MANY", "query.range", "lt and lte", "one of these");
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
  and: (...must: Query[]) => of({ case: "bool", value: { must: operands(must) } }),
  /** Without operands it matches nothing. */
  or: (...should: Query[]) =>
    of({ case: "bool", value: should.length > 0 ? { should: operands(should) } : { mustNot: [of(undefined)] } }),
  not: (excluded: Query) => of({ case: "bool", value: { mustNot: operands([excluded]) } }),
};
