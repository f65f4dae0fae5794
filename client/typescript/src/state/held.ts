// What a device holds of one conversation, and how events and time change it.
import { type Conversation, sharedOf } from "../calls/conversations.js";
import type { Entry } from "../data/entries.js";
import type { Fields } from "../data/values.js";
import { promised } from "../errors.js";
import type { DeviceEvent, StatePage } from "../messenger/devices.js";
import type { ConversationView } from "../messenger/state-events.js";

/** A row of a device's list. */
export interface DeviceConversation<M = Fields>
  extends Omit<Conversation<M>, "coverage" | "error">, Omit<ConversationView<M>, "row" | "removed"> {
  timeline: string;
}

/** `filteredOut` is as in its event. */
type HeldEntry<M> = Entry<M> & { filteredOut?: true };

export interface Held<M> {
  /** Undefined until the first state. It is replaced, never changed, because programs keep it. */
  row?: DeviceConversation<M>;
  /** Oldest first. None is missing between them. */
  messages: HeldEntry<M>[];
  unconfirmed: boolean;
}

/** Where a node stops counting. */
const UNREAD_MAX = 1000;

export function applyEvent<M>(held: Held<M>, user: string, event: StatePage<M>["events"][number]): void {
  switch (event.kind) {
    case "message":
      add(held, user, entryOf(event));
      break;
    case "changed":
      replace(held, entryOf(event));
      break;
    case "deleted":
      remove(held, (id) => id === event.id);
      break;
    case "rewound":
      remove(held, (id) => id > event.id);
      break;
    case "skipped":
      held.messages = held.messages.filter(({ id }) => id > event.id);
      break;
    case "state":
      confirm(held, event.conversation, event.state);
      break;
  }
}

function entryOf<M>({ entry, filteredOut }: DeviceEvent<M>): HeldEntry<M> {
  return filteredOut ? { ...promised(entry), filteredOut } : promised(entry);
}

/** Whether it can be the last message, or unread. */
function isListed<M>({ recalled, filteredOut }: HeldEntry<M>): boolean {
  return !recalled && !filteredOut;
}

function add<M>(held: Held<M>, user: string, entry: Entry<M>): void {
  held.messages.push(entry);
  const { row } = held;
  if (!row || !isListed(entry)) return;
  const unread = row.unread + (isSentBy(user, row, entry) ? 0 : 1);
  held.row = { ...row, lastMessage: entry, ...capped(unread, row.unreadCapped) };
}

function replace<M>(held: Held<M>, entry: Entry<M>): void {
  const index = held.messages.findLastIndex(({ id }) => id === entry.id);
  if (index >= 0) held.messages[index] = entry;
  if (held.row?.lastMessage?.id === entry.id) held.row = { ...held.row, lastMessage: entry };
}

/** A state follows if the row has changed, but perhaps in a later page. Removed text must not wait for it. */
function remove<M>(held: Held<M>, isGone: (id: bigint) => boolean): void {
  held.messages = held.messages.filter(({ id }) => !isGone(id));
  if (held.row?.lastMessage && isGone(held.row.lastMessage.id)) {
    held.row = { ...held.row, lastMessage: lastOf(held.messages) };
  }
}

function confirm<M>(held: Held<M>, timeline: string, { row, removed, ...settings }: ConversationView<M>): void {
  const { lastMessage, unread, unreadCapped, cursor, meta, membership } = row;
  held.messages = held.messages.filter(({ id }) => !removed.some(({ after, through }) => id > after && id <= through));
  held.row = {
    timeline,
    lastMessage,
    unread,
    unreadCapped,
    cursor,
    meta,
    membership,
    ...sharedOf(membership),
    ...settings,
  };
  held.unconfirmed = false;
}

/** What is left at a time. The row follows too, because an offline device and a store's TTL get no event. */
export function unexpired<M>(held: Held<M>, user: string, nowMs: number): Held<M> {
  const { row } = held;
  const isLive = (entry: Entry<M>) => expiryMs(held, entry) > nowMs;
  const expired = entriesOf(held).filter((entry) => !isLive(entry));
  if (expired.length === 0) return held;
  const messages = held.messages.filter(isLive);
  if (!row) return { ...held, messages };

  const countUnread = (entries: Entry<M>[]) =>
    entries.filter((entry) => row.member && entry.id > row.cursor && isListed(entry) && !isSentBy(user, row, entry))
      .length;
  // Once a message is too old for the conversation, so are all that the device has skipped before it.
  const holdsAll = row.ttlMs > 0 && expired.some(({ time }) => time.getTime() + row.ttlMs <= nowMs);
  const counts = holdsAll
    ? capped(countUnread(messages), false)
    : capped(Math.max(countUnread(messages), row.unread - countUnread(expired)), row.unreadCapped);
  const lastMessage = row.lastMessage && isLive(row.lastMessage) ? row.lastMessage : lastOf(messages);
  return { ...held, messages, row: { ...row, lastMessage, ...counts } };
}

/** With at most so many messages in all. Each conversation keeps its last ones, as after a "skipped" event. */
export function withNewest<M>(all: [string, Held<M>][], messagesMax: number): [string, Held<M>][] {
  const times = all.flatMap(([name, { messages }]) => messages.map(({ time }) => ({ name, ms: time.getTime() })));
  if (times.length <= messagesMax) return all;
  const counts = new Map<string, number>();
  for (const { name } of times.sort((a, b) => b.ms - a.ms).slice(0, messagesMax)) {
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return all.map(([name, held]) => [
    name,
    { ...held, messages: held.messages.slice(held.messages.length - (counts.get(name) ?? 0)) },
  ]);
}

/** The messages, and the row's last one if that was skipped. */
export function entriesOf<M>({ row, messages }: Held<M>): Entry<M>[] {
  const last = row?.lastMessage;
  return last && !messages.findLast(({ id }) => id === last.id) ? [last, ...messages] : messages;
}

/** Infinity for never. */
export function expiryMs<M>({ row }: Held<M>, { time, ttlMs = Infinity }: Entry<M>): number {
  return time.getTime() + (row?.ttlMs ? Math.min(ttlMs, row.ttlMs) : ttlMs);
}

function lastOf<M>(messages: Entry<M>[]): Entry<M> | undefined {
  return messages.findLast(isListed);
}

function isSentBy<M>(user: string, { senderField }: DeviceConversation<M>, { message }: Entry<M>): boolean {
  return (message as Fields)[senderField] === user;
}

function capped(unread: number, wasCapped: boolean) {
  return { unread: Math.min(unread, UNREAD_MAX), unreadCapped: wasCapped || unread > UNREAD_MAX };
}
