import { create, toBinary } from "@bufbuild/protobuf";
import { decodeTime, encodeOptionalInt64, type Int64 } from "../data/scalars.js";
import { encodeTimeline, encodeTimelines, keyOf, sizeOf, type Timeline } from "../data/timelines.js";
import { encodeMessage, type Fields } from "../data/values.js";
import { invalid, promised } from "../errors.js";
import type { TimelineId } from "../gen/tideline/v1/identifier_pb.js";
import { type AppendResponse, BatchAppendItemSchema, TimelineService } from "../gen/tideline/v1/timeline_pb.js";
import { MessageSchema } from "../gen/tideline/v1/types_pb.js";
import { type Attempt, encode } from "../rpc/attempt.js";
import { outcomeOf, sendBatch } from "../rpc/batch.js";
import type { CallOptions } from "../rpc/caller.js";
import { attemptTimes, chooseKey, withKey } from "../rpc/keys.js";
import { ofBytes } from "../rpc/replies.js";
import type { Target } from "./target.js";

export interface AppendOptions {
  /** The message key, by default a random one. Pass your own to repeat the write after your process has crashed. */
  key?: string;
  /** Appends only if this is the timeline's last id; 0 if it has none. */
  expectedLastId?: Int64;
}

export interface AppendItem<M = Fields> extends AppendOptions {
  timeline: Timeline;
  message: M;
}

export interface AppendAllOptions extends CallOptions {
  /** Up to 118 bytes, by default random. Item n gets the message key "KEY/n", unless it has its own. */
  key?: string;
}

export interface Appended {
  id: bigint;
  time: Date;
  /** Whether an earlier attempt with this key wrote the message. */
  duplicate: boolean;
}

export interface FanOutOptions extends CallOptions, Pick<AppendOptions, "key"> {
  /** One more target, in any store. In a BatchError its outcome comes first. */
  conversation?: { store: string; timeline: Timeline };
}

export interface FannedOut {
  conversation: Appended | undefined;
  inboxes: Appended[];
}

interface BatchItem {
  timeline: string;
  /** Encoded once, both to measure and to send it. */
  encoded: Uint8Array;
  /** The encoded time. Each call has its own, because all together may outlast the dedup window. */
  firstAttempt?: Uint8Array;
}

const { method } = TimelineService;

/** A node takes 4 MiB, including the store's name and each item's tag, length and time. */
const BATCH_MAX = { itemsMax: 1000, bytesMax: (4 << 20) - 512, bytes: (item: BatchItem) => item.encoded.length + 13 };

/** Leaves room for any item's number within the 128 bytes of a message key. */
const BATCH_KEY_BYTES_MAX = 118;

/** A node writes 256 MiB for one fan-out, and takes requests of 8 MiB. */
const FAN_OUT = { inboxesMax: 10_000, writtenBytesMax: 256 << 20, identifierBytesMax: 4 << 20, bytesPerTarget: 176 };

export function append({ caller, store }: Target, item: AppendItem<object>, options: CallOptions): Promise<Appended> {
  return withKey(item.key, "message_key", async (messageKey) => {
    const request = { store, messageKey, ...encodeItem(item, "") };
    const times = attemptTimes();
    const send = (attempt: Attempt) => attempt.send(method.append, { ...request, ...times() });
    return decodeAppended(await caller.retry("repeatable", options, send));
  });
}

export function appendAll(
  { caller, store }: Target,
  given: readonly AppendItem<object>[],
  options: AppendAllOptions,
): Promise<Appended[]> {
  return withKey(options.key, "message_key", async (key) => {
    const keyBytes = new TextEncoder().encode(key).length;
    if (keyBytes > BATCH_KEY_BYTES_MAX) {
      throw invalid("TOO_LARGE", "key", `${keyBytes} bytes`, `at most ${BATCH_KEY_BYTES_MAX} bytes`);
    }
    const items = given.map((item, index): BatchItem => {
      const fields = encodeItem(item, `items[${index}].`);
      const messageKey = chooseKey(item.key ?? `${key}/${index}`, `items[${index}].message_key`);
      return { timeline: keyOf(fields.timeline), encoded: encode(BatchAppendItemSchema, { ...fields, messageKey }) };
    });
    const times = attemptTimes();
    const send = async (attempt: Attempt, open: BatchItem[]) => {
      const { sendTimeMs } = times();
      const now = encode(BatchAppendItemSchema, { firstAttemptTimeMs: sendTimeMs });
      const sent = open.map((item) => ofBytes(BatchAppendItemSchema, item.encoded, (item.firstAttempt ??= now)));
      const { results } = await attempt.send(method.batchAppend, { store, items: sent, sendTimeMs });
      return results.map(({ result }) => outcomeOf(result, attempt, decodeAppended));
    };
    const sequence = (item: BatchItem) => item.timeline;
    return sendBatch(caller, { kind: "repeatable", items, send, split: BATCH_MAX, sequence }, options);
  });
}

export function fanOut(
  { caller, store }: Target,
  inboxes: readonly Timeline[],
  content: object,
  options: FanOutOptions,
): Promise<FannedOut> {
  return withKey(options.key, "message_key", async (messageKey) => {
    const message = create(MessageSchema, encodeMessage(content, "message"));
    const conversation = options.conversation && {
      store: options.conversation.store,
      timeline: encodeTimeline(options.conversation.timeline, "conversation.timeline"),
    };
    const items = [...(conversation ? [conversation.timeline] : []), ...encodeTimelines(inboxes, "inboxes")];
    const times = attemptTimes();

    const send = async (attempt: Attempt, open: TimelineId[]) => {
      const first = open[0] === conversation?.timeline ? conversation : undefined;
      const request = { message, messageKey, ...times() };
      // A fan-out needs an inbox. A node knows the message by its key from either call.
      if (first && open.length === 1) {
        const { results } = await attempt.send(method.batchAppend, {
          store: first.store,
          items: [{ timeline: first.timeline, message, messageKey, firstAttemptTimeMs: request.firstAttemptTimeMs }],
          sendTimeMs: request.sendTimeMs,
        });
        return results.map(({ result }) => outcomeOf(result, attempt, decodeAppended));
      }
      const targets = { conversation: first, inboxStore: store, inboxes: open.slice(first ? 1 : 0) };
      const reply = await attempt.send(method.fanOut, { ...request, ...targets });
      const results = first ? [promised(reply.conversation), ...reply.inboxes] : reply.inboxes;
      return results.map(({ result }) => outcomeOf(result, attempt, decodeAppended));
    };

    const bytesEach = toBinary(MessageSchema, message).length + FAN_OUT.bytesPerTarget;
    const fitting = Math.floor((FAN_OUT.writtenBytesMax - FAN_OUT.identifierBytesMax) / bytesEach);
    const split = {
      itemsMax: Math.min(FAN_OUT.inboxesMax, fitting),
      bytesMax: FAN_OUT.identifierBytesMax,
      bytes: sizeOf,
    };
    const results = await sendBatch(caller, { kind: "repeatable", items, send, split }, options);
    return { conversation: conversation && results.shift(), inboxes: results };
  });
}

function encodeItem({ timeline, message, expectedLastId }: AppendItem<object>, path: string) {
  return {
    timeline: encodeTimeline(timeline, `${path}timeline`),
    message: encodeMessage(message, `${path}message`),
    expectedLastSequenceId: encodeOptionalInt64(expectedLastId, `${path}expected_last_sequence_id`),
  };
}

export function decodeAppended({ sequenceId, appendTimeMs, duplicate }: AppendResponse): Appended {
  return { id: sequenceId, time: decodeTime(appendTimeMs), duplicate };
}
