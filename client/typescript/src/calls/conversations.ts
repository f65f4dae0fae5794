import type { MessageInitShape } from "@bufbuild/protobuf";
import { type Coverage, decodeCoverage, decodeEntry, type Entry } from "../data/entries.js";
import type { Filter } from "../data/filters.js";
import { encodeText } from "../data/scalars.js";
import { decodeTimeline, encodeTimeline, encodeTimelines, type Timeline } from "../data/timelines.js";
import { decodeMessage, encodeProjection, type Fields, type Projection } from "../data/values.js";
import { invalid, TidelineError } from "../errors.js";
import type * as wire from "../gen/tideline/v1/conversation_pb.js";
import { TimelineService } from "../gen/tideline/v1/timeline_pb.js";
import { decodePageToken, encodePageToken, type PageOptions, Pages } from "../pages.js";
import type { Caller, CallOptions } from "../rpc/caller.js";
import { ofItem } from "../rpc/failures.js";
import type { Target } from "./target.js";

/** Give one of `timelines`, `prefix` and `memberships`, or none for the whole store. */
export interface ConversationOptions extends PageOptions, Projection {
  timelines?: readonly Timeline[];
  prefix?: Timeline;
  /** The meta records of another store whose identifier begins with `user`, and ends with that of a conversation. */
  memberships?: { store: string; user: Timeline; fields?: true | readonly string[] };
  /** Only conversations whose record in `memberships` matches. */
  whereMember?: Filter;
  /** Whose cursors tell what is unread. Without it, nothing is counted. */
  reader?: string;
  /** Only entries that match count as messages. */
  whereMessage?: Filter;
  /** Only messages that match count as unread. */
  unreadWhere?: Filter;
  /** Counting stops here: by default at 100, at most at 1,000. */
  unreadLimit?: number;
  /** Returns the timelines' meta: all of it, or these fields. */
  meta?: true | readonly string[];
}

export interface Conversation<M = Fields> {
  timeline: Timeline;
  lastMessage: Entry<M> | undefined;
  unread: number;
  /** Whether counting stopped early: show "100+". */
  unreadCapped: boolean;
  /** Set if `counts` were asked for. */
  counts?: Record<string, number>;
  cursor: bigint;
  meta: Fields;
  /** The user's own and shared fields together, so read a role from `shared`. */
  membership: Fields;
  /** Those of `membership` that a step has shared, such as a role. Set if there are any. */
  shared?: Fields;
  /** Of a backward read. With `hasMore`, the node stopped before it reached the last message or the cursor. */
  coverage: Coverage;
  /** Set if this timeline could not be read. It then follows at the end of each page, and the rest means nothing. */
  error: TidelineError | undefined;
}

export function conversations<M>({ caller, store }: Target, options: ConversationOptions): Pages<Conversation<M>> {
  const request = {
    store,
    selection: encodeSelection(options),
    reader: encodeText(options.reader ?? "", "reader"),
    messageFilter: options.whereMessage,
    unreadFilter: options.unreadWhere,
    unreadLimit: options.unreadLimit,
    projection: encodeProjection(options.fields),
    meta: encodeWanted(options.meta),
    // Each page costs the node a look at every selected timeline.
    limit: options.pageSize ?? 1000,
  };
  return new Pages(async (token) => {
    if (options.timelines?.length === 0) return { items: [], next: undefined };
    const page = { ...request, pageToken: encodePageToken(token) };
    return conversationPage<M>(caller, options, (rest) =>
      caller.call("read", TimelineService.method.listConversations, page, rest),
    );
  });
}

/** Together they outlast a hand-over, but hardly delay a list whose partition is down. */
const PAUSES_MS = [20, 60, 180];
/** After so long the node has done the waiting, and would do it again. */
const BRIEF_MS = 1000;

/**
 * Fetches a page, and again while some of its rows are unavailable, as during a hand-over or a split.
 *
 * @internal
 */
export async function conversationPage<M>(
  caller: Caller,
  options: CallOptions,
  call: (options: CallOptions) => Promise<wire.ListConversationsResponse>,
  counts?: object,
) {
  const fetchPage = async (timeoutMs: number) => {
    const reply = await call({ ...options, timeoutMs });
    const items = reply.conversations.map((row) => ({
      ...decodeConversation<M>(row),
      ...decodeCounts(counts, row.counts),
    }));
    return { items, next: decodePageToken(reply.nextPageToken) };
  };
  const timeoutMs = caller.timeoutOf(options);
  const start = performance.now();
  let page = await fetchPage(timeoutMs);
  for (const pauseMs of PAUSES_MS) {
    if (!page.items.some((row) => row.error?.reason === "PARTITION_UNAVAILABLE")) break;
    const spentMs = Math.ceil(performance.now() - start) + pauseMs;
    if (spentMs >= Math.min(timeoutMs, BRIEF_MS)) break;
    // An abort is reported by the call that follows.
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
    try {
      page = await fetchPage(timeoutMs - spentMs);
    } catch (error) {
      if (options.signal?.aborted || !(error instanceof TidelineError)) throw error;
      break; // The page that we have is still an answer, and names what it lacks.
    }
  }
  return page;
}

type Selection = MessageInitShape<typeof wire.ListConversationsRequestSchema>["selection"];

function encodeSelection({ timelines, prefix, memberships, whereMember }: ConversationOptions): Selection {
  if ([timelines, prefix, memberships].filter((given) => given !== undefined).length > 1) {
    throw invalid("TOO_MANY", "selection", "several", "one of timelines, prefix and memberships");
  }
  if (whereMember && !memberships) throw invalid("REQUIRED", "memberships", "missing", "given with whereMember");
  if (timelines) return { case: "named", value: { timelines: encodeTimelines(timelines, "named.timelines") } };
  if (!memberships) return { case: "prefix", value: { fields: encodeTimeline(prefix ?? [], "prefix").fields } };
  const { store, user, fields } = memberships;
  const value = { store, prefix: encodeTimeline(user, "memberships.prefix").fields, filter: whereMember };
  return { case: "memberships", value: { ...value, projection: encodeWanted(fields) } };
}

function encodeWanted(fields: true | readonly string[] | undefined) {
  return fields === true ? {} : encodeProjection(fields);
}

export function decodeConversation<M>(conversation: wire.Conversation): Conversation<M> {
  const timeline = decodeTimeline(conversation.timeline);
  const membership = decodeMessage(conversation.membership);
  return {
    timeline,
    lastMessage: conversation.lastMessage && decodeEntry<M>(timeline, conversation.lastMessage),
    unread: conversation.unreadCount,
    unreadCapped: conversation.unreadCapped,
    cursor: conversation.cursorSequenceId,
    meta: decodeMessage(conversation.meta),
    membership,
    ...sharedOf(membership),
    coverage: decodeCoverage(conversation.coverage),
    error: conversation.error && ofItem(conversation.error, "read"),
  };
}

/**
 * Only the cluster can write the list of the shared names.
 *
 * @internal
 */
export function sharedOf(membership: Fields): Pick<Conversation, "shared"> {
  const names = membership.member_shared;
  const shared = Object.entries(membership).filter(([name]) => Array.isArray(names) && names.includes(name));
  return shared.length > 0 ? { shared: Object.fromEntries(shared) } : {};
}

/**
 * A node leaves out the counts that are 0.
 *
 * @internal
 */
export function decodeCounts(asked: object | undefined, told: readonly { key: string; value: number | bigint }[]) {
  const countOf = (name: string) => Number(told.find(({ key }) => key === name)?.value ?? 0);
  return asked && { counts: Object.fromEntries(Object.keys(asked).map((name) => [name, countOf(name)])) };
}
