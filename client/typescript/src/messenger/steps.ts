// One guarded, atomic step of a conversation.
import type { MessageInitShape } from "@bufbuild/protobuf";
import type { Target } from "../calls/target.js";
import { type Changes, encodeChanges } from "../data/changes.js";
import type { Filter } from "../data/filters.js";
import { decodeTime, encodeInt64, encodeOptionalInt64, encodeText, encodeTexts, type Int64 } from "../data/scalars.js";
import { encodeTimeline, encodeUser } from "../data/timelines.js";
import { decodeMessage, encodeMessage, type Fields } from "../data/values.js";
import { invalid } from "../errors.js";
import { Ending, type MessageChangeSchema } from "../gen/tideline/v1/conversation_change_pb.js";
import { MemberService } from "../gen/tideline/v1/members_pb.js";
import type { CallOptions } from "../rpc/caller.js";
import { withKey } from "../rpc/keys.js";
import { noteOwnWrite } from "./own-writes.js";

/** An earlier message, and what must hold of it; else CONDITION_FAILED. */
export interface MessageTarget {
  id: Int64;
  onlyIf?: Filter;
  /** With `by`, only that user's messages change, except for counters and their own reactions. This forbids those too. */
  onlyOwn?: boolean;
  /** Lets `by` change the messages of others if their shared fields match, as an admin's do. */
  onlyOwnOr?: Filter;
}

/** A reaction to an earlier message. */
export interface ReactionTarget extends MessageTarget {
  kind: string;
  /** By default `by`. */
  user?: string;
}

/** The parts take effect in the order in which they stand here. Give at most one of those about an earlier message. */
export interface ConversationChange<M = Fields> {
  /** Who acts, and sends `message`. They must be a member; else NOT_A_MEMBER. Leave it out for a step of the system. */
  by?: string;
  /** The shared fields of `by` must match; else CONDITION_FAILED. It does not see the fields of `updateMember`. */
  ifMember?: Filter;
  /** The conversation's meta must match. Absent meta has no fields. */
  ifMeta?: Filter;
  /** The conversation must not exist yet. `by` must then join. */
  ifNew?: boolean;
  /** The shared fields of each user in `share`, `leave` and `ban` must match. Whoever is no member has no fields. */
  ifTargets?: Filter;
  /** Takes the step whatever `setRules` has set. */
  ignoreRules?: boolean;
  /** Lifts bans. These users may also be in `join`. */
  unban?: readonly string[];

  join?: readonly string[];
  /** Those who join may also read and search the earlier messages. */
  withHistory?: boolean;
  /** By member, changes of the shared fields that guards can check, such as a role. They end when the member leaves. */
  share?: Record<string, Changes>;
  meta?: Changes;
  /** `keepEarlier` keeps what it replaces in the entry's `earlier`, up to so many versions. `purgeEarlier` empties that. */
  edit?: MessageTarget & Changes & { keepEarlier?: number; purgeEarlier?: boolean };
  /** Empties the entry's `earlier`, and changes nothing else. */
  purgeEarlier?: MessageTarget;
  recall?: MessageTarget & { keep?: readonly string[] };
  delete?: MessageTarget;
  addReaction?: ReactionTarget;
  removeReaction?: ReactionTarget;
  message?: M;
  /** The message disappears at this age. */
  ttlMs?: number;
  leave?: readonly string[];
  /** Removes those who are members, and keeps all of them out: their joins and reactions are CONDITION_FAILED. */
  ban?: readonly string[];
  /** All members leave, and later joins and messages are CONVERSATION_CLOSED. "dissolve" also deletes all content. */
  end?: "close" | "dissolve";

  /** The request id, by default a random one. A repetition gets the first answer, whatever the guard would say now. */
  key?: string;
}

export interface ConversationChanged {
  /** Of the message, as the next. */
  id: bigint | undefined;
  time: Date | undefined;
  /** How many users have joined, left, gained history or got other shared fields. */
  changedCount: number;
  memberCount: number;
  /** The results of the increments in `edit` and in `meta`. */
  editSums: Fields;
  metaSums: Fields;
  /** Whether the reaction has changed anything, and how many of its kind the message now has. */
  reactionChanged: boolean;
  reactionCount: number;
  /** Whether the key was used before, so that this call has written nothing. */
  duplicate: boolean;
}

const OF_MESSAGE = ["edit", "purgeEarlier", "recall", "delete", "addReaction", "removeReaction"] as const;
const ENDINGS = new Map([
  [undefined, Ending.UNSPECIFIED],
  ["close", Ending.CLOSE],
  ["dissolve", Ending.DISSOLVE],
]);

export async function change(
  { caller, store }: Target,
  conversation: string,
  given: ConversationChange<object>,
  options: CallOptions,
): Promise<ConversationChanged> {
  const request = { store, timeline: encodeTimeline(conversation), ...encodeStep(given) };
  const reply = await withKey(given.key, "request_id", (requestId) =>
    caller.call("repeatable", MemberService.method.changeConversation, { ...request, requestId }, options),
  );
  if (given.by !== undefined && reply.sequenceId) {
    noteOwnWrite({ caller, store }, conversation, given.by, { sent: reply.sequenceId });
  }
  return {
    id: reply.sequenceId || undefined,
    time: reply.sequenceId ? decodeTime(reply.appendTimeMs) : undefined,
    changedCount: reply.changedCount,
    memberCount: Number(reply.memberCount),
    editSums: decodeMessage(reply.updateSums),
    metaSums: decodeMessage(reply.metaSums),
    reactionChanged: reply.reactionChanged,
    reactionCount: Number(reply.reactionCount),
    duplicate: reply.duplicate,
  };
}

function encodeStep(given: ConversationChange<object>) {
  const ending = ENDINGS.get(given.end);
  if (ending === undefined) throw invalid("OUT_OF_RANGE", "end", String(given.end), "close or dissolve");
  const users = (names: readonly string[] = [], field: string) =>
    [...new Set(encodeTexts(names, field))].map((user) => encodeUser(user));
  return {
    guard: {
      // A user who is undefined by mistake must not act as the system.
      user: "by" in given ? encodeUser(encodeText(given.by, "by")) : undefined,
      memberFilter: given.ifMember,
      metaFilter: given.ifMeta,
      isNew: given.ifNew,
      targetFilter: given.ifTargets,
      ignoreRules: given.ignoreRules,
    },
    join: users(given.join, "join"),
    remove: users(given.leave, "leave"),
    ban: users(given.ban, "ban"),
    unban: users(given.unban, "unban"),
    withHistory: given.withHistory,
    members: Object.entries(given.share ?? {}).map(([user, changes]) => ({
      user: encodeUser(user),
      operations: encodeChanges(changes, true).operations,
    })),
    meta: encodeChanges(given.meta ?? {}, true).operations,
    update: encodeUpdate(given),
    message: given.message && encodeMessage(given.message, "message"),
    messageTtlMs: encodeOptionalInt64(given.ttlMs, "ttlMs"),
    ending,
  };
}

function encodeUpdate(given: ConversationChange<object>): MessageInitShape<typeof MessageChangeSchema> | undefined {
  const named = OF_MESSAGE.filter((name) => given[name] !== undefined);
  if (named.length > 1) throw invalid("MALFORMED_REQUEST", "change", named.join(" and "), "only one of these");

  const { edit, recall } = given;
  if (edit) {
    const { keepEarlier, purgeEarlier } = edit;
    const { operations } = encodeChanges(edit, true);
    return { ...encodeTarget(edit, "edit"), operations, keepEarlier, purgeEarlier };
  }
  if (given.purgeEarlier) return { ...encodeTarget(given.purgeEarlier, "purgeEarlier"), purgeEarlier: true };
  if (recall) {
    const keepFields = encodeTexts(recall.keep ?? [], "recall.keep");
    return { ...encodeTarget(recall, "recall"), recall: true, keepFields };
  }
  if (given.addReaction) return encodeReaction(given.addReaction, "addReaction", false);
  if (given.removeReaction) return encodeReaction(given.removeReaction, "removeReaction", true);
  return given.delete && { ...encodeTarget(given.delete, "delete"), delete: true };
}

function encodeReaction(target: ReactionTarget, field: string, remove: boolean) {
  const user = "user" in target ? encodeUser(encodeText(target.user, `${field}.user`)) : undefined;
  const reaction = { kind: encodeText(target.kind, `${field}.kind`), user, remove };
  return { ...encodeTarget(target, field), reaction };
}

function encodeTarget(target: MessageTarget, field: string) {
  return {
    sequenceId: encodeInt64(target.id, `${field}.id`),
    condition: target.onlyIf,
    onlyOwn: target.onlyOwnOr ? true : target.onlyOwn,
    orMember: target.onlyOwnOr,
  };
}
