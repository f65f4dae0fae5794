// Appends whose sender must be a member, and their delivery.
import { type Appended, type AppendOptions, decodeAppended } from "../calls/appends.js";
import type { Target } from "../calls/target.js";
import { encodeInt64, encodeOptionalInt64, type Int64 } from "../data/scalars.js";
import { encodeTimeline, encodeUser } from "../data/timelines.js";
import { encodeMessage } from "../data/values.js";
import { TidelineError } from "../errors.js";
import { DeliveryService } from "../gen/tideline/v1/members_pb.js";
import { TimelineService } from "../gen/tideline/v1/timeline_pb.js";
import type { Attempt } from "../rpc/attempt.js";
import type { CallOptions } from "../rpc/caller.js";
import { attemptTimes, withKey } from "../rpc/keys.js";
import { noteOwnWrite } from "./own-writes.js";

export interface SendOptions extends CallOptions, Pick<AppendOptions, "key"> {
  /** Also waits until the inboxes have the message, with a timeout of its own. See `waitError`. */
  wait?: boolean;
  /** The message disappears at this age, or by a shorter timer. At least 1,000. */
  ttlMs?: number;
}

export interface Sent extends Appended {
  /** Why `wait` has ended before the delivery. It is not thrown, because the message is sent and will be delivered. */
  waitError?: TidelineError;
}

export interface PartitionBacklog {
  partitionId: bigint;
  conversations: number;
  entries: number;
  /** How long the oldest entry has waited. */
  lagMs: number;
  /** What holds delivery up, or empty. */
  problem: string;
  /** True while inboxes are compared with their conversations, after a restore. */
  repairing: boolean;
}

export async function send(
  target: Target,
  conversation: string,
  sender: string,
  message: object,
  options: SendOptions,
): Promise<Sent> {
  const appended = await append(target, conversation, sender, message, options);
  noteOwnWrite(target, conversation, sender, { sent: appended.id });
  try {
    if (options.wait) await awaitDelivery(target, conversation, appended.id, options);
    return appended;
  } catch (error) {
    if (error instanceof TidelineError) return { ...appended, waitError: error };
    throw error;
  }
}

function append(
  { caller, store }: Target,
  conversation: string,
  sender: string,
  message: object,
  options: SendOptions,
) {
  return withKey(options.key, "message_key", async (messageKey) => {
    const memberMessage = { message: encodeMessage(message, "message"), sender: encodeUser(sender, "sender") };
    const ttlMs = encodeOptionalInt64(options.ttlMs, "ttlMs");
    const content = ttlMs === undefined ? { memberMessage } : { expiringMessage: { memberMessage, ttlMs } };
    const request = { store, timeline: encodeTimeline(conversation), ...content, messageKey };
    const times = attemptTimes();
    const work = (attempt: Attempt) => attempt.send(TimelineService.method.append, { ...request, ...times() });
    return decodeAppended(await caller.retry("repeatable", options, work));
  });
}

export async function awaitDelivery(
  { caller, store }: Target,
  conversation: string,
  id: Int64,
  options: CallOptions,
): Promise<void> {
  const request = { store, timeline: encodeTimeline(conversation), sequenceId: encodeInt64(id, "sequence_id") };
  await caller.call("read", DeliveryService.method.awaitDelivery, request, options);
}

export async function backlog({ caller, store }: Target, options: CallOptions): Promise<PartitionBacklog[]> {
  const { partitions } = await caller.call("read", DeliveryService.method.describeBacklog, { store }, options);
  return partitions.map(({ partitionId, conversations, entries, lagMs, problem, repairing }) => ({
    partitionId,
    conversations: Number(conversations),
    entries: Number(entries),
    lagMs: Number(lagMs),
    problem,
    repairing,
  }));
}
