// An answer that grows as a signal, and then becomes one message.
import type { Target } from "../calls/target.js";
import { describe } from "../data/scalars.js";
import { invalid, TidelineError } from "../errors.js";
import { chooseKey } from "../rpc/keys.js";
import { sleep, unlessAborted } from "../rpc/waits.js";
import { send, type SendOptions, type Sent } from "./sends.js";
import { change, type SignalName } from "./signals.js";

export interface AnswerOptions<M> extends SendOptions {
  /** Further fields of the message. */
  message?: Partial<M>;
  /** Hears of each failure that keeps the draft from growing. The answer goes on. */
  onDraftError?: (error: TidelineError) => void;
}

/** The whole text is sent so often, which repairs lost pieces. No call may take longer. */
const WHOLE_MS = 2000;
/** A node's tails send no more often. */
const PAUSE_MS = 50;
const FAILURE_PAUSE_MS = 500;
/** After the answer is sent, the draft stays until devices have the message. */
const LAST_TTL_MS = 1000;

export async function streamAnswer<M>(
  target: Target,
  conversation: string,
  sender: string,
  pieces: AsyncIterable<string> | Iterable<string>,
  options: AnswerOptions<M>,
): Promise<Sent> {
  const key = chooseKey(options.key, "message_key");
  const name = nameOf(key);
  const draft = new Draft(target, { conversation, user: sender, name }, options);
  let sent: Sent | undefined;
  try {
    await unlessAborted(gather(pieces, draft, options.signal), options.signal);
    const message = { ...options.message, text: draft.text, draft: name };
    sent = await send(target, conversation, sender, message, { ...options, key });
    return sent;
  } finally {
    await draft.end(sent !== undefined);
  }
}

async function gather(pieces: AsyncIterable<unknown> | Iterable<unknown>, draft: Draft, signal?: AbortSignal) {
  for await (const piece of pieces) {
    signal?.throwIfAborted();
    if (typeof piece !== "string") throw invalid("MALFORMED_REQUEST", "pieces", describe(piece), "strings");
    draft.text += piece;
  }
}

/** The same in all clients: a message key's FNV-1a hash of 64 bits, because a name is short. */
function nameOf(key: string): string {
  let hash = 0xcbf29ce484222325n;
  for (const byte of new TextEncoder().encode(key)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return `draft:${hash.toString(16)}`;
}

/** Keeps the signal up to date, with one call at a time. */
class Draft {
  text = "";
  readonly #send: (what: Parameters<typeof change>[2]) => Promise<number | TidelineError>;
  readonly #over = new AbortController();
  readonly #running: Promise<void>;
  #shown = "";

  constructor(target: Target, name: SignalName, { traceparent, onDraftError }: AnswerOptions<unknown>) {
    this.#send = (what) =>
      change(target, name, what, { traceparent, timeoutMs: WHOLE_MS }).catch((error: unknown) => {
        if (!(error instanceof TidelineError)) throw error;
        onDraftError?.(error);
        return error;
      });
    this.#running = this.#run();
    // It is awaited only at the end, and must not count as unhandled until then.
    this.#running.catch(() => undefined);
  }

  async #run(): Promise<void> {
    const { signal } = this.#over;
    let offset = 0;
    let wholeDue = 0;
    // Once the text has outgrown a signal, the draft stays as it is.
    let isFull = false;
    while (!signal.aborted) {
      // A piece may end in the middle of a character.
      const text = isFull ? this.#shown : this.text.replace(/[\uD800-\uDBFF]$/, "");
      const isWhole = performance.now() >= wholeDue;
      let pauseMs = PAUSE_MS;
      if (isWhole || text.length > this.#shown.length) {
        if (isWhole) wholeDue = performance.now() + WHOLE_MS;
        const next = await this.#send(isWhole ? { text } : { offset, text: text.slice(this.#shown.length) });
        if (next instanceof TidelineError) {
          isFull ||= next.reason === "TOO_LARGE";
          [wholeDue, pauseMs] = [0, FAILURE_PAUSE_MS];
        } else if (next === 0 && text !== "") wholeDue = 0;
        else [this.#shown, offset] = [text, next];
      }
      await sleep(pauseMs, signal).catch((reason: unknown) => {
        if (reason !== signal.reason) throw reason;
      });
    }
  }

  /** Lets the draft go: soon if the answer was sent, else at once. */
  async end(wasSent: boolean): Promise<void> {
    this.#over.abort();
    await this.#running;
    await this.#send(wasSent ? { text: this.#shown, ttlMs: LAST_TTL_MS } : { clear: true });
  }
}
