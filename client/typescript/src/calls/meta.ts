import { create, toBinary } from "@bufbuild/protobuf";
import { type Changes, encodeChanges } from "../data/changes.js";
import type { Filter } from "../data/filters.js";
import { checkOptions } from "../data/options.js";
import { decodeTime, encodeOptionalInt64, type Int64 } from "../data/scalars.js";
import { decodeTimeline, encodeTimeline, encodeTimelines, type Timeline } from "../data/timelines.js";
import { decodeMessage, encodeMessage, encodeProjection, type Fields, type Projection } from "../data/values.js";
import { promised, type TidelineError, unless } from "../errors.js";
import type { TimelineId } from "../gen/tideline/v1/identifier_pb.js";
import * as wire from "../gen/tideline/v1/meta_pb.js";
import * as names from "../option-names.js";
import { decodePageToken, Pages } from "../pages.js";
import type { Attempt } from "../rpc/attempt.js";
import { outcomeOf, sendBatch } from "../rpc/batch.js";
import type { CallOptions } from "../rpc/caller.js";
import { withKey } from "../rpc/keys.js";
import { encodeListing, type ListOptions, TIMELINES_MAX } from "./reads.js";
import type { Target } from "./target.js";

export interface Meta {
  timeline: Timeline;
  fields: Fields;
  revision: bigint;
  /** Of the last change. */
  time: Date;
}

export interface MetaItem {
  timeline: Timeline;
  fields: object;
  /** Fails with META_ALREADY_EXISTS instead of replacing meta. */
  ifAbsent?: boolean;
}

export interface MetaUpdateOptions extends CallOptions {
  /** Creates absent meta instead of failing with META_NOT_FOUND. */
  create?: boolean;
  onlyIf?: Filter;
  expectedRevision?: Int64;
  /** The request id. A repetition with the same key changes nothing. */
  key?: string;
}

const { method } = wire.MetaService;

const PUTS_MAX = {
  itemsMax: 1000,
  bytesMax: 3 << 20,
  bytes: (item: wire.BatchPutMetaItem) => toBinary(wire.BatchPutMetaItemSchema, item).length,
};

/** The properties of a store's timelines. */
export class MetaCalls {
  readonly #target: Target;

  constructor(target: Target) {
    this.#target = target;
  }

  /** Replaces all fields, and returns the revision. It is not repeated after an unknown outcome; `putAll` is. */
  async put(timeline: Timeline, fields: object, options: CallOptions & Pick<MetaItem, "ifAbsent"> = {}) {
    checkOptions(options, names.META_PUT);
    const { caller, store } = this.#target;
    const request = { store, ...encodeItem({ timeline, fields, ifAbsent: options.ifAbsent }, "") };
    return (await caller.call("single", method.putMeta, request, options)).revision;
  }

  /** Puts any number of items, in calls of up to 1,000, and returns their revisions. */
  async putAll(
    given: readonly MetaItem[],
    options: CallOptions & Pick<MetaUpdateOptions, "key"> = {},
  ): Promise<bigint[]> {
    checkOptions(options, names.KEYED);
    checkOptions(given, names.META_ITEMS, "items");
    const { caller, store } = this.#target;
    return withKey(options.key, "request_id", (requestId) => {
      const items = given.map((item, index) =>
        create(wire.BatchPutMetaItemSchema, encodeItem(item, `items[${index}].`)),
      );
      const send = async (attempt: Attempt, open: typeof items) => {
        const { results } = await attempt.send(method.batchPutMeta, { store, items: open, requestId });
        return results.map(({ result }) => outcomeOf(result, attempt, (revision) => revision));
      };
      return sendBatch(caller, { kind: "repeatable", items, send, split: PUTS_MAX }, options);
    });
  }

  /** An update that only sets and removes is repeated after an unknown outcome only if it has a `key`. */
  async update(timeline: Timeline, changes: Changes, options: MetaUpdateOptions = {}) {
    checkOptions(options, names.META_UPDATE);
    checkOptions(changes, names.CHANGES, "changes");
    const { caller, store } = this.#target;
    const request = {
      store,
      timeline: encodeTimeline(timeline),
      ...encodeChanges(changes, options.create === true || options.key !== undefined),
      createIfAbsent: options.create,
      condition: options.onlyIf,
      expectedRevision: encodeOptionalInt64(options.expectedRevision, "expected_revision"),
    };
    const reply = await (request.operations.length === 0
      ? caller.call("single", method.updateMeta, request, options)
      : withKey(options.key, "request_id", (requestId) =>
          caller.call("repeatable", method.updateMeta, { ...request, requestId }, options),
        ));
    return { revision: reply.revision, values: decodeMessage(reply.values) };
  }

  async get(timeline: Timeline, options: CallOptions & Projection = {}): Promise<Meta | undefined> {
    checkOptions(options, names.GET);
    const { caller, store } = this.#target;
    const request = { store, timeline: encodeTimeline(timeline), projection: encodeProjection(options.fields) };
    const reply = await unless("META_NOT_FOUND", caller.call("read", method.getMeta, request, options));
    return reply && decodeMeta(reply.meta);
  }

  /** The meta of any number of timelines, in their order. */
  async getAll(timelines: readonly Timeline[], options: CallOptions & Projection = {}): Promise<(Meta | undefined)[]> {
    checkOptions(options, names.GET);
    const { caller, store } = this.#target;
    const projection = encodeProjection(options.fields);
    const read = async (attempt: Attempt, open: TimelineId[]): Promise<(Meta | undefined | TidelineError)[]> => {
      const { results } = await attempt.send(method.batchGetMeta, { store, timelines: open, projection });
      // A full reply leaves some out, but never all.
      const leftOut = open.filter((_, index) => results[index]?.result.case === "leftOut");
      const rest = leftOut.length > 0 ? await read(attempt, leftOut) : [];
      return results.map(({ result }) => {
        if (result.case === "leftOut") return rest.shift();
        return result.case === undefined ? undefined : outcomeOf(result, attempt, decodeMeta);
      });
    };
    const items = encodeTimelines(timelines);
    return sendBatch(caller, { kind: "read", items, send: read, split: TIMELINES_MAX }, options);
  }

  /** Whether there was any. The entries stay. */
  async delete(timeline: Timeline, options: CallOptions = {}): Promise<boolean> {
    checkOptions(options, names.CALL);
    const { caller, store } = this.#target;
    const request = { store, timeline: encodeTimeline(timeline) };
    return (await caller.call("single", method.deleteMeta, request, options)).existed;
  }

  /** In the order of the identifiers. */
  list(options: ListOptions & Projection = {}): Pages<Meta> {
    checkOptions(options, names.META_LIST);
    const { caller, store } = this.#target;
    return new Pages(async (token) => {
      const request = { store, ...encodeListing(options, token), projection: encodeProjection(options.fields) };
      const reply = await caller.call("read", method.listMeta, request, options);
      return { items: reply.metas.map(decodeMeta), next: decodePageToken(reply.nextPageToken) };
    });
  }
}

function encodeItem({ timeline, fields, ifAbsent }: MetaItem, path: string) {
  return {
    timeline: encodeTimeline(timeline, `${path}timeline`),
    fields: encodeMessage(fields, `${path}fields`),
    mustNotExist: ifAbsent,
  };
}

export function decodeMeta(meta: wire.Meta | undefined): Meta {
  const { timeline, fields, revision, updateTimeMs } = promised(meta);
  return {
    timeline: decodeTimeline(timeline),
    fields: decodeMessage(fields),
    revision,
    time: decodeTime(updateTimeMs),
  };
}
