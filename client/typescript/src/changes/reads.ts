// Long polls of a store's change stream.
import type { Target } from "../calls/target.js";
import { hasReason, invalid } from "../errors.js";
import { ChangeService, ChangeStart } from "../gen/tideline/v1/changes_pb.js";
import { encodePosition, type PageOptions } from "../pages.js";
import { sleep } from "../rpc/waits.js";
import { type ChangePage, decodePage } from "./events.js";
import { mayPass } from "../rpc/tokens.js";

export interface ChangeOptions extends PageOptions {
  /** Of an earlier page. Without one, reading begins now. */
  position?: string | null;
  /** Without a position: begins with all entries, meta and cursors that the store has. */
  snapshot?: boolean;
}

export interface ChangeReadOptions extends ChangeOptions {
  /** The longest wait if nothing is new, up to 30 seconds. It extends the timeout. */
  waitMs?: number;
}

const WAIT_MS_MAX = 30_000;

/** How often `follow` gives a new position of an idle store. */
const FOLLOW_WAIT_MS = 5000;

/** Between calls that have used up their own retries. */
const PAUSE_MS = 1000;

export const startOf = (snapshot: boolean | undefined) => (snapshot ? ChangeStart.SNAPSHOT : ChangeStart.NOW);

export async function read<M>({ caller, store }: Target, options: ChangeReadOptions): Promise<ChangePage<M>> {
  const { position, snapshot, pageSize: limit, waitMs = 0 } = options;
  if (!(waitMs >= 0 && waitMs <= WAIT_MS_MAX))
    throw invalid("OUT_OF_RANGE", "waitMs", String(waitMs), `0..${WAIT_MS_MAX}`);
  const request = { store, position: encodePosition(position), start: startOf(snapshot), limit, waitMs };
  return decodePage(
    await caller.call("read", ChangeService.method.readChanges, request, caller.ofLongPoll(options, waitMs)),
  );
}

/** Undefined, after a pause, if the read has failed and may be tried again. */
export async function tryRead<M>(target: Target, options: ChangeReadOptions, signal: AbortSignal) {
  try {
    return await read<M>(target, { ...options, signal });
  } catch (error) {
    if (mayPass(error)) return sleep(PAUSE_MS, signal);
    throw error;
  }
}

export async function* follow<M>(
  target: Target,
  options: ChangeOptions,
  signal: AbortSignal,
): AsyncGenerator<ChangePage<M>, void> {
  let page: ChangePage<M> | undefined = await read<M>(target, { ...options, signal });
  const next = { ...options, waitMs: FOLLOW_WAIT_MS };
  try {
    for (;;) {
      if (page) {
        next.position = page.position;
        yield page;
      }
      page = await tryRead<M>(target, next, signal);
    }
  } catch (error) {
    if (!hasReason(error, "CLIENT_CLOSED")) throw error;
  }
}
