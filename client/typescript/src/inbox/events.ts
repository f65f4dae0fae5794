// What an application gives an inbox sync, and what it gets back.
import type { Entry } from "../data/entries.js";
import type { Int64 } from "../data/scalars.js";
import type { Timeline } from "../data/timelines.js";

export interface InboxOptions {
  inbox: { store: string; timeline: Timeline };
  conversationStore: string;
  /** Which entry of a conversation an inbox entry stands for, if any. */
  reference: (entry: Entry) => InboxReference | undefined;
  /** The user's conversations, without a cache. Of one that is missing, the device skips what its inbox lacks. */
  memberships: () => Iterable<Membership> | AsyncIterable<Membership> | Promise<Iterable<Membership>>;
  /** The state of an earlier batch. Without it, the device is new. */
  state?: string | null;
  /** About how many entries a batch has: by default 200, at most 1,000. */
  limit?: number;
}

export interface InboxReference {
  conversation: Timeline;
  id: Int64;
  /** The inbox entry lacks the content, so the original is read. */
  notice?: boolean;
}

/** The ids `(after, through]` of a conversation belong to the user. Give one for each period of membership. */
export interface Membership {
  timeline: Timeline;
  after?: Int64;
  through?: Int64;
}

export type InboxEvent =
  /** The next entry of a conversation, with its timeline and id there. */
  | { type: "delivered"; entry: Entry }
  /** An inbox entry for which `reference` returned undefined. */
  | { type: "own"; entry: Entry }
  /** An inbox entry on which `reference` failed. It is skipped. */
  | { type: "unreadable"; entry: Entry; error: unknown }
  /** An inbox entry that names an id which its conversation lacks. */
  | { type: "unplaced"; entry: Entry }
  /** The conversations are read in place of the inbox, until "back". Own entries that the inbox has lost stay lost. */
  | { type: "fell-back" | "back" }
  /** These ids are gone from the conversation too, or the user has lost access. */
  | { type: "lost"; timeline: Timeline; from: bigint; through: bigint }
  /** The timeline lacks what the device has, and is read again. Discard what you have of it. */
  | { type: "restarted"; store: string; timeline: Timeline };

export interface InboxBatch {
  events: InboxEvent[];
  /** Store it in one transaction with the events. */
  state: string;
  hasMore: boolean;
}
