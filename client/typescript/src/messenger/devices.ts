import { timing } from "../calls/tail.js";
import type { Target } from "../calls/target.js";
import { decodeEntry, type Entry } from "../data/entries.js";
import type { Filter } from "../data/filters.js";
import { decodeTime } from "../data/scalars.js";
import { decodeTimeline, encodeUser } from "../data/timelines.js";
import type { Fields } from "../data/values.js";
import * as wire from "../gen/tideline/v1/inbox_pb.js";
import { decodePosition, encodePosition } from "../pages.js";
import type { CallOptions } from "../rpc/caller.js";
import { applyPatch } from "./patches.js";
import { decodeStateEvent, type StateEvent } from "./state-events.js";

export interface DeviceOptions extends Pick<CallOptions, "signal" | "traceparent"> {
  /** Of the last page that the device has stored. A new device has none. */
  position?: string | null;
  /** Without a position: skips what was sent before. */
  fromNow?: boolean;
  /** Events in a page: at most 1,000. By default 100, or 1,000 with `recent`. */
  pageSize?: number;
}

export interface StateOptions extends DeviceOptions {
  /** Also brings the user's list, for a `DeviceState`. Any position will do. */
  state: true;
  /**
   * For a quick first screen, 0 to 1,000. A device that is new or far behind gets the newest conversations first, each
   * with at most so many messages.
   */
  recent?: number;
  /** Last messages and unread counts leave out what does not match, as in `conversations`. */
  whereMessage?: Filter;
}

export type AnyOptions = Omit<StateOptions, "state"> & { state?: boolean };

export interface DeviceEvent<M = Fields> {
  /**
   * - message: `entry` is new. It may be edited, recalled or withheld already.
   * - changed: `entry` is the present state of an earlier message. It may repeat.
   * - deleted: the message `id` is gone, for whatever reason. It may repeat, or name one that the device never had.
   * - rewound: drop the conversation's messages after `id`; without a conversation, all messages. What remains comes again.
   * - direct: the application has appended `entry` to the inbox itself.
   * - other: a kind that this version does not know.
   */
  kind: "message" | "changed" | "deleted" | "rewound" | "direct" | "other";
  /** Undefined in a direct event, and in a rewind of all conversations. */
  conversation: string | undefined;
  id: bigint;
  entry: Entry<M> | undefined;
  /** When the device should remove the message, by its own TTL, the conversation's or the store's. */
  expires: Date | undefined;
  /** Set if `entry` does not match `whereMessage`. It is then neither a last message nor unread. */
  filteredOut?: true;
}

export interface DevicePage<M = Fields> {
  events: DeviceEvent<M>[];
  /** Store it together with the events. It never expires. */
  position: string;
  /** Whether the device has yet to catch up, even if there are no events. */
  hasMore: boolean;
}

export interface StatePage<M = Fields> extends Omit<DevicePage<M>, "events"> {
  events: (DeviceEvent<M> | StateEvent<M>)[];
}

const { method } = wire.InboxService;

const KINDS: Partial<Record<wire.DeviceEventKind, DeviceEvent["kind"]>> = {
  [wire.DeviceEventKind.MESSAGE]: "message",
  [wire.DeviceEventKind.CHANGED]: "changed",
  [wire.DeviceEventKind.DELETED]: "deleted",
  [wire.DeviceEventKind.REWOUND]: "rewound",
  [wire.DeviceEventKind.DIRECT]: "direct",
};

export async function sync<M>(
  { caller, store }: Target,
  user: string,
  options: AnyOptions & CallOptions,
): Promise<StatePage<M>> {
  const request = encode(store, user, options);
  return advance(user, request, await caller.call("read", method.syncInbox, request, options));
}

export async function* tail<M>(
  { caller, store }: Target,
  user: string,
  options: AnyOptions,
): AsyncGenerator<StatePage<M>, void> {
  const request = encode(store, user, options);
  for await (const reply of caller.follow(method.tailInbox, () => request, timing({}).silenceMs, options)) {
    yield advance(user, request, reply);
  }
}

function encode(store: string, user: string, options: AnyOptions) {
  const { position, fromNow, pageSize, state, recent, whereMessage } = options;
  return {
    store,
    user: encodeUser(user),
    position: encodePosition(position),
    fromNow,
    limit: pageSize,
    positionPatches: true,
    withState: state,
    recent,
    messageFilter: whereMessage,
  };
}

/** Moves the request's position past the reply. */
function advance<M>(user: string, request: ReturnType<typeof encode>, reply: wire.SyncInboxResponse): StatePage<M> {
  request.position = applyPatch(request.position, reply.positionPatch);
  const events = reply.events.map((event) => decodeStateEvent<M>(event) ?? decodeEvent<M>(user, event));
  return { events, position: decodePosition(request.position), hasMore: reply.hasMore };
}

function decodeEvent<M>(user: string, event: wire.DeviceEvent): DeviceEvent<M> {
  const timeline = event.conversation && decodeTimeline(event.conversation);
  return {
    kind: KINDS[event.kind] ?? "other",
    conversation: timeline?.toString(),
    id: event.sequenceId,
    entry: event.entry && decodeEntry<M>(timeline ?? user, event.entry),
    expires: event.expireTimeMs === 0n ? undefined : decodeTime(event.expireTimeMs),
    ...(event.filteredOut && { filteredOut: true }),
  };
}
