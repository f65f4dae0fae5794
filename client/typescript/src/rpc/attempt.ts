import type {
  DescMessage,
  DescMethodServerStreaming,
  DescMethodUnary,
  MessageInitShape,
  MessageShape,
} from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { createAsyncIterable } from "@connectrpc/connect/protocol";
import { TidelineError } from "../errors.js";
import { type CallKind, ofCall } from "./failures.js";
import type { Connection, Link } from "./link.js";
import type { Nodes } from "./nodes.js";
import { parseReply, withRawReply } from "./replies.js";
import { forward, within } from "./waits.js";

/** One try of a call on one node. It fails with a TidelineError, or with the reason of its signal. */
export class Attempt {
  readonly link: Link;
  /** Whether the request may have left this process. */
  isSent = false;

  /** @param endsAt on the clock of `performance.now` */
  constructor(
    private readonly nodes: Nodes,
    readonly token: Promise<string> | undefined,
    readonly kind: CallKind,
    private readonly signal: AbortSignal,
    private readonly endsAt: { connecting: number; call: number },
  ) {
    this.link = nodes.current();
  }

  async send<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
  ): Promise<MessageShape<O>> {
    const headers = await this.#connect(this.link.calls);
    // For Connect, 0 means no timeout.
    const timeoutMs = Math.max(1, Math.ceil(this.endsAt.call - performance.now()));
    try {
      const reply = await this.link.calls.transport.unary(
        withRawReply(method),
        this.signal,
        timeoutMs,
        headers,
        request,
      );
      this.nodes.learn(reply.header);
      return parseReply(method.output, reply.message);
    } catch (error) {
      throw this.#decode(error);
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
      const requests = createAsyncIterable([request]);
      const reply = await heard(
        connection.transport.stream(withRawReply(method), stream.signal, undefined, headers, requests),
      );
      this.nodes.learn(reply.header);
      const messages = reply.message[Symbol.asyncIterator]();
      for (;;) {
        const next = await heard(messages.next());
        if (next.done) throw new ConnectError("the stream has ended", Code.Unavailable);
        yield parseReply(method.output, next.value);
      }
    } catch (error) {
      throw this.#decode(error);
    } finally {
      detach();
      stream.abort();
      connection.release();
    }
  }

  async #connect(connection: Connection): Promise<Headers> {
    const headers = this.nodes.headers();
    if (this.token) {
      const late = () => new TidelineError("DEADLINE_EXCEEDED", "the token function is late", { retryable: true });
      const token = await within(this.token, this.endsAt.call - performance.now(), this.signal, late);
      headers.set("authorization", `Bearer ${token}`);
    }
    try {
      const late = () => new Error("no answer in time");
      await within(connection.connect(), this.endsAt.connecting - performance.now(), this.signal, late);
    } catch (cause) {
      this.signal.throwIfAborted();
      const message = `no connection to ${this.link.address}: ${ConnectError.from(cause).rawMessage}`;
      throw new TidelineError("UNAVAILABLE", message, { retryable: true, cause });
    }
    this.isSent = true;
    return headers;
  }

  #decode(error: unknown): unknown {
    if (this.signal.aborted) return this.signal.reason;
    return error instanceof ConnectError ? ofCall(error, this.kind, this.link.address) : error;
  }
}
