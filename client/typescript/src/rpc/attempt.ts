import {
  create,
  type DescMessage,
  type DescMethodServerStreaming,
  type DescMethodUnary,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from "@bufbuild/protobuf";
import { EmptySchema } from "@bufbuild/protobuf/wkt";
import { Code, ConnectError } from "@connectrpc/connect";
import { createAsyncIterable } from "@connectrpc/connect/protocol";
import { hasReason, TidelineError } from "../errors.js";
import { type CallKind, ofCall, ofShared } from "./failures.js";
import type { CallContext, Connection, Link } from "./link.js";
import type { Nodes } from "./nodes.js";
import { bytesOf, parseReply, withRawMessages } from "./replies.js";
import { forward, within } from "./waits.js";

/** A shorter wait for an answer says nothing of the connection. */
const SILENCE_MS_MIN = 1000;
/** Calls that fail together leave a connection once. */
const RECONNECT_AGE_MS = 2000;

/** One try of a call on one node. It fails with a TidelineError, or with the reason of its signal. */
export class Attempt {
  readonly link: Link;
  /** Whether the request may have left this process. */
  isSent = false;
  #sentAt = Infinity;
  #connection: Connection | undefined;

  /** @param endsAt on the clock of `performance.now` */
  constructor(
    private readonly nodes: Nodes,
    readonly token: Promise<string> | undefined,
    readonly kind: CallKind,
    private readonly traceparent: string | undefined,
    private readonly signal: AbortSignal,
    private readonly endsAt: { connecting: number; call: number },
  ) {
    this.link = nodes.current();
  }

  /** Has the next attempt connect again. One address may be a balancer's, which then chooses anew. */
  leaveNode(): void {
    if (this.nodes.links.length === 1) this.#connection?.retire?.(0, RECONNECT_AGE_MS);
  }

  async send<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
  ): Promise<MessageShape<O>> {
    const headers = await this.#connect(this.link.calls);
    const { signal, traceparent } = this;
    const context = { headers, traceparent, signal, endsAt: this.endsAt.call, learn: this.nodes.learn };
    const encoded = encode(method.input, request);
    const alone = () => this.#sendAlone(method, encoded, headers);
    try {
      const reply = await (this.link.multiplexer?.send(method, encoded, context, alone) ?? alone());
      if ("code" in reply) throw ofShared(reply, this.kind);
      return parseReply(method.output, reply);
    } catch (error) {
      throw this.#fail(error, this.link.calls);
    }
  }

  async #sendAlone(method: DescMethodUnary, request: Uint8Array, headers: CallContext["headers"]): Promise<Uint8Array> {
    // For Connect, 0 means no timeout.
    const timeoutMs = Math.max(1, Math.ceil(this.endsAt.call - performance.now()));
    const raw = fromBinary(EmptySchema, request);
    // Connect adds a listener for each call, and many calls may share the signal.
    const call = new AbortController();
    const detach = forward(this.signal, call);
    try {
      const reply = await this.link.calls.transport.unary(
        withRawMessages(method),
        call.signal,
        timeoutMs,
        this.#traced(headers),
        raw,
      );
      this.nodes.learn(reply.header);
      return bytesOf(reply.message);
    } finally {
      detach();
    }
  }

  /** Never ends without an error. A node that is silent for so long counts as gone. */
  async *stream<I extends DescMessage, O extends DescMessage>(
    method: DescMethodServerStreaming<I, O>,
    request: MessageInitShape<I>,
    silenceMs: number,
  ): AsyncGenerator<MessageShape<O>, never> {
    const connection = this.link.reserve();
    const stream = new AbortController();
    const detach = forward(this.signal, stream);
    const heard = <T>(promise: Promise<T>) =>
      within(promise, silenceMs, this.signal, () => new ConnectError(`no heartbeat for ${silenceMs} ms`));
    try {
      const headers = await this.#connect(connection);
      const requests = createAsyncIterable([fromBinary(EmptySchema, encode(method.input, request))]);
      const reply = await heard(
        connection.transport.stream(withRawMessages(method), stream.signal, undefined, this.#traced(headers), requests),
      );
      this.nodes.learn(reply.header);
      const messages = reply.message[Symbol.asyncIterator]();
      for (;;) {
        const next = await heard(messages.next());
        if (next.done) throw new ConnectError("the stream has ended", Code.Unavailable);
        yield parseReply(method.output, bytesOf(next.value));
      }
    } catch (error) {
      throw this.#fail(error, connection);
    } finally {
      detach();
      stream.abort();
      connection.release();
    }
  }

  async #connect(connection: Connection): Promise<CallContext["headers"]> {
    this.#connection = connection;
    let token;
    if (this.token) {
      const late = () => new TidelineError("DEADLINE_EXCEEDED", "the token function is late", { retryable: true });
      token = await within(this.token, this.endsAt.call - performance.now(), this.signal, late);
    }
    try {
      const late = () => new Error("no answer in time");
      this.signal.throwIfAborted();
      if (!connection.isReady()) {
        await within(connection.connect(), this.endsAt.connecting - performance.now(), this.signal, late);
      }
    } catch (cause) {
      this.signal.throwIfAborted();
      const message = `no connection to ${this.link.address}: ${ConnectError.from(cause).rawMessage}`;
      throw new TidelineError("UNAVAILABLE", message, { retryable: true, cause });
    }
    this.isSent = true;
    this.#sentAt = performance.now();
    return this.nodes.headers(token);
  }

  #traced(headers: CallContext["headers"]): CallContext["headers"] {
    return this.traceparent === undefined ? headers : { ...headers, traceparent: this.traceparent };
  }

  /** Returns what to throw. It leaves a connection whose node may have moved to another address. */
  #fail(error: unknown, connection: Connection): unknown {
    if (this.signal.aborted) return this.signal.reason;
    const failure = error instanceof ConnectError ? ofCall(error, this.kind, this.link.address) : error;
    const waitedMs = performance.now() - this.#sentAt;
    if (hasReason(failure, "WRONG_CLUSTER")) connection.retire?.(0);
    if (hasReason(failure, "DEADLINE_EXCEEDED") && waitedMs >= SILENCE_MS_MIN) connection.retire?.(SILENCE_MS_MIN);
    return failure;
  }
}

export function encode<I extends DescMessage>(schema: I, request: MessageInitShape<I>): Uint8Array {
  try {
    return toBinary(schema, create(schema, request));
  } catch (cause) {
    throw new TidelineError("MALFORMED_REQUEST", ConnectError.from(cause).rawMessage, { cause });
  }
}
