// The recent sends and read marks of each user. Their lists, badges and feeds name them, and so show them at once.
import type { Target } from "../calls/target.js";
import { encodeTimeline } from "../data/timelines.js";
import type { Caller } from "../rpc/caller.js";

/** Outlasts a delivery, also across a change of leaders. */
const LIFE_MS = 10_000;
/** Of one user; the server's limit. */
const CONVERSATIONS_MAX = 100;
const USERS_MAX = 50_000;

interface Written {
  sent: bigint;
  read: bigint;
  timeMs: number;
}

/** Each client's users and their conversations, both with the oldest write first. */
const clients = new WeakMap<Caller, Map<string, { timeMs: number; conversations: Map<string, Written> }>>();

export function noteOwnWrite(
  { caller, store }: Target,
  conversation: string,
  user: string,
  { sent = 0n, read = 0n }: { sent?: bigint; read?: bigint },
): void {
  const timeMs = performance.now();
  let users = clients.get(caller);
  if (!users) clients.set(caller, (users = new Map<string, never>()));
  const conversations = users.get(keyOf(store, user))?.conversations ?? new Map<string, Written>();
  const before = conversations.get(conversation) ?? { sent, read };
  const written = { sent: sent > before.sent ? sent : before.sent, read: read > before.read ? read : before.read };
  putLast(conversations, conversation, { ...written, timeMs }, CONVERSATIONS_MAX);
  putLast(users, keyOf(store, user), { conversations, timeMs }, USERS_MAX);
}

export function ownWritesOf({ caller, store }: Target, user: string) {
  const sinceMs = performance.now() - LIFE_MS;
  return [...(clients.get(caller)?.get(keyOf(store, user))?.conversations ?? [])]
    .filter(([, { timeMs }]) => timeMs >= sinceMs)
    .map(([name, { sent, read }]) => ({ timeline: encodeTimeline(name), sentSequenceId: sent, readSequenceId: read }));
}

/** A store's name has no slash. */
function keyOf(store: string, user: string): string {
  return `${store}/${user}`;
}

/** Also drops the values that are too old or too many. */
function putLast<V extends { timeMs: number }>(map: Map<string, V>, key: string, value: V, sizeMax: number): void {
  map.delete(key);
  map.set(key, value);
  for (const [oldest, { timeMs }] of map) {
    if (map.size <= sizeMax && timeMs >= value.timeMs - LIFE_MS) return;
    map.delete(oldest);
  }
}
