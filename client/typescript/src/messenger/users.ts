import { type Conversation, conversationPage, decodeCounts } from "../calls/conversations.js";
import type { Target } from "../calls/target.js";
import type { Filter } from "../data/filters.js";
import { decodeTime, encodeInt64, encodeOptionalInt64, type Int64 } from "../data/scalars.js";
import { encodeTimeline, encodeUser } from "../data/timelines.js";
import { encodeMap } from "../data/values.js";
import { promised, unless } from "../errors.js";
import { type EraseResponse, ErasureService } from "../gen/tideline/v1/erasure_pb.js";
import { UserService } from "../gen/tideline/v1/inbox_pb.js";
import { encodePageToken, type PageOptions, Pages } from "../pages.js";
import type { CallOptions } from "../rpc/caller.js";
import { withKey } from "../rpc/keys.js";
import { ownWritesOf } from "./own-writes.js";

export interface MembershipFilter {
  /** Only conversations in which the user's fields match, such as those without "muted". */
  whereMember?: Filter;
}

export interface UserListOptions extends MembershipFilter {
  /**
   * For screens: answers from the user's inbox, so it costs by the answer's size, not by the user's conversations. Messages,
   * edits, recalls and meta then show only once they are delivered. This client's sends and read marks show at once.
   */
  fromInbox?: boolean;
  /** Only entries that match are messages, and can be the last or unread. */
  whereMessage?: Filter;
  /** Up to four further counts of unread messages by name, such as of mentions. `whereMessage` does not limit them. */
  counts?: Record<string, Filter>;
}

export interface UnreadTotal {
  messages: number;
  /** Those with unread messages. */
  conversations: number;
  /** Whether there may be more: counting stops at 1,000 in each conversation. */
  capped: boolean;
  /** Set if `counts` were asked for. */
  counts?: Record<string, number>;
}

export interface EraseUserOptions extends CallOptions {
  /** Also recalls all that the user has sent. */
  withMessages?: boolean;
  /** The request id, by default a random one. */
  key?: string;
}

export interface ErasureReport {
  /** The targets whose restores leave the user out. */
  backupTargets: string[];
  /** Targets that a node of 0.7 could not update, with the reasons. Later nodes fail with ERASURE_BLOCKED instead. */
  missedBackupTargets: Record<string, string>;
  /** Backups until this time may be in targets that neither list has. */
  unlistedBackupsUntil: Date | undefined;
  /** After an erasure in a restored copy: its origin, and the other copies of that. Nothing was erased in them. */
  relatedStores: string[];
}

const { method } = UserService;

export function conversations<M>(
  { caller, store }: Target,
  user: string,
  options: UserListOptions & PageOptions,
): Pages<Conversation<M>> {
  const { fromInbox, pageSize } = options;
  const request = { store, ...encodeSelection(user, options), fromInbox, limit: pageSize ?? 1000 };
  return new Pages(async (token) => {
    const ownWrites = fromInbox ? ownWritesOf({ caller, store }, user) : [];
    const page = { ...request, pageToken: encodePageToken(token), ownWrites };
    const call = (rest: CallOptions) => caller.call("read", method.listUserConversations, page, rest);
    return conversationPage<M>(caller, options, call, options.counts);
  });
}

export async function unread(
  { caller, store }: Target,
  user: string,
  options: UserListOptions & CallOptions,
): Promise<UnreadTotal> {
  const { fromInbox } = options;
  const ownWrites = fromInbox ? ownWritesOf({ caller, store }, user) : [];
  // TotalUnread calls this flag as_delivered.
  const request = { store, ...encodeSelection(user, options), asDelivered: fromInbox, ownWrites };
  const reply = await caller.call("read", method.totalUnread, request, options);
  const { conversations, capped } = reply;
  return { messages: Number(reply.messages), conversations, capped, ...decodeCounts(options.counts, reply.counts) };
}

function encodeSelection(user: string, options: UserListOptions) {
  const { whereMember, whereMessage, counts = {} } = options;
  const named = encodeMap(counts, "counts", (filter) => filter as Filter);
  return { user: encodeUser(user), membershipFilter: whereMember, messageFilter: whereMessage, counts: named };
}

export async function hide(
  { caller, store }: Target,
  conversation: string,
  user: string,
  { ids = [], through }: { ids?: readonly Int64[]; through?: Int64 },
  options: CallOptions,
): Promise<void> {
  const request = {
    store,
    user: encodeUser(user),
    timeline: encodeTimeline(conversation),
    sequenceIds: Array.from(ids, (id, index) => encodeInt64(id, `sequence_ids[${index}]`)),
    throughSequenceId: encodeOptionalInt64(through, "through_sequence_id"),
  };
  await caller.call("repeatable", method.hideMessages, request, options);
}

export async function forget(
  { caller, store }: Target,
  conversation: string,
  user: string,
  options: CallOptions,
): Promise<void> {
  const request = { store, user: encodeUser(user), timeline: encodeTimeline(conversation) };
  await caller.call("repeatable", method.forgetConversation, request, options);
}

export function erase({ caller, store }: Target, user: string, options: EraseUserOptions): Promise<ErasureReport> {
  return withKey(options.key, "request_id", async (requestId) => {
    const request = { store, user: encodeUser(user), withMessages: options.withMessages, requestId };
    for (;;) {
      // The node waits before it gives this answer.
      const reply = await unless("ERASURE_RUNNING", caller.call("repeatable", method.eraseUser, request, options));
      if (reply) return decodeReport(promised(reply.erasure));
    }
  });
}

export function eraseConversation(
  { caller, store }: Target,
  conversation: string,
  options: CallOptions & { key?: string },
): Promise<ErasureReport> {
  return withKey(options.key, "request_id", async (requestId) => {
    const request = { store, timelines: [encodeTimeline(conversation)], requestId };
    for (;;) {
      const reply = await unless(
        "ERASURE_RUNNING",
        caller.call("repeatable", ErasureService.method.erase, request, options),
      );
      if (reply) return decodeReport(reply);
    }
  });
}

function decodeReport(report: EraseResponse): ErasureReport {
  return {
    backupTargets: report.backupTargets,
    missedBackupTargets: Object.fromEntries(report.missedBackupTargets.map(({ target, reason }) => [target, reason])),
    unlistedBackupsUntil: report.unlistedBackupsUntilMs === 0n ? undefined : decodeTime(report.unlistedBackupsUntilMs),
    relatedStores: report.relatedStores,
  };
}
