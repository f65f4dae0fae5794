import { checkOptions } from "../data/options.js";
import * as names from "../option-names.js";
import { describeStore } from "../calls/stores.js";
import type { Entry } from "../data/entries.js";
import type { Int64 } from "../data/scalars.js";
import type { Fields } from "../data/values.js";
import { invalid, promised, TidelineError, unless } from "../errors.js";
import { Pages } from "../pages.js";
import type { Caller, CallOptions } from "../rpc/caller.js";
import { chooseKey } from "../rpc/keys.js";
import type { FeedOptions, HistoryOptions } from "./history.js";
import { Messenger } from "./messenger.js";
import { FEED, hasMark, type MessengerOptions, Setup } from "./setup.js";
import type { ConversationChanged } from "./steps.js";
import type { ErasureReport } from "./users.js";

export interface PostOptions extends CallOptions {
  /** Posts once, however often the call is repeated with this key. By default a random one. */
  key?: string;
  /** The post disappears at this age. */
  ttlMs?: number;
}

export interface Posted {
  /** Among the author's posts. */
  id: bigint;
  time: Date;
  duplicate: boolean;
}

/**
 * Authors, their followers, and home feeds. Calls fail with CONDITION_FAILED unless its `createStores` has marked
 * the stores as those of a feed, because following a chat would open it to a stranger.
 *
 * @typeParam M the shape of its posts, which nothing checks at run time
 */
export class Feed<M extends object = Fields> {
  /** Each author is a conversation of it. Use it for edits, recalls, search, reactions' pages and live updates. */
  readonly messenger: Messenger<M>;

  readonly #caller: Caller;
  readonly #prefix: string;
  #isKnownAsFeed = false;

  constructor(caller: Caller, prefix: string) {
    this.messenger = new Messenger(caller, prefix);
    this.#caller = caller;
    this.#prefix = prefix;
  }

  /** As the messenger's. An author with more followers than `fanOutMembersMax` is merged at each read. */
  async createStores(options: MessengerOptions = {}): Promise<this> {
    await this.messenger.createStores(options);
    await new Setup(this.#caller, options).markAsFeed(this.messenger.store.name);
    return this;
  }

  /** Adds the author's posts to the user's home feed, the earlier ones too. It may be repeated. */
  async follow(user: string, author: string, options: CallOptions = {}): Promise<void> {
    await this.#requireFeed(options);
    await this.messenger.change(author, { join: [user], withHistory: true }, options);
    await this.messenger.awaitDelivery(author, 0, options);
  }

  /** Takes the author's posts out of the user's home feed. It may be repeated. */
  async unfollow(user: string, author: string, options: CallOptions = {}): Promise<void> {
    await this.#requireFeed(options);
    await this.messenger.change(author, { leave: [user] }, options);
    await this.messenger.forget(author, user, options);
  }

  /** The post gets the field "sender". It reaches the author's own home feed too. */
  async post(author: string, post: M | Omit<M, "sender">, given: PostOptions = {}): Promise<Posted> {
    checkOptions(given, names.POST);
    const { key, ttlMs, ...options } = given;
    await this.#requireFeed(options);
    const step = { by: author, message: post as Partial<M>, ttlMs, key: chooseKey(key, "request_id") };
    let done = await unless("NOT_A_MEMBER", this.messenger.change(author, step, options));
    if (!done) {
      await this.messenger.change(author, { join: [author], withHistory: true }, options);
      done = await this.messenger.change(author, step, options);
    }
    return { id: promised(done.id), time: promised(done.time), duplicate: done.duplicate };
  }

  /** The posts of all whom the user follows, newest first. An entry's `timeline` is its author. */
  home(user: string, options: FeedOptions = {}): Pages<Entry<M>> {
    return this.messenger.feed(user, options);
  }

  /** An author's public page as any user sees it, with that user's own reactions. For accounts. */
  posts(user: string, author: string, options: HistoryOptions = {}): Pages<Entry<M>> {
    checkOptions(options, names.HISTORY);
    if (options.asVisitor === false) throw invalid("OUT_OF_RANGE", "asVisitor", "false", "true or left out");
    const pages = this.messenger.history(user, author, { ...options, asVisitor: true });
    const { signal, timeoutMs, traceparent } = options;
    return new Pages(async (token) => {
      await this.#requireFeed({ signal, timeoutMs, traceparent });
      return pages.page(token);
    });
  }

  /** As the messenger's, but the user need not follow the author. */
  async addReaction(
    author: string,
    id: Int64,
    user: string,
    kind: string,
    options: CallOptions = {},
  ): Promise<ConversationChanged> {
    await this.#requireFeed(options);
    return this.messenger.change(author, { addReaction: { id, user, kind } }, options);
  }

  removeReaction(
    author: string,
    id: Int64,
    user: string,
    kind: string,
    options: CallOptions = {},
  ): Promise<ConversationChanged> {
    return this.messenger.removeReaction(author, id, user, kind, options);
  }

  /** Erases a user as a follower and as an author: also their posts, profile and followers. If it fails, repeat it. */
  async eraseUser(user: string, options: CallOptions = {}): Promise<ErasureReport> {
    await this.#requireFeed(options);
    await this.messenger.eraseConversation(user, options);
    return this.messenger.eraseUser(user, { ...options, withMessages: true });
  }

  async #requireFeed(options: CallOptions): Promise<void> {
    checkOptions(options, names.CALL);
    const { name: store } = this.messenger.store;
    this.#isKnownAsFeed ||= hasMark(await describeStore({ caller: this.#caller, store }, options), FEED);
    if (this.#isKnownAsFeed) return;
    const advice = `if it is meant to be one, call the feed's createStores, or run: tideline messenger create ${this.#prefix} --feed`;
    throw new TidelineError("CONDITION_FAILED", `store ${store} is not a feed; ${advice}`, {
      field: "store",
      value: store,
    });
  }
}
