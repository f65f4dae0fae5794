import type { Conversation } from "../calls/conversations.js";
import type { Cursor } from "../calls/cursors.js";
import type { Edited, RecallOptions, Updated, UpdateOptions } from "../calls/edits.js";
import { search, type SearchOptions } from "../calls/search.js";
import type { StreamOptions } from "../calls/tail.js";
import type { Target } from "../calls/target.js";
import type { Changes } from "../data/changes.js";
import type { Entry } from "../data/entries.js";
import { checkOptions } from "../data/options.js";
import { type Query, query } from "../data/queries.js";
import type { Int64 } from "../data/scalars.js";
import { encodeUser } from "../data/timelines.js";
import type { Fields } from "../data/values.js";
import * as names from "../option-names.js";
import type { PageOptions, Pages } from "../pages.js";
import type { Caller, CallOptions } from "../rpc/caller.js";
import { interruptible } from "../rpc/waits.js";
import { Store } from "../store.js";
import { type AnswerOptions, streamAnswer } from "./answers.js";
import * as devices from "./devices.js";
import * as history from "./history.js";
import * as members from "./members.js";
import { noteOwnWrite } from "./own-writes.js";
import { type MessengerRules, setRules } from "./rules.js";
import * as sends from "./sends.js";
import { conversationStoreOf, type MessengerOptions, Setup } from "./setup.js";
import * as signals from "./signals.js";
import * as steps from "./steps.js";
import * as users from "./users.js";

type EditOptions = Omit<UpdateOptions, "announce">;

/** For a first overload, so that options of the type `any` do not choose the one with state. */
type WithoutState = devices.DeviceOptions & { state?: false };

const TYPING_TTL_MS = 6000;

/**
 * Conversations whose messages the cluster delivers to their members' devices, once and in order. It is cheap to make.
 *
 * @typeParam M the shape of its messages, which nothing checks at run time
 */
export class Messenger<M extends object = Fields> {
  /** The conversation store, for meta, receipts and the other calls of a store. */
  readonly store: Store<M>;
  readonly #prefix: string;
  readonly #target: Target;

  constructor(caller: Caller, prefix: string) {
    this.#prefix = prefix;
    this.#target = { caller, store: conversationStoreOf(prefix) };
    this.store = new Store(this.#target);
  }

  /**
   * Creates the stores that are absent. If it fails, repeat it. Stores that an application has fanned out itself are
   * taken over with the members of their membership records; stop the programs that write those first.
   */
  async createStores(options: MessengerOptions = {}): Promise<this> {
    checkOptions(options, names.MESSENGER);
    await new Setup(this.#target.caller, options).run(this.#prefix);
    return this;
  }

  /** Replaces the rules of all conversations; `{}` removes them. Needs the right to manage. */
  async setRules(rules: MessengerRules, options: CallOptions = {}): Promise<void> {
    checkOptions(options, names.CALL);
    checkOptions(rules, names.RULES, "rules");
    return setRules(this.#target, rules, options);
  }

  /** A conversation begins with its first join. */
  async join(conversation: string, join: readonly string[], options: members.MemberOptions<Partial<M>> = {}) {
    checkOptions(options, names.MEMBERS);
    return this.changeMembers(conversation, { ...options, join, leave: [] });
  }

  /** Former members may still read what they could. */
  async leave(conversation: string, leave: readonly string[], options: members.MemberOptions<Partial<M>> = {}) {
    checkOptions(options, names.MEMBERS);
    return this.changeMembers(conversation, { ...options, join: [], leave });
  }

  /**
   * Joins and removes users, in order with the messages. Up to 1,000 change atomically. More take several steps, and
   * no message; after a failure, repeat the call with the error's `key`.
   */
  async changeMembers(
    conversation: string,
    change: members.MemberChange<Partial<M>>,
    options: CallOptions = {},
  ): Promise<members.MembersChanged> {
    checkOptions(options, names.CALL);
    checkOptions(change, names.MEMBER_CHANGE, "change");
    return members.change(this.#target, conversation, { ...change, ...options });
  }

  /**
   * Checks conditions and changes members, roles, meta and messages, all in one atomic step. A step that is refused
   * changes nothing, and the error's `field` names the condition.
   */
  async change(
    conversation: string,
    change: steps.ConversationChange<Partial<M>>,
    options: CallOptions = {},
  ): Promise<steps.ConversationChanged> {
    checkOptions(options, names.CALL);
    checkOptions(change, names.STEP, "change");
    return steps.change(this.#target, conversation, change, options);
  }

  /** The present members, by name. */
  members(conversation: string, options: PageOptions = {}): Pages<string> {
    checkOptions(options, names.PAGE);
    return members.list(this.#target, conversation, options);
  }

  /**
   * Changes the application's fields of a present or former member, such as "muted". It grants no access: a stranger
   * is NOT_A_MEMBER. Guards do not see these fields, so give a role with the `share` of a step.
   */
  async updateMember(
    conversation: string,
    user: string,
    changes: Changes,
    options: members.MemberUpdateOptions = {},
  ): Promise<void> {
    checkOptions(options, names.KEYED);
    checkOptions(changes, names.CHANGES, "changes");
    return members.update(this.#target, conversation, user, changes, options);
  }

  /** Members with their fields and cursors, by name. */
  roster(conversation: string, options: members.RosterOptions = {}): Pages<members.RosterMember> {
    checkOptions(options, names.ROSTER);
    return members.roster(this.#target, conversation, options);
  }

  /** Counts a message's recipients, and those who have read it. */
  async readBy(conversation: string, id: Int64, options: CallOptions = {}): Promise<members.ReadBy> {
    checkOptions(options, names.CALL);
    return members.readBy(this.#target, conversation, id, options);
  }

  async describe(conversation: string, options: CallOptions = {}): Promise<members.ConversationInfo> {
    checkOptions(options, names.CALL);
    return members.describe(this.#target, conversation, options);
  }

  /** Makes messages disappear at this age; 0 keeps them. If there are older ones already, it needs `removeOlder`. */
  async setTtl(
    conversation: string,
    ttlMs: number,
    options: CallOptions & { removeOlder?: boolean } = {},
  ): Promise<void> {
    checkOptions(options, names.TTL);
    return members.setTtl(this.#target, conversation, ttlMs, options);
  }

  /** Later messages disappear at this age; 0 switches it off. Earlier ones keep theirs. */
  async setTimer(conversation: string, timerMs: number, options: CallOptions = {}): Promise<void> {
    checkOptions(options, names.CALL);
    return members.setTimer(this.#target, conversation, timerMs, options);
  }

  /** The message gets the field "sender". Once this resolves, the cluster delivers it. May fail with NOT_A_MEMBER. */
  async send(
    conversation: string,
    sender: string,
    message: M | Omit<M, "sender">,
    options: sends.SendOptions = {},
  ): Promise<sends.Sent> {
    checkOptions(options, names.SEND);
    return sends.send(this.#target, conversation, sender, message, options);
  }

  /** Waits until all through this id is delivered; without one, all that the conversation has now, edits included. */
  async awaitDelivery(conversation: string, id: Int64 = 0, options: CallOptions = {}): Promise<void> {
    checkOptions(options, names.CALL);
    return sends.awaitDelivery(this.#target, conversation, id, options);
  }

  /** Sets these fields of any message, as the system. For a user, take a step with `by`. */
  async edit(conversation: string, id: Int64, fields: Partial<M>, options: EditOptions = {}): Promise<Updated> {
    checkOptions(options, names.MESSAGE_EDIT);
    return this.store.update(conversation, id, { set: fields }, { ...options, announce: true });
  }

  /** Removes any message's content as the system, also from the inboxes. Undefined if another call was first. */
  async recall(
    conversation: string,
    id: Int64,
    options: Omit<RecallOptions, "announce"> = {},
  ): Promise<Edited | undefined> {
    checkOptions(options, names.MESSAGE_RECALL);
    return this.store.tryRecall(conversation, id, { ...options, announce: true });
  }

  /**
   * Adds a member's reaction, such as "like" or an emoji. A message takes any number, of up to 64 kinds, and its entry's
   * `reactions` count them.
   */
  addReaction(
    conversation: string,
    id: Int64,
    user: string,
    kind: string,
    options: CallOptions = {},
  ): Promise<steps.ConversationChanged> {
    return this.change(conversation, { by: user, addReaction: { id, kind } }, options);
  }

  /** Also after the user has left. */
  removeReaction(
    conversation: string,
    id: Int64,
    user: string,
    kind: string,
    options: CallOptions = {},
  ): Promise<steps.ConversationChanged> {
    return this.change(conversation, { removeReaction: { id, user, kind } }, options);
  }

  /** What `addReaction` has added to a message, by kind and user. */
  reactions(conversation: string, id: Int64, options: history.ReactionOptions = {}): Pages<history.Reaction> {
    checkOptions(options, names.REACTIONS);
    return history.reactions(this.#target, conversation, id, options);
  }

  /** Notes that the user has read through this id. The cursor never moves back. */
  async markRead(conversation: string, user: string, id: Int64, options: CallOptions = {}): Promise<Cursor> {
    const cursor = await this.store.cursors.commit(conversation, user, id, options);
    noteOwnWrite(this.#target, conversation, user, { read: cursor.id });
    return cursor;
  }

  /** Deletes up to 1,000 messages for this user alone. */
  async hide(conversation: string, user: string, ids: readonly Int64[], options: CallOptions = {}): Promise<void> {
    checkOptions(options, names.CALL);
    return users.hide(this.#target, conversation, user, { ids }, options);
  }

  /** Hides all messages through this id. */
  async clear(conversation: string, user: string, throughId: Int64, options: CallOptions = {}): Promise<void> {
    checkOptions(options, names.CALL);
    return users.hide(this.#target, conversation, user, { through: throughId }, options);
  }

  /** Makes a former member a stranger, who has nothing of the conversation. CONDITION_FAILED for a present one. */
  async forget(conversation: string, user: string, options: CallOptions = {}): Promise<void> {
    checkOptions(options, names.CALL);
    return users.forget(this.#target, conversation, user, options);
  }

  /**
   * Shows that a member types, for six seconds. Call it again every three while they do. It is the signal "typing".
   * Signals live only in memory.
   */
  async typing(conversation: string, user: string, options: CallOptions = {}): Promise<void> {
    checkOptions(options, names.CALL);
    return this.signal(conversation, user, "typing", { ...options, text: "", ttlMs: TYPING_TTL_MS });
  }

  /** Sets a member's signal, such as "here" for presence. A user may have 4 in a conversation, and all members 200. */
  async signal(conversation: string, user: string, name: string, options: signals.SignalOptions = {}): Promise<void> {
    checkOptions(options, names.SIGNAL);
    const { text, ttlMs } = options;
    await signals.change(this.#target, { conversation, user, name }, { text, ttlMs }, options);
  }

  /** Ends a signal before its time. */
  async clearSignal(conversation: string, user: string, name: string, options: CallOptions = {}): Promise<void> {
    checkOptions(options, names.CALL);
    await signals.change(this.#target, { conversation, user, name }, { clear: true }, options);
  }

  /** The signals of up to 100 of a user's conversations, and again whenever they change. It resumes on any node. */
  signals(
    user: string,
    conversations: readonly string[],
    options: StreamOptions = {},
  ): AsyncGenerator<signals.ConversationSignals, void> {
    checkOptions(options, names.STREAM);
    return interruptible(options.signal, (signal) =>
      signals.tail(this.#target, user, conversations, { ...options, signal }),
    );
  }

  /**
   * Shows an answer while its pieces come, and then sends it as one message with the field "text". Meanwhile it is a
   * signal, which the message names in its field "draft". If the pieces throw, that is cleared and nothing is sent.
   */
  async streamAnswer(
    conversation: string,
    sender: string,
    pieces: AsyncIterable<string> | Iterable<string>,
    options: AnswerOptions<M> = {},
  ): Promise<sends.Sent> {
    checkOptions(options, names.ANSWER);
    return streamAnswer(this.#target, conversation, sender, pieces, options);
  }

  /** What is new for a device. Call again with the page's position while it `hasMore`. */
  sync(user: string, options: WithoutState & CallOptions): Promise<devices.DevicePage<M>>;
  sync(user: string, options: devices.StateOptions & CallOptions): Promise<devices.StatePage<M>>;
  sync(user: string, options?: devices.DeviceOptions & CallOptions): Promise<devices.DevicePage<M>>;
  async sync(user: string, options: devices.AnyOptions & CallOptions = {}): Promise<devices.StatePage<M>> {
    checkOptions(options, names.DEVICE_SYNC);
    return devices.sync<M>(this.#target, user, options);
  }

  /**
   * The pages of `sync` as they come, with an empty one once it has caught up and then every 15 seconds. It opens at
   * the first read, and resumes on any node. Leave the loop, or close the client, to end it.
   */
  tail(user: string, options: WithoutState): AsyncGenerator<devices.DevicePage<M>, void>;
  tail(user: string, options: devices.StateOptions): AsyncGenerator<devices.StatePage<M>, void>;
  tail(user: string, options?: devices.DeviceOptions): AsyncGenerator<devices.DevicePage<M>, void>;
  tail(user: string, options: devices.AnyOptions = {}): AsyncGenerator<devices.StatePage<M>, void> {
    checkOptions(options, names.DEVICE_TAIL);
    return interruptible(options.signal, (signal) => devices.tail<M>(this.#target, user, { ...options, signal }));
  }

  /** The messages that the user may see in a conversation, newest first. NOT_A_MEMBER if the user never was one. */
  history(user: string, conversation: string, options: history.HistoryOptions = {}): Pages<Entry<M>> {
    checkOptions(options, names.HISTORY);
    return history.history<M>(this.#target, user, conversation, options);
  }

  /** One page of the history around a message or a date, as for a search hit. */
  async around(
    user: string,
    conversation: string,
    place: Int64 | Date,
    options: history.AroundOptions = {},
  ): Promise<history.HistoryWindow<M>> {
    checkOptions(options, names.AROUND);
    return history.around<M>(this.#target, user, conversation, place, options);
  }

  /** The delivered messages of all conversations that the user is in, newest first. */
  feed(user: string, options: history.FeedOptions = {}): Pages<Entry<M>> {
    checkOptions(options, names.FEED);
    return history.feed<M>(this.#target, user, options);
  }

  /** The conversations that the user is or was in, newest first. */
  conversations(user: string, options: users.UserListOptions & PageOptions = {}): Pages<Conversation<M>> {
    checkOptions(options, names.USER_LIST);
    return users.conversations<M>(this.#target, user, options);
  }

  /** The number for a badge. The user's own messages are not unread. */
  async unread(user: string, options: users.UserListOptions & CallOptions = {}): Promise<users.UnreadTotal> {
    checkOptions(options, names.UNREAD);
    return users.unread(this.#target, user, options);
  }

  /** Searches what the user may see. A string is what was typed into a search box, for the field "text". */
  search(user: string, wanted: string | Query, options: SearchOptions = {}) {
    checkOptions(options, names.SEARCH);
    const sought =
      typeof wanted === "string" ? query.searchBox("text", wanted) : checkOptions(wanted, "query", "query");
    return search<M>(this.#target, sought, options, encodeUser(user));
  }

  /** Erases a user's inbox, memberships, cursors and reactions, however long that takes. If it fails, repeat it. */
  async eraseUser(user: string, options: users.EraseUserOptions = {}): Promise<users.ErasureReport> {
    checkOptions(options, names.ERASE_USER);
    return users.erase(this.#target, user, options);
  }

  /** Erases a conversation with its members and all copies, and frees its name. If it fails, repeat it. */
  async eraseConversation(
    conversation: string,
    options: CallOptions & { key?: string } = {},
  ): Promise<users.ErasureReport> {
    checkOptions(options, names.KEYED);
    return users.eraseConversation(this.#target, conversation, options);
  }

  /** What waits for delivery, for each partition. */
  async backlog(options: CallOptions = {}): Promise<sends.PartitionBacklog[]> {
    checkOptions(options, names.CALL);
    return sends.backlog(this.#target, options);
  }
}
