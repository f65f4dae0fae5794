import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  type OutgoingHttpHeaders,
  type SecureClientSessionOptions,
} from "node:http2";

/** Together they find a vanished host within 25 seconds. Nodes allow a ping every 10. */
const PING_INTERVAL_MS = 15_000;
const PING_TIMEOUT_MS = 10_000;

const IDLE_TIMEOUT_MS = 15 * 60_000;

/** A handshake or a ping has timed out. */
export class NoAnswer extends Error {}

/** One HTTP/2 connection. It keeps the process alive only while it has a busy stream or awaits an answer. */
export class Session {
  readonly openedAt = performance.now();
  readonly #http2: ClientHttp2Session;
  readonly #host: string;
  readonly #onEnd: () => void;
  readonly #keepalive: NodeJS.Timeout;
  #streams = 0;
  #heardAt = 0;
  #isRetired = false;
  /** The handshake or a ping, while it is unanswered. */
  #awaited: { answer: Promise<Error | undefined>; settle(failure?: Error): void } | undefined;

  constructor(authority: string, options: SecureClientSessionOptions, connectMs: number, onEnd: () => void) {
    this.#host = new URL(authority).host;
    this.#onEnd = onEnd;
    this.#http2 = connect(authority, options);
    // The listeners stay for good: Node.js reports an error long after its cause, and without one it ends the process.
    this.#http2.on("error", (error: Error) => {
      this.end(error);
    });
    this.#http2.on("close", () => {
      this.end(new Error("the connection was closed"));
    });
    this.#http2.on("goaway", () => {
      if (this.#streams === 0) this.end(new Error("the node has closed the connection"));
    });
    this.#http2.on("connect", () => {
      this.#http2.unref();
      this.heard();
    });
    this.#http2.setTimeout(IDLE_TIMEOUT_MS, () => {
      this.#http2.close();
    });
    this.#keepalive = setTimeout(() => {
      if (this.#streams > 0) this.#ping();
    }, PING_INTERVAL_MS).unref();
    this.#awaitAnswer(connectMs);
  }

  /** Whether it takes new streams. */
  get isOpen(): boolean {
    return !this.#http2.closed && !this.#http2.destroyed;
  }

  /** Whether the node has ever answered on it. */
  get wasConnected(): boolean {
    return this.#heardAt > 0;
  }

  get silentMs(): number {
    return Date.now() - this.#heardAt;
  }

  /** Whether `check` would succeed at once. */
  get isReady(): boolean {
    return this.isOpen && !this.#awaited && this.silentMs <= PING_INTERVAL_MS;
  }

  /** Waits until the node is known to be there, or gives the reason why it is not. */
  async check(): Promise<Error | undefined> {
    if (this.silentMs > PING_INTERVAL_MS) this.#ping();
    return (await this.#awaited?.answer) ?? (this.isOpen ? undefined : new Error("the connection was closed"));
  }

  request(headers: OutgoingHttpHeaders): ClientHttp2Stream {
    const stream = this.requestIdle(headers);
    this.hold();
    return stream.once("close", () => {
      this.release();
    });
  }

  /** A stream that is busy only between `hold` and `release`. */
  requestIdle(headers: OutgoingHttpHeaders): ClientHttp2Stream {
    // Node.js would leave out the brackets of an IPv6 address.
    return this.#http2.request({ ...headers, ":authority": this.#host });
  }

  hold(): void {
    if (this.#streams++ === 0) {
      this.#http2.ref();
      this.#keepalive.refresh();
    }
  }

  release(): void {
    if (--this.#streams > 0) return;
    this.#http2.unref();
    if (this.#isRetired) this.#http2.close();
  }

  /** Closes it after its last busy stream. Until then, pings watch it. */
  retire(): void {
    this.#isRetired = true;
    if (this.#streams === 0) this.#http2.close();
  }

  carries(stream: ClientHttp2Stream): boolean {
    return stream.session === this.#http2;
  }

  /** Any answer will do, because on a slow link that of a ping waits behind large replies. */
  heard(): void {
    if (this.#http2.destroyed) return;
    this.#heardAt = Date.now();
    this.#keepalive.refresh();
    this.#awaited?.settle();
  }

  /** Fails its streams, and whoever waits for it. */
  end(failure: Error): void {
    clearTimeout(this.#keepalive);
    this.#awaited?.settle(failure);
    this.#http2.unref();
    this.#http2.destroy(failure, constants.NGHTTP2_CANCEL);
    this.#onEnd();
  }

  #ping(): void {
    // After a GOAWAY, Node.js sends no ping. Deadlines and heartbeats watch the remaining streams.
    if (this.#awaited || !this.isOpen) return;
    this.#awaitAnswer(PING_TIMEOUT_MS);
    this.#http2.ping((cancelled) => {
      if (!cancelled) this.heard();
    });
  }

  #awaitAnswer(timeoutMs: number): void {
    const timer = setTimeout(() => {
      this.end(new NoAnswer("no answer in time"));
    }, timeoutMs);
    let resolve: (failure?: Error) => void;
    this.#awaited = {
      answer: new Promise((settle) => (resolve = settle)),
      settle: (failure) => {
        clearTimeout(timer);
        this.#awaited = undefined;
        resolve(failure);
      },
    };
  }
}
