// Reads the conversations in place of an inbox that has lost entries. What those named was in the conversations
// before they are read, and what comes meanwhile is in the rest of the inbox.
import { sync, TIMELINES_MAX } from "../calls/reads.js";
import type { Fields } from "../data/values.js";
import { promised } from "../errors.js";
import type { Pull } from "./pull.js";
import { END } from "./ranges.js";

/** At most, what a position adds to a request beside its identifier. */
const POSITION_BYTES = 24;

/** @param resumeAfter the inbox is read after this id again, once all conversations are read */
export function beginFallBack(pull: Pull, resumeAfter: bigint): void {
  pull.state.fallBack = { resumeAfter, through: "" };
  pull.events.push({ type: "fell-back" });
}

/** Reads on in the first conversations that are not done. It comes to the next only when none of them has more. */
export async function continueFallBack(pull: Pull): Promise<void> {
  const fallBack = promised(pull.state.fallBack);
  const asked = await unread(pull, fallBack.through);
  if (asked.length === 0) {
    pull.state.inbox = fallBack.resumeAfter;
    pull.state.fallBack = undefined;
    pull.events.push({ type: "back" });
    return;
  }
  const limits = { limit: pull.limit, limitPerTimeline: pull.limit };
  const results = await sync<Fields>(pull.conversations, asked, { ...pull.call, ...limits });
  // A membership that has ended during the read ends here as well.
  await pull.memberships("anew");

  let hasMore = false;
  for (const [index, conversation] of asked.entries()) {
    const { entries, coverage } = promised(results[index]);
    const { after } = conversation;
    const ranges = await pull.ranges(conversation, conversation.ranges);
    if (pull.isBeyond(conversation, coverage.lastId, ranges) || pull.isRewound(conversation, after, coverage, ranges)) {
      pull.restart(conversation);
      hasMore = true;
    } else {
      pull.take(conversation, after, ranges, entries, coverage);
      hasMore ||= coverage.hasMore;
    }
  }
  if (!hasMore) fallBack.through = promised(asked.at(-1)).key;
}

/** As many of the conversations after a key as fit into one call. */
async function unread(pull: Pull, through: string) {
  const memberships = [...(await pull.memberships())].sort(([one], [other]) => (one < other ? -1 : 1));
  const asked = [];
  let bytes = 0;
  for (const [key, { timeline, ranges }] of memberships) {
    const { after } = ranges.next(pull.position({ key, timeline }));
    if (key <= through || after === END) continue;
    bytes += key.length + POSITION_BYTES;
    if (asked.length === TIMELINES_MAX.itemsMax || bytes > TIMELINES_MAX.bytesMax) break;
    asked.push({ key, timeline, ranges, after });
  }
  return asked;
}
