import * as appends from "./calls/appends.js";
import { type Conversation, type ConversationOptions, conversations } from "./calls/conversations.js";
import { CursorCalls } from "./calls/cursors.js";
import * as edits from "./calls/edits.js";
import { MetaCalls } from "./calls/meta.js";
import * as reads from "./calls/reads.js";
import { scan, type ScanOptions } from "./calls/scan.js";
import { search, searchMeta, type SearchOptions } from "./calls/search.js";
import { type Retention, retention } from "./calls/stores.js";
import { tail, type TailOptions } from "./calls/tail.js";
import type { Target } from "./calls/target.js";
import type { Changes } from "./data/changes.js";
import { decodeEntry, type Entry, type Head } from "./data/entries.js";
import { checkOptions } from "./data/options.js";
import type { Query } from "./data/queries.js";
import { encodeInt64, type Int64 } from "./data/scalars.js";
import { decodeTimeline, encodeTimeline, type Timeline } from "./data/timelines.js";
import { encodeMessage, encodeProjection, type Fields, type Projection } from "./data/values.js";
import { promised, unless } from "./errors.js";
import { TimelineService } from "./gen/tideline/v1/timeline_pb.js";
import * as names from "./option-names.js";
import type { Pages } from "./pages.js";
import type { CallOptions } from "./rpc/caller.js";
import { interruptible } from "./rpc/waits.js";

const { method } = TimelineService;

/**
 * The timelines of one store. Calls about many timelines throw a BatchError if some of them fail.
 *
 * @typeParam M the shape of its messages, which nothing checks at run time
 */
export class Store<M extends object = Fields> {
  readonly name: string;
  readonly meta: MetaCalls;
  readonly cursors: CursorCalls;
  readonly #target: Target;

  constructor(target: Target) {
    this.name = target.store;
    this.meta = new MetaCalls(target);
    this.cursors = new CursorCalls(target);
    this.#target = target;
  }

  /** Writes the message once, however often the client has to send it. */
  async append(
    timeline: Timeline,
    message: M,
    options: appends.AppendOptions & CallOptions = {},
  ): Promise<appends.Appended> {
    checkOptions(options, names.APPEND);
    const { key, expectedLastId } = options;
    return appends.append(this.#target, { timeline, message, key, expectedLastId }, options);
  }

  /**
   * Appends any number of messages, in calls of up to 1,000 and 4 MiB. Those of one timeline keep their order. After a
   * failure, repeat it with the same items and the error's `key`.
   */
  async appendAll(
    items: readonly appends.AppendItem<M>[],
    options: CallOptions | appends.AppendAllOptions = {},
  ): Promise<appends.Appended[]> {
    checkOptions<appends.AppendAllOptions, typeof names.KEYED>(options, names.KEYED);
    checkOptions(items, names.APPEND_ITEMS, "items");
    return appends.appendAll(this.#target, items, options);
  }

  /** Appends one message to any number of this store's timelines. After a failure, repeat it with the error's `key`. */
  async fanOut(
    inboxes: readonly Timeline[],
    message: M,
    options: appends.FanOutOptions = {},
  ): Promise<appends.FannedOut> {
    checkOptions(options, names.FAN_OUT);
    return appends.fanOut(this.#target, inboxes, message, options);
  }

  /** Writes at a chosen id, in a MANUAL store. It is not repeated after an unknown outcome. */
  async put(timeline: Timeline, id: Int64, message: M, options: CallOptions & { overwrite?: boolean } = {}) {
    checkOptions(options, names.PUT);
    const request = { ...this.#entry(timeline, id), message: encodeMessage(message, "message") };
    const reply = await this.#target.caller.call(
      "single",
      method.put,
      { ...request, overwrite: options.overwrite },
      options,
    );
    return { replaced: reply.replaced };
  }

  async update(
    timeline: Timeline,
    id: Int64,
    changes: Changes,
    options: edits.UpdateOptions = {},
  ): Promise<edits.Updated> {
    checkOptions(options, names.UPDATE);
    checkOptions(changes, names.CHANGES, "changes");
    return edits.update(this.#target, timeline, id, changes, options);
  }

  /** Removes the content of an entry. Its id stays. */
  async recall(timeline: Timeline, id: Int64, options: edits.EditOptions = {}): Promise<edits.Edited> {
    checkOptions(options, names.REMOVAL);
    return (await edits.remove(this.#target, "recall", timeline, id, options)).edited;
  }

  /** As `recall`, but it can keep fields, and gives undefined if another call was first. */
  async tryRecall(timeline: Timeline, id: Int64, options: edits.RecallOptions = {}): Promise<edits.Edited | undefined> {
    checkOptions(options, names.RECALL);
    const removal = await edits.remove(this.#target, "recall", timeline, id, options);
    return edits.hasChanged(removal) ? removal.edited : undefined;
  }

  async delete(timeline: Timeline, id: Int64, options: edits.EditOptions = {}): Promise<edits.Edited> {
    checkOptions(options, names.REMOVAL);
    return (await edits.remove(this.#target, "delete", timeline, id, options)).edited;
  }

  /** As `delete`, but undefined if another call was first. */
  async tryDelete(timeline: Timeline, id: Int64, options: edits.EditOptions = {}): Promise<edits.Edited | undefined> {
    checkOptions(options, names.REMOVAL);
    const removal = await edits.remove(this.#target, "delete", timeline, id, options);
    return edits.hasChanged(removal) ? removal.edited : undefined;
  }

  /** Removes all entries up to and including an id. */
  async trim(timeline: Timeline, through: Int64, options: CallOptions = {}): Promise<void> {
    checkOptions(options, names.CALL);
    const { sequenceId, ...request } = this.#entry(timeline, through);
    await this.#target.caller.call("repeatable", method.trim, { ...request, throughSequenceId: sequenceId }, options);
  }

  /** Removes the entries, meta and cursors. It is not repeated after an unknown outcome. */
  async deleteTimeline(timeline: Timeline, options: CallOptions = {}): Promise<void> {
    checkOptions(options, names.CALL);
    const request = { store: this.name, timeline: encodeTimeline(timeline) };
    await this.#target.caller.call("single", method.deleteTimeline, request, options);
  }

  /** As `deleteTimeline`, but tells whether anything was left to delete. */
  async tryDeleteTimeline(timeline: Timeline, options: CallOptions = {}): Promise<boolean> {
    checkOptions(options, names.CALL);
    const request = { store: this.name, timeline: encodeTimeline(timeline) };
    return edits.hasChanged(await this.#target.caller.call("single", method.deleteTimeline, request, options));
  }

  /** Undefined if the id is unused or deleted. An entry that has expired or was trimmed fails with NOT_RETAINED. */
  async get(timeline: Timeline, id: Int64, options: CallOptions & Projection = {}): Promise<Entry<M> | undefined> {
    checkOptions(options, names.GET);
    const request = { ...this.#entry(timeline, id), projection: encodeProjection(options.fields) };
    const reply = await unless("ENTRY_NOT_FOUND", this.#target.caller.call("read", method.get, request, options));
    return reply && decodeEntry<M>(decodeTimeline(request.timeline), promised(reply.entry));
  }

  /** The entries of one timeline, in either direction. */
  scan(timeline: Timeline, options: ScanOptions = {}) {
    checkOptions(options, names.SCAN);
    return scan<M>(this.#target, timeline, options);
  }

  /**
   * The entries after up to 1,000 positions, within one budget. Pass the result again while any coverage `hasMore` or is
   * `rewound`.
   */
  async sync(positions: readonly reads.Position[], options: reads.SyncOptions = {}): Promise<reads.Synced<M>[]> {
    checkOptions(options, names.SYNC);
    reads.checkPositions(positions);
    return reads.sync<M>(this.#target, positions, options);
  }

  /**
   * The entries after up to 1,000 positions, then new ones as they come: each once, and in order within its timeline.
   * It resumes on any node for as long as failures are temporary. Leave the loop, or close the client, to end it.
   */
  tail(positions: readonly reads.Position[], options: TailOptions = {}): AsyncGenerator<Entry<M>, void> {
    checkOptions(options, names.TAIL);
    reads.checkPositions(positions);
    return interruptible(options.signal, (signal) => tail<M>(this.#target, positions, { ...options, signal }));
  }

  /** The heads of any number of timelines, in their order. */
  async heads(timelines: readonly Timeline[], options: CallOptions = {}): Promise<Head[]> {
    checkOptions(options, names.CALL);
    return reads.heads(this.#target, timelines, options);
  }

  /** The heads of all timelines that have had an entry, in the order of their identifiers. */
  timelines(options: reads.ListOptions = {}): Pages<Head> {
    checkOptions(options, names.LIST);
    return reads.timelines(this.#target, options);
  }

  /** Timelines with their last message, unread count and meta; the newest last message first. */
  conversations(options: ConversationOptions = {}): Pages<Conversation<M>> {
    checkOptions(options, names.CONVERSATIONS);
    return conversations<M>(this.#target, options);
  }

  search(query: Query, options: SearchOptions = {}) {
    checkOptions(options, names.SEARCH);
    checkOptions(query, "query", "query");
    return search<M>(this.#target, query, options);
  }

  /** Finds timelines by their meta. */
  searchMeta(query: Query, options: SearchOptions = {}) {
    checkOptions(options, names.SEARCH);
    checkOptions(query, "query", "query");
    return searchMeta(this.#target, query, options);
  }

  /** The store's TTL and caps. */
  async retention(options: CallOptions = {}): Promise<Retention> {
    checkOptions(options, names.CALL);
    return retention(this.#target, options);
  }

  #entry(timeline: Timeline, id: Int64) {
    return { store: this.name, timeline: encodeTimeline(timeline), sequenceId: encodeInt64(id, "sequence_id") };
  }
}
