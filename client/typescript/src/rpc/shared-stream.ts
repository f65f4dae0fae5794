import { type ClientHttp2Stream, constants, type IncomingHttpHeaders } from "node:http2";
import type { DescMethod } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { TimelineService } from "../gen/tideline/v1/timeline_pb.js";
import {
  type Envelope,
  nameOf,
  OWN_FIELDS,
  probe,
  readResponse,
  type Reply,
  writeCall,
  writeCancellation,
} from "./envelopes.js";
import { Deframer, frame } from "./frames.js";
import type { CallContext } from "./link.js";
import type { Session } from "./node-session.js";
import { forward } from "./waits.js";
import { Writer } from "./writer.js";

/** So an idle client keeps no stream, and a proxy does not cut one for its age. */
const LIFE_MS = 10_000;

/** How long calls may wait for the node to accept the stream. */
export const PATIENCE_MS = 1000;

/** A node keeps room for messages up to 32 KiB when large ones fill its memory. */
const MESSAGE = { bytesMax: 28 << 10, callsMax: 256 };
/** A proxy takes a stream for one request body, of which nginx allows 1 MiB by default. */
const PROXIED_BYTES_MAX = 960 << 10;
/** Upper bound of what a call takes beside its request: its id, method, trace and cancellation. */
const CALL_BYTES = 192;

/** Undefined if the request was not sent. */
type Outcome = Reply["outcome"] | undefined;

interface Call extends Envelope {
  endsAt: number;
  settle(outcome: Outcome): void;
}

/**
 * One Multiplex stream, and the calls that wait for their replies on it. The calls of one turn of the event loop leave
 * together. It is opening, open, or retired; a retired stream takes no calls, and ends with its last. Only calls keep
 * the process alive.
 */
export class SharedStream {
  retiresAt = performance.now() + LIFE_MS;
  readonly #http2: ClientHttp2Stream;
  readonly #deframer = new Deframer();
  readonly #waiting = new Map<number, Call>();
  readonly #unsent = new Map<number, Call>();
  readonly #cancelled: number[] = [];
  readonly #life: NodeJS.Timeout;
  #patience: NodeJS.Timeout | undefined;
  #methods = new Set<string>();
  #lastId = 0;
  /** It holds until the answer's headers show that no proxy is in between. */
  #bytesLeft = PROXIED_BYTES_MAX;
  #wasAccepted = false;
  #isRetired = false;
  #isWriteDue = false;

  constructor(
    readonly session: Session,
    readonly context: Pick<CallContext, "headers" | "learn">,
    private takesEarlyCalls: boolean,
  ) {
    this.#http2 = session.requestIdle({
      ...context.headers,
      ":method": "POST",
      ":path": `/${nameOf(TimelineService.method.multiplex)}`,
      "content-type": "application/grpc",
      te: "trailers",
    });
    this.#http2.on("response", this.#onHeaders.bind(this));
    this.#http2.on("data", this.#onData.bind(this));
    this.#http2.on("drain", this.#writeSoon.bind(this));
    for (const event of ["error", "end", "close"]) this.#http2.on(event, this.#onEnd.bind(this));
    this.#http2.write(frame(probe()));
    this.#life = setTimeout(this.retire.bind(this), LIFE_MS).unref();
  }

  get wasAccepted(): boolean {
    return this.#wasAccepted;
  }

  /** @param mayWait for a stream that is still opening */
  takes(method: DescMethod, mayWait: boolean): boolean {
    if (this.#isRetired) return false;
    if (OWN_FIELDS.has(method)) return this.#wasAccepted || (mayWait && this.takesEarlyCalls);
    return this.#wasAccepted && this.#methods.has(nameOf(method));
  }

  call(method: DescMethod, request: Uint8Array, { signal, endsAt, traceparent }: CallContext): Promise<Outcome> {
    return new Promise((resolve) => {
      signal.throwIfAborted();
      const id = ++this.#lastId;
      const settle = (outcome: Outcome) => {
        clearTimeout(timer);
        detach();
        this.#remove(id);
        resolve(outcome);
      };
      const abort = () => {
        if (!this.#unsent.has(id)) this.#cancelled.push(id);
        this.#writeSoon();
        settle(new ConnectError("no answer in time", signal.aborted ? Code.Canceled : Code.DeadlineExceeded));
      };
      const timer = setTimeout(abort, Math.max(1, Math.ceil(endsAt - performance.now())));
      const detach = forward(signal, { abort });
      const call = { method, request, traceparent, endsAt, settle };
      if (this.#waiting.size === 0) this.session.hold();
      this.#waiting.set(id, call);
      this.#unsent.set(id, call);
      this.#writeSoon();
      if ((this.#bytesLeft -= request.length + CALL_BYTES) <= 0) {
        this.retiresAt = 0;
        this.retire();
      }
    });
  }

  retire(): void {
    this.#isRetired = true;
    clearTimeout(this.#life);
    if (this.#waiting.size > 0) return;
    clearTimeout(this.#patience);
    this.#http2.close(constants.NGHTTP2_CANCEL);
  }

  #remove(id: number): void {
    this.#unsent.delete(id);
    this.#waiting.delete(id);
    if (this.#waiting.size > 0) return;
    this.session.release();
    if (this.#isRetired) this.retire();
  }

  #writeSoon(): void {
    if (this.#isWriteDue) return;
    this.#isWriteDue = true;
    setImmediate(() => {
      this.#isWriteDue = false;
      if (this.#wasAccepted) this.#write();
      else this.#patience ??= setTimeout(this.#returnUnsent.bind(this), PATIENCE_MS).unref();
    });
  }

  /** While the node does not read, calls stay unsent. */
  #write(): void {
    while (this.#unsent.size + this.#cancelled.length > 0 && this.#http2.writable && !this.#http2.writableNeedDrain) {
      const message = new Writer();
      const now = performance.now();
      let count = 0;
      for (const [id, call] of this.#unsent) {
        if (++count > MESSAGE.callsMax || message.length + call.request.length > MESSAGE.bytesMax) break;
        writeCall(message, id, Math.max(1, Math.ceil(call.endsAt - now)), call);
        this.#unsent.delete(id);
      }
      for (const id of this.#cancelled.splice(0, MESSAGE.callsMax)) writeCancellation(message, id);
      this.#http2.write(frame(message.finish()));
    }
  }

  #returnUnsent(): void {
    this.takesEarlyCalls = false;
    for (const call of this.#unsent.values()) call.settle(undefined);
  }

  #onHeaders(headers: IncomingHttpHeaders): void {
    if (String(headers[":status"]) !== "200" || "grpc-status" in headers) {
      this.#onEnd();
      return;
    }
    const get = (name: string) => headers[name]?.toString() ?? null;
    this.#methods = new Set(get("tideline-multiplex-methods")?.split(","));
    if (get("server") === null && get("date") === null) this.#bytesLeft = Infinity;
    this.context.learn({ get });
  }

  #onData(chunk: Buffer): void {
    this.session.heard();
    try {
      for (const message of this.#deframer.push(chunk)) this.#onMessage(message);
    } catch (error) {
      this.#onEnd(error);
    }
  }

  #onMessage(message: Uint8Array): void {
    const { replies, isGoingAway } = readResponse(message);
    if (!this.#wasAccepted) {
      this.#wasAccepted = true;
      clearTimeout(this.#patience);
      this.#writeSoon();
    }
    for (const { id, outcome } of replies) this.#waiting.get(id)?.settle(outcome);
    if (isGoingAway) {
      this.#returnUnsent();
      this.retire();
    }
  }

  /** A stream's status says nothing of its calls: what was sent may have been written. */
  #onEnd(cause: unknown = "the stream to the node has ended"): void {
    this.#returnUnsent();
    for (const call of this.#waiting.values()) call.settle(ConnectError.from(cause, Code.Unavailable));
    this.retire();
  }
}
