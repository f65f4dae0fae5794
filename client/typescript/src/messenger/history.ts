// A user's reads of old messages: of one conversation, of all at once, and of the reactions to one.
import type { Target } from "../calls/target.js";
import { decodeEntry, type Entry } from "../data/entries.js";
import type { Filter } from "../data/filters.js";
import { decodeTime, encodeInt64, encodeOptionalInt64, encodeText, encodeTime, type Int64 } from "../data/scalars.js";
import { decodeTimeline, encodeTimeline, encodeUser } from "../data/timelines.js";
import { invalid, promised } from "../errors.js";
import { UserService } from "../gen/tideline/v1/inbox_pb.js";
import { decodePageToken, encodePageToken, invalidPageToken, type Page, type PageOptions, Pages } from "../pages.js";
import { ownWritesOf } from "./own-writes.js";
import type { MembershipFilter } from "./users.js";

export interface HistoryOptions extends PageOptions {
  /** Only smaller ids. */
  before?: Int64;
  /** Goes the other way: the messages from this id on, oldest first. */
  from?: Int64;
  /** Only messages that match, such as a thread. A page may then be short, and not be the last. */
  whereMessage?: Filter;
  /** All messages, whether the user is a member or not, as on a public page. For accounts. */
  asVisitor?: boolean;
}

export type AroundOptions = Omit<HistoryOptions, "before" | "from">;

/** A page in the middle of a history, newest first. */
export interface HistoryWindow<M> {
  items: Entry<M>[];
  /** For `history`'s options of these names; undefined where the history ends. */
  before: bigint | undefined;
  from: bigint | undefined;
}

export interface FeedOptions extends PageOptions, MembershipFilter {
  /** Only messages that match. A page may then be short, and not be the last. */
  whereMessage?: Filter;
}

export interface ReactionOptions extends PageOptions {
  kind?: string;
  /** Fails unless this user may see the message. An end user is always checked so. */
  seenBy?: string;
}

export interface Reaction {
  kind: string;
  user: string;
  time: Date;
}

const { method } = UserService;

interface Start {
  case: "fromSequenceId" | "aroundSequenceId" | "aroundTimeMs";
  value: bigint;
}

async function read<M>(
  { caller, store }: Target,
  user: string,
  conversation: string,
  place: { start?: Start; beforeSequenceId?: bigint },
  options: AroundOptions,
): Promise<HistoryWindow<M>> {
  const { whereMessage: filter, pageSize: limit, asVisitor } = options;
  const request = { store, user: encodeUser(user), timeline: encodeTimeline(conversation), limit, filter, ...place };
  const reply = await caller.call("read", method.readHistory, { ...request, asVisitor }, options);
  return {
    items: reply.entries.map((entry) => decodeEntry<M>(conversation, entry)),
    before: reply.nextBeforeSequenceId || undefined,
    from: reply.nextFromSequenceId || undefined,
  };
}

export function history<M>(
  target: Target,
  user: string,
  conversation: string,
  options: HistoryOptions,
): Pages<Entry<M>> {
  return new Pages(async (token): Promise<Page<Entry<M>>> => {
    if (token !== undefined && !/^\d{1,19}$/.test(token)) throw invalidPageToken(token);
    const next = token === undefined ? undefined : BigInt(token);
    if (options.from === undefined) {
      const beforeSequenceId = encodeOptionalInt64(next ?? options.before, "before");
      const { items, before } = await read<M>(target, user, conversation, { beforeSequenceId }, options);
      return { items, next: before?.toString() };
    }

    if (options.before !== undefined) throw invalid("MALFORMED_REQUEST", "before", "set", "left out beside from");
    const start: Start = { case: "fromSequenceId", value: encodeInt64(next ?? options.from, "from") };
    const { items, from } = await read<M>(target, user, conversation, { start }, options);
    return { items: items.reverse(), next: from?.toString() };
  });
}

export function around<M>(
  target: Target,
  user: string,
  conversation: string,
  place: Int64 | Date,
  options: AroundOptions,
) {
  const start: Start =
    place instanceof Date
      ? { case: "aroundTimeMs", value: encodeTime(place, "around") }
      : { case: "aroundSequenceId", value: encodeInt64(place, "around") };
  return read<M>(target, user, conversation, { start }, options);
}

export function feed<M>({ caller, store }: Target, user: string, options: FeedOptions): Pages<Entry<M>> {
  const { whereMessage: filter, whereMember: membershipFilter, pageSize: limit } = options;
  const request = { store, user: encodeUser(user), filter, membershipFilter, limit };
  return new Pages(async (token) => {
    const reply = await caller.call(
      "read",
      method.readFeed,
      { ...request, pageToken: encodePageToken(token), ownWrites: ownWritesOf({ caller, store }, user) },
      options,
    );
    const items = reply.items.map((item) => decodeEntry<M>(decodeTimeline(item.conversation), promised(item.entry)));
    return { items, next: decodePageToken(reply.nextPageToken) };
  });
}

export function reactions(
  { caller, store }: Target,
  conversation: string,
  id: Int64,
  options: ReactionOptions,
): Pages<Reaction> {
  const sequenceId = encodeInt64(id, "sequence_id");
  if (sequenceId < 1n) throw invalid("OUT_OF_RANGE", "sequence_id", String(id), "at least 1");
  const request = {
    store,
    timeline: encodeTimeline(conversation),
    user: "seenBy" in options ? encodeUser(encodeText(options.seenBy, "seenBy")) : undefined,
    sequenceId,
    kind: encodeText(options.kind ?? "", "kind"),
    limit: options.pageSize,
  };
  return new Pages(async (token) => {
    const reply = await caller.call(
      "read",
      method.listReactions,
      { ...request, pageToken: encodePageToken(token) },
      options,
    );
    const items = reply.reactions.map(({ kind, user, timeMs }) => ({
      kind,
      user: String(user?.kind.value),
      time: decodeTime(timeMs),
    }));
    return { items, next: decodePageToken(reply.nextPageToken) };
  });
}
