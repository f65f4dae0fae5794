import type { DescMethod } from "@bufbuild/protobuf";
import { ConnectError } from "@connectrpc/connect";
import type { MultiplexError } from "../gen/tideline/v1/timeline_pb.js";
import type { CallContext } from "./link.js";
import type { Sessions } from "./node-sessions.js";
import { PATIENCE_MS, SharedStream } from "./shared-stream.js";

/** With so many calls in flight, a stream pays. */
const BUSY_CALLS = 3;

/** It also pays for calls that come one at a time, if so many come within so long. */
const STEADY = { calls: 100, ms: 10_000 };

/** Behind so many, a call is done sooner if it waits for a stream that is opening. */
const CROWD_CALLS = 64;

/** A larger request would hold up those behind it. */
const REQUEST_BYTES_MAX = 16 << 10;

/** These wait on purpose, so they are no sign of a busy client. */
const WAITING_METHODS = new Set(["AwaitDelivery", "EraseUser", "ReadChanges"]);

/**
 * Chooses for each request to a node between a shared stream and a call of its own, which costs several times the rest
 * of an append. A busy or steady client opens a stream, and uses it once the node has answered on it. So a proxy
 * that does not stream needs no case of its own: calls stay plain.
 */
export class Multiplexer {
  #inFlight = 0;
  #recent = { calls: 0, endsAt: 0 };
  /** One that has failed stays for its life, which is the pause before the next. */
  #stream: SharedStream | undefined;

  constructor(private readonly sessions: Sessions) {}

  async send(
    method: DescMethod,
    request: Uint8Array,
    context: CallContext,
    alone: () => Promise<Uint8Array>,
  ): Promise<Uint8Array | MultiplexError> {
    // Only the tokens of end users have dots, and nodes give them no stream.
    const isOfEndUser = context.headers.authorization?.includes(".") ?? false;
    if (isOfEndUser || request.length > REQUEST_BYTES_MAX || WAITING_METHODS.has(method.name)) return alone();
    this.#inFlight++;
    try {
      const now = performance.now();
      if (now >= this.#recent.endsAt) this.#recent = { calls: 0, endsAt: now + STEADY.ms };
      this.#recent.calls++;
      const stream = this.#streamFor(context, now);
      const mayWait = this.#inFlight > CROWD_CALLS && context.endsAt - now > 2 * PATIENCE_MS;
      const outcome = stream?.takes(method, mayWait) ? await stream.call(method, request, context) : undefined;
      if (outcome instanceof ConnectError) throw outcome;
      return outcome ?? (await alone());
    } finally {
      this.#inFlight--;
    }
  }

  #streamFor({ headers, learn }: CallContext, now: number): SharedStream | undefined {
    const session = this.sessions.ready;
    const last = this.#stream;
    if (!session) return undefined;
    if (last?.session === session && last.context.headers === headers && now < last.retiresAt) return last;
    if (this.#inFlight < BUSY_CALLS && this.#recent.calls < STEADY.calls) return undefined;
    last?.retire();
    return (this.#stream = new SharedStream(session, { headers, learn }, last?.wasAccepted ?? true));
  }
}
