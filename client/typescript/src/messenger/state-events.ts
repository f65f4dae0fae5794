// The events that only a device with the option `state` gets.
import { type Conversation, decodeConversation } from "../calls/conversations.js";
import { decodeTimeline } from "../data/timelines.js";
import type { Fields } from "../data/values.js";
import { promised } from "../errors.js";
import { Departure } from "../gen/tideline/v1/conversation_change_pb.js";
import * as wire from "../gen/tideline/v1/inbox_pb.js";

/**
 * `DeviceState` applies these.
 *
 * - state: replaces what the device knows of the conversation, beside its messages. It may repeat.
 * - skipped: messages and changes through `id` were left out. Drop those messages, and use `history` for them.
 * - gone: drop the conversation with its messages.
 * - listStarted: mark all conversations as unconfirmed, until each gets a state.
 * - listEnded: drop those that are still unconfirmed.
 */
export type StateEvent<M = Fields> =
  | { kind: "state"; conversation: string; state: ConversationView<M> }
  | { kind: "skipped"; conversation: string; id: bigint }
  | { kind: "gone"; conversation: string }
  | { kind: "listStarted" | "listEnded"; conversation: undefined };

export interface ConversationView<M = Fields> {
  /** As in `conversations`. It counts all messages before this event; the device adds the later ones. */
  row: Conversation<M>;
  /** False once the user has left. */
  member: boolean;
  /** Why they are no member: they were removed, or the conversation has ended. */
  departure?: "removed" | "closed" | "dissolved";
  /** Set while `change` has banned them. */
  banned?: true;
  /** Drop the messages with the ids (after, through]. The ranges ascend. */
  removed: { after: bigint; through: bigint }[];
  /** Every message disappears at this age, by the conversation's or the store's TTL; 0 for none. */
  ttlMs: number;
  /** What `setTimer` has set; 0 for none. */
  timerMs: number;
  /** The field of a message that names its sender. */
  senderField: string;
}

const DEPARTURES: Partial<Record<Departure, ConversationView["departure"]>> = {
  [Departure.REMOVED]: "removed",
  [Departure.CLOSED]: "closed",
  [Departure.DISSOLVED]: "dissolved",
};

/** Undefined for an event of another kind. */
export function decodeStateEvent<M>(event: wire.DeviceEvent): StateEvent<M> | undefined {
  const name = () => decodeTimeline(event.conversation).toString();
  switch (event.kind) {
    case wire.DeviceEventKind.STATE:
      return { kind: "state", conversation: name(), state: decodeView(promised(event.state)) };
    case wire.DeviceEventKind.SKIPPED:
      return { kind: "skipped", conversation: name(), id: event.sequenceId };
    case wire.DeviceEventKind.GONE:
      return { kind: "gone", conversation: name() };
    case wire.DeviceEventKind.LIST_STARTED:
      return { kind: "listStarted", conversation: undefined };
    case wire.DeviceEventKind.LIST_ENDED:
      return { kind: "listEnded", conversation: undefined };
    default:
      return undefined;
  }
}

function decodeView<M>(view: wire.ConversationView): ConversationView<M> {
  const departure = DEPARTURES[view.departure];
  return {
    row: decodeConversation(promised(view.row)),
    member: view.member,
    ...(departure && { departure }),
    ...(view.banned && { banned: true }),
    removed: view.removed.map(({ after, through }) => ({ after, through })),
    ttlMs: Number(view.ttlMs),
    timerMs: Number(view.timerMs),
    senderField: view.senderField,
  };
}
