import type { Target } from "../calls/target.js";
import { type Changes, encodeChanges } from "../data/changes.js";
import type { Filter } from "../data/filters.js";
import { encodeInt64, encodeOptionalInt64, encodeTexts, type Int64 } from "../data/scalars.js";
import { encodeTimeline, encodeUser } from "../data/timelines.js";
import { decodeMessage, encodeMessage, type Fields } from "../data/values.js";
import { invalid, TidelineError } from "../errors.js";
import { MemberService } from "../gen/tideline/v1/members_pb.js";
import { decodePageToken, encodePageToken, type PageOptions, Pages } from "../pages.js";
import type { CallOptions } from "../rpc/caller.js";
import { withOutcome } from "../rpc/failures.js";
import { withKey } from "../rpc/keys.js";

export interface MemberOptions<M = Fields> extends CallOptions {
  /** Those who join may also read and search the earlier messages. These are not delivered. */
  withHistory?: boolean;
  /** Such as "Ana joined": the first message of those who join, and the last of those who leave. */
  message?: M;
  /** The request id of up to 120 bytes, by default a random one. */
  key?: string;
}

export interface MemberChange<M = Fields> extends MemberOptions<M> {
  join?: readonly string[];
  leave?: readonly string[];
}

export interface MembersChanged {
  /** Of the message, which is appended only if anything changes. */
  id: bigint | undefined;
  changedCount: number;
  memberCount: number;
}

export interface MemberUpdateOptions extends CallOptions {
  /** The request id, by default a random one. */
  key?: string;
}

export interface RosterOptions extends PageOptions {
  /** Those who were members when the message with this id was sent, instead of the present ones. */
  at?: Int64;
  /** Only members whose shared fields match, such as a role. Needs cluster version 0.8. */
  whereShared?: Filter;
  /** Only members whose own fields match, such as "muted". */
  whereMember?: Filter;
  /** Only members who got the message `at`, or else the newest, and have not read it. */
  unread?: boolean;
  /** Leaves out who has sent the message `at`, which gives its recipients. */
  withoutSender?: boolean;
  /** Instead of the members, the banned users. */
  banned?: boolean;
}

export interface RosterMember {
  user: string;
  /** Their own fields, which `updateMember` sets, such as "muted". An end user sees none. */
  fields: Fields;
  /** The id through which they have read; 0 without a cursor. */
  cursor: bigint;
  /** False if they have left since the message `at`. */
  present: boolean;
  /** The fields that `change` has shared, such as a role. Set if there are any. */
  shared?: Fields;
  /** Set while `change` has banned them. */
  banned?: true;
}

export interface ReadBy {
  /** The recipients who have read through the message. */
  read: number;
  /** The members when it was sent, without its sender. */
  recipients: number;
}

export interface ConversationInfo {
  memberCount: number;
  /** Whether devices read it directly, instead of copies in their inboxes. */
  large: boolean;
  /** 0 for none. */
  ttlMs: number;
  /** Set while the conversation has a timer. */
  timerMs?: number;
  /** Set once it is closed or dissolved. */
  closed?: true;
}

const { method } = MemberService;

/** What a node takes in one call. */
const USERS_MAX = 1000;

export function change(
  { caller, store }: Target,
  conversation: string,
  given: MemberChange<object>,
): Promise<MembersChanged> {
  return withKey(given.key, "request_id", async (key) => {
    const common = { store, timeline: encodeTimeline(conversation), withHistory: given.withHistory };
    const result: MembersChanged = { id: undefined, changedCount: 0, memberCount: 0 };
    try {
      for (const step of stepsOf(given, key)) {
        const reply = await caller.call("repeatable", method.changeMembers, { ...common, ...step }, given);
        result.id = reply.sequenceId || undefined;
        result.changedCount += reply.changedCount;
        result.memberCount = Number(reply.memberCount);
      }
    } catch (error) {
      throw error instanceof TidelineError && result.changedCount > 0 ? withOutcome(error, true) : error;
    }
    return result;
  });
}

/** Those who leave come first, or a group could become large by replacing its members. */
function stepsOf({ join = [], leave = [], message }: MemberChange<object>, key: string) {
  const leaving = new Set(encodeTexts(leave, "leave"));
  const both = encodeTexts(join, "join").find((user) => leaving.has(user));
  if (both !== undefined) throw invalid("MALFORMED_REQUEST", "join", both, "a user who does not also leave");
  const users = [...leaving, ...new Set(join)];
  if (message && users.length > USERS_MAX) {
    throw invalid("TOO_MANY", "users", String(users.length), `at most ${USERS_MAX} with a message; send it separately`);
  }
  const length = Math.max(1, Math.ceil(users.length / USERS_MAX));
  return Array.from({ length }, (_, index) => {
    const part = users.slice(index * USERS_MAX, (index + 1) * USERS_MAX);
    return {
      remove: part.filter((user) => leaving.has(user)).map((user) => encodeUser(user)),
      join: part.filter((user) => !leaving.has(user)).map((user) => encodeUser(user)),
      message: message && encodeMessage(message, "message"),
      requestId: index === 0 ? key : `${key}/${index}`,
    };
  });
}

export function list({ caller, store }: Target, conversation: string, options: PageOptions): Pages<string> {
  const request = { store, timeline: encodeTimeline(conversation), limit: options.pageSize };
  return new Pages(async (token) => {
    const page = { ...request, pageToken: encodePageToken(token) };
    const reply = await caller.call("read", method.listMembers, page, options);
    return { items: reply.users.map(({ kind }) => String(kind.value)), next: decodePageToken(reply.nextPageToken) };
  });
}

export async function update(
  { caller, store }: Target,
  conversation: string,
  user: string,
  changes: Changes,
  options: MemberUpdateOptions,
): Promise<void> {
  const { operations } = encodeChanges(changes, true);
  const request = { store, timeline: encodeTimeline(conversation), user: encodeUser(user), operations };
  await withKey(options.key, "request_id", (requestId) =>
    caller.call("repeatable", method.updateMember, { ...request, requestId }, options),
  );
}

export function roster({ caller, store }: Target, conversation: string, options: RosterOptions): Pages<RosterMember> {
  const request = {
    store,
    timeline: encodeTimeline(conversation),
    atSequenceId: encodeOptionalInt64(options.at, "at"),
    filter: options.whereMember,
    sharedFilter: options.whereShared,
    unreadOnly: options.unread,
    withoutSender: options.withoutSender,
    banned: options.banned,
    limit: options.pageSize,
  };
  return new Pages(async (token) => {
    const page = { ...request, pageToken: encodePageToken(token) };
    const reply = await caller.call("read", method.queryMembers, page, options);
    // A node of 0.7 ignores the filter, and lists all members.
    if (options.whereShared && !reply.testedShared) {
      const message = "the option whereShared needs cluster version 0.8; upgrade every node, then finalize";
      throw new TidelineError("FEATURE_NOT_ACTIVE", message, { limit: "0.8" });
    }
    const items = reply.members.map(({ user, fields, cursorSequenceId, present, shared, banned }) => ({
      user: String(user?.kind.value),
      fields: decodeMessage(fields),
      cursor: cursorSequenceId,
      present,
      ...(shared && shared.fields.length > 0 && { shared: decodeMessage(shared) }),
      ...(banned && { banned }),
    }));
    return { items, next: decodePageToken(reply.nextPageToken) };
  });
}

export async function readBy(
  { caller, store }: Target,
  conversation: string,
  id: Int64,
  options: CallOptions,
): Promise<ReadBy> {
  const atSequenceId = encodeInt64(id, "at_sequence_id");
  const request = { store, timeline: encodeTimeline(conversation), atSequenceId, withoutSender: true, countOnly: true };
  const sum = { read: 0, recipients: 0 };
  let pageToken = encodePageToken();
  do {
    const reply = await caller.call("read", method.queryMembers, { ...request, pageToken }, options);
    sum.read += reply.readCount;
    sum.recipients += reply.memberCount;
    pageToken = reply.nextPageToken;
  } while (pageToken.length > 0);
  return sum;
}

export async function describe(
  { caller, store }: Target,
  conversation: string,
  options: CallOptions,
): Promise<ConversationInfo> {
  const request = { store, timeline: encodeTimeline(conversation), limit: 1 };
  const { memberCount, large, ttlMs, timerMs, closed } = await caller.call(
    "read",
    method.listMembers,
    request,
    options,
  );
  return {
    memberCount: Number(memberCount),
    large,
    ttlMs: Number(ttlMs),
    ...(timerMs > 0n && { timerMs: Number(timerMs) }),
    ...(closed && { closed }),
  };
}

export async function setTtl(
  { caller, store }: Target,
  conversation: string,
  ttlMs: number,
  options: CallOptions & { removeOlder?: boolean },
): Promise<void> {
  const { removeOlder } = options;
  const request = { store, timeline: encodeTimeline(conversation), ttlMs: encodeInt64(ttlMs, "ttlMs"), removeOlder };
  await caller.call("repeatable", method.setConversationTtl, request, options);
}

export async function setTimer(
  { caller, store }: Target,
  conversation: string,
  timerMs: number,
  options: CallOptions,
): Promise<void> {
  const request = { store, timeline: encodeTimeline(conversation), timerMs: encodeInt64(timerMs, "timerMs") };
  await caller.call("repeatable", method.setMessageTimer, request, options);
}
