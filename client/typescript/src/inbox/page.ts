// Puts one page of an inbox into the order of the conversations.
import { heads, type Synced } from "../calls/reads.js";
import { scan } from "../calls/scan.js";
import type { Entry } from "../data/entries.js";
import { encodeInt64 } from "../data/scalars.js";
import { decodeTimeline, encodeTimeline, keyOf } from "../data/timelines.js";
import type { Fields } from "../data/values.js";
import { BatchError, invalid, TidelineError } from "../errors.js";
import type { InboxEvent } from "./events.js";
import type { Named, Pull } from "./pull.js";
import { END, max, min, Ranges } from "./ranges.js";

/** A conversation that the page names. */
interface Conversation extends Named {
  /** The smallest and largest id that it names there. */
  first: bigint;
  last: bigint;
  /** By their id in the conversation. Of concurrent messages, the later one may be first in the inbox. */
  copies: Map<bigint, Entry>;
}

interface Reference {
  type: "reference";
  entry: Entry;
  conversation: Conversation;
  id: bigint;
}

/** Delivers the page, or its beginning if the pull becomes full. Returns whether there is more. */
export async function deliverPage(pull: Pull, inbox: Synced<Fields>): Promise<boolean> {
  const conversations = new Map<string, Conversation>();
  const items = inbox.entries.map((entry) => understand(pull, entry, conversations));
  await tellRestarts(pull, [...conversations.values()]);
  for (const item of items) {
    if (pull.events.length >= pull.limit) return true;
    if (item.type !== "reference") pull.events.push(item);
    else if (!(await deliverThrough(pull, item))) return true;
    pull.state.inbox = item.entry.id;
  }
  pull.state.inbox = max(pull.state.inbox, inbox.after);
  return inbox.coverage.hasMore;
}

function understand(pull: Pull, entry: Entry, conversations: Map<string, Conversation>) {
  try {
    const reference = pull.options.reference(entry);
    if (!reference) return { type: "own", entry } satisfies InboxEvent;
    const id = encodeInt64(reference.id, "reference.id");
    if (id < 1n || id === END) throw invalid("OUT_OF_RANGE", "reference.id", String(id), `1..${END - 1n}`);
    const named = encodeTimeline(reference.conversation, "reference.conversation");
    const key = keyOf(named);
    const conversation = conversations.get(key) ?? {
      key,
      timeline: decodeTimeline(named),
      first: id,
      last: id,
      copies: new Map<bigint, Entry>(),
    };
    conversations.set(key, conversation);
    conversation.first = min(conversation.first, id);
    conversation.last = max(conversation.last, id);
    if (!reference.notice) conversation.copies.set(id, entry);
    return { type: "reference", entry, conversation, id } satisfies Reference;
  } catch (error) {
    return { type: "unreadable", entry, error } satisfies InboxEvent;
  }
}

/** An id that the device has is a late copy, unless the conversation began anew, which its head tells. */
async function tellRestarts(pull: Pull, conversations: Conversation[]): Promise<void> {
  const known = conversations.filter((conversation) => conversation.first <= pull.position(conversation));
  const timelines = known.map(({ timeline }) => timeline);
  const found = await heads(pull.conversations, timelines, pull.call).catch((error: unknown) => {
    // The user may have lost access to one of them. The others are asked about at their next late copy.
    if (error instanceof TidelineError && error.reason === "PERMISSION_DENIED") {
      return error instanceof BatchError ? (error as BatchError<{ lastId: bigint }>).outcomes : [];
    }
    throw error;
  });
  for (const [index, conversation] of known.entries()) {
    const head = found[index];
    if (!head || head instanceof TidelineError || head.lastId >= pull.position(conversation)) continue;
    if (pull.isBeyond(conversation, head.lastId, await pull.ranges(conversation))) restart(pull, conversation);
  }
}

function restart(pull: Pull, conversation: Conversation): void {
  pull.restart(conversation);
  // They may stand for lost entries.
  conversation.copies.clear();
}

/** Delivers the entry and all of its conversation that comes before it. Returns false if the pull became full. */
async function deliverThrough(pull: Pull, reference: Reference): Promise<boolean> {
  const { conversation, id } = reference;
  const { key, timeline, copies } = conversation;
  const rangesNow = async () => {
    const known = pull.state.positions.get(key);
    if (known !== undefined && (id <= known || (id === known + 1n && copies.has(id)))) return Ranges.ALL;
    // Where nobody says when the user joined, it was before the first entry that reached them.
    return pull.ranges(conversation, known === undefined ? Ranges.after(id - 1n) : Ranges.ALL);
  };
  for (;;) {
    const ranges = await rangesNow();
    const { after, through } = ranges.next(pull.position(conversation));
    if (after >= id) return true;
    if (pull.events.length >= pull.limit) return false;
    const copy = copies.get(after + 1n);
    if (copy) {
      pull.events.push({ type: "delivered", entry: { ...copy, timeline, id: after + 1n } });
      pull.state.positions.set(key, after + 1n);
    } else if (!(await readGap(pull, conversation, ranges, after, min(through, conversation.last)))) {
      // A read shows every acknowledged write. So this id was not written, or it came after the user left.
      await pull.memberships("anew");
      if ((await pull.ranges(conversation)).includes(id))
        pull.events.push({ type: "unplaced", entry: reference.entry });
      return true;
    }
  }
}

/**
 * Reads on to the last id that the page names, because a MONOTONIC store has a gap before every entry. Returns false
 * if the conversation has nothing after the position.
 */
async function readGap(pull: Pull, conversation: Conversation, ranges: Ranges, after: bigint, through: bigint) {
  const range = { from: after + 1n, to: through + 1n, pageSize: pull.limit - pull.events.length };
  let page;
  try {
    // The page's coverage tells what is gone.
    const options = { ...pull.call, ...range, onGap: () => undefined };
    page = await scan<Fields>(pull.conversations, conversation.timeline, options).page();
  } catch (error) {
    // A refusal alone may be a mistake in the policy, for which nothing must be given up.
    const isRefused = error instanceof TidelineError && error.reason === "PERMISSION_DENIED";
    if (!isRefused || (await pull.memberships("anew")).has(conversation.key)) throw error;
    const nextCopy = [...conversation.copies.keys()].filter((id) => id > after).reduce(min, through + 1n);
    pull.events.push({ type: "lost", timeline: conversation.timeline, from: after + 1n, through: nextCopy - 1n });
    pull.state.positions.set(conversation.key, nextCopy - 1n);
    return true;
  }
  if (pull.isRewound(conversation, after, page.coverage, ranges)) {
    restart(pull, conversation);
    return true;
  }
  // A scan covers all that is trimmed, also beyond its range.
  const nextId = min(page.coverage.nextId, through + 1n);
  pull.take(conversation, after, ranges, page.items, { ...page.coverage, nextId });
  return nextId > after + 1n;
}
