// Signals: texts with a lifetime, which live only in the memory of a conversation's nodes.
import { type StreamOptions, timing } from "../calls/tail.js";
import type { Target } from "../calls/target.js";
import { encodeText } from "../data/scalars.js";
import { decodeTimeline, encodeTimeline, encodeTimelines, encodeUser } from "../data/timelines.js";
import { invalid, type TidelineError } from "../errors.js";
import { SignalService } from "../gen/tideline/v1/signal_pb.js";
import type { CallOptions } from "../rpc/caller.js";
import { ofItem } from "../rpc/failures.js";

export interface Signal {
  user: string;
  /** "typing", a draft's name that begins with "draft:", or one of the application's. */
  name: string;
  /** All of it so far. */
  text: string;
  /** By this machine's clock. A tail tells of the end, unless it has lost its node. */
  expireTime: Date;
}

/** All signals that a conversation has now. They replace those of its last event. */
export interface ConversationSignals {
  conversation: string;
  signals: Signal[];
  /** Set if the user is no member of it, or it is damaged. The tail goes on. */
  error?: TidelineError;
}

export interface SignalOptions extends CallOptions {
  /** At most 64 KiB, or 1 KiB with an end user's token. */
  text?: string;
  /** 1 to 60 seconds; by default 10. */
  ttlMs?: number;
}

/** Names one signal. */
export interface SignalName {
  conversation: string;
  user: string;
  name: string;
}

interface Change {
  text?: string;
  offset?: number;
  ttlMs?: number;
  clear?: boolean;
}

const INT32_MAX = 2 ** 31 - 1;

/** Resolves to the offset of the next piece; 0 if this one did not fit. */
export async function change(
  { caller, store }: Target,
  { conversation, user, name }: SignalName,
  { text = "", offset, ttlMs, clear }: Change,
  options: CallOptions,
): Promise<number> {
  if (ttlMs !== undefined && !(Number.isInteger(ttlMs) && ttlMs > 0 && ttlMs <= INT32_MAX)) {
    throw invalid("OUT_OF_RANGE", "ttlMs", String(ttlMs), "1000..60000");
  }
  const request = {
    store,
    timeline: encodeTimeline(conversation),
    user: encodeUser(user),
    name: encodeText(name, "name"),
    text: encodeText(text, "text"),
    offset,
    ttlMs,
    clear,
  };
  return (await caller.call("read", SignalService.method.sendSignal, request, options)).nextOffset;
}

export async function* tail(
  { caller, store }: Target,
  user: string,
  conversations: readonly string[],
  options: StreamOptions,
): AsyncGenerator<ConversationSignals, void> {
  const { heartbeatIntervalMs, silenceMs } = timing(options);
  const request = { store, user: encodeUser(user), timelines: encodeTimelines(conversations), heartbeatIntervalMs };
  const known = new Map<string, Map<string, Signal>>();
  for await (const { event } of caller.follow(SignalService.method.tailSignals, () => request, silenceMs, options)) {
    if (event.case !== "changed") continue;
    const { timeline, reset, error } = event.value;
    const conversation = String(decodeTimeline(timeline));
    const signals = (reset ? undefined : known.get(conversation)) ?? new Map<string, Signal>();
    known.set(conversation, signals);
    for (const { user: sender, name, text, appends, ttlMs, ended } of event.value.signals) {
      const who = String(sender?.kind.value);
      const key = JSON.stringify([who, name]);
      const before = appends ? (signals.get(key)?.text ?? "") : "";
      if (ended) signals.delete(key);
      else signals.set(key, { user: who, name, text: before + text, expireTime: new Date(Date.now() + ttlMs) });
    }
    yield { conversation, signals: [...signals.values()], ...(error && { error: ofItem(error, "read") }) };
  }
}
