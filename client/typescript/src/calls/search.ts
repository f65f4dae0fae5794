import type { MessageInitShape } from "@bufbuild/protobuf";
import { decodeEntry, type Entry } from "../data/entries.js";
import type { Query } from "../data/queries.js";
import { decodeTimeline, encodeTimeline, encodeTimelines, type encodeUser, type Timeline } from "../data/timelines.js";
import { encodeProjection, type Fields, type Projection } from "../data/values.js";
import { invalid, promised } from "../errors.js";
import * as wire from "../gen/tideline/v1/search_pb.js";
import { decodePageToken, encodePageToken, type Page, type PageOptions, Pages } from "../pages.js";
import { decodeMeta, type Meta } from "./meta.js";
import type { Target } from "./target.js";

/** Give one of `timelines`, `prefix` and `whereMeta` as the scope, or none for the whole store. */
export interface SearchOptions extends PageOptions, Projection {
  timelines?: readonly Timeline[];
  prefix?: Timeline;
  /** Searches the timelines whose meta this query finds. */
  whereMeta?: Query;
  /** By default the newest message first. `_score` descending puts the best first. */
  sort?: readonly { field: string; descending?: boolean }[];
  highlight?: boolean;
  /** Counts all hits, for `total` of a page. */
  total?: boolean;
}

export interface Match {
  /** 0 unless the hits are sorted by `_score`. */
  score: number;
  /** The fragments of each field that has matched, each as spans in a row. Nothing is escaped. */
  highlights: Record<string, { text: string; matched: boolean }[][]>;
}

export type Hit<M = Fields> = Entry<M> & Match;
export type MetaHit = Meta & Match;

export interface SearchPage<T> extends Page<T> {
  total: number | undefined;
}

const { method } = wire.SearchService;

export function search<M>(
  { caller, store }: Target,
  query: Query,
  options: SearchOptions,
  user?: ReturnType<typeof encodeUser>,
) {
  return new Pages<Hit<M>, SearchPage<Hit<M>>>(async (token) => {
    const reply = await caller.call(
      "read",
      method.searchMessages,
      { store, query, user, ...encode(options, token) },
      options,
    );
    const items = reply.hits.map((hit) => ({
      ...decodeEntry<M>(decodeTimeline(hit.timeline), promised(hit.entry)),
      ...decodeMatch(hit),
    }));
    return decodePage(items, reply);
  });
}

export function searchMeta({ caller, store }: Target, query: Query, options: SearchOptions) {
  return new Pages<MetaHit, SearchPage<MetaHit>>(async (token) => {
    const reply = await caller.call("read", method.searchMeta, { store, query, ...encode(options, token) }, options);
    const items = reply.hits.map((hit) => ({ ...decodeMeta(hit.meta), ...decodeMatch(hit) }));
    return decodePage(items, reply);
  });
}

function encode(options: SearchOptions, token: string | undefined) {
  const { sort = [], pageSize: limit, total: exactTotal, highlight, fields } = options;
  const page = { sort: [...sort], limit, exactTotal, highlight, projection: encodeProjection(fields) };
  return { scope: { kind: encodeScope(options) }, page: { ...page, pageToken: encodePageToken(token) } };
}

function encodeScope({
  timelines,
  prefix,
  whereMeta,
}: SearchOptions): MessageInitShape<typeof wire.SearchScopeSchema>["kind"] {
  if ([timelines, prefix, whereMeta].filter((given) => given !== undefined).length > 1) {
    throw invalid("TOO_MANY", "scope", "several", "one of timelines, prefix and whereMeta");
  }
  if (timelines) return { case: "timelines", value: { timelines: encodeTimelines(timelines, "scope.timelines") } };
  if (prefix !== undefined) return { case: "prefix", value: encodeTimeline(prefix, "scope.prefix") };
  return whereMeta && { case: "meta", value: { query: whereMeta } };
}

function decodeMatch({ score, highlights }: wire.MessageHit | wire.MetaHit): Match {
  const spansOf = ({ spans }: wire.Fragment) => spans.map(({ text, matched }) => ({ text, matched }));
  return {
    score,
    highlights: Object.fromEntries(highlights.map(({ field, fragments }) => [field, fragments.map(spansOf)])),
  };
}

function decodePage<T>(items: T[], { nextPageToken, total }: wire.SearchMessagesResponse | wire.SearchMetaResponse) {
  return { items, next: decodePageToken(nextPageToken), total: total === undefined ? undefined : Number(total) };
}
