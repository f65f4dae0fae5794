import type { ClientHttp2Stream, OutgoingHttpHeaders, SecureClientSessionOptions } from "node:http2";
import { NoAnswer, Session } from "./node-session.js";

/** The old address of a moved node stays silent, so its name is soon looked up again. A slow link gets longer. */
const CONNECT_TIMEOUT_MS = { first: 2000, max: 16_000 };

/**
 * Gives Connect an open connection for each request. Connect's own session manager stops listening to a connection that
 * is still closing, so a request just after a node's GOAWAY would end the process with an unhandled error.
 */
export class Sessions {
  /** The newest, and older ones that are finishing their streams. */
  readonly #all = new Set<Session>();
  #newest: Session | undefined;
  #isClosed = false;

  constructor(
    readonly authority: string,
    private readonly options: SecureClientSessionOptions,
  ) {}

  /** The connection that `open` would give without waiting. */
  get ready(): Session | undefined {
    return this.#newest?.isReady ? this.#newest : undefined;
  }

  /** Replaces a connection that turns out to be dead, and rejects if a new one fails. */
  async open(): Promise<Session> {
    let timeoutMs = CONNECT_TIMEOUT_MS.first;
    for (;;) {
      if (this.#isClosed) throw new Error("the client is closed");
      const session = this.#newest?.isOpen ? this.#newest : this.#connect(timeoutMs);
      const isNew = !session.wasConnected;
      const failure = await session.check();
      if (!failure) return session;
      if (!isNew) continue;
      timeoutMs *= 2;
      if (!(failure instanceof NoAnswer) || timeoutMs > CONNECT_TIMEOUT_MS.max) throw failure;
    }
  }

  retire(silentMs: number, ageMs: number): void {
    if (!this.#newest?.wasConnected || this.#newest.silentMs < silentMs) return;
    if (performance.now() - this.#newest.openedAt < ageMs) return;
    this.#newest.retire();
    this.#newest = undefined;
  }

  async request(method: string, path: string, headers: OutgoingHttpHeaders): Promise<ClientHttp2Stream> {
    return (await this.open()).request({ ...headers, ":method": method, ":path": path });
  }

  notifyResponseByteRead(stream: ClientHttp2Stream): void {
    for (const session of this.#all) if (session.carries(stream)) session.heard();
  }

  close(): void {
    this.#isClosed = true;
    for (const session of this.#all) session.end(new Error("the client is closed"));
  }

  #connect(timeoutMs: number): Session {
    const session = new Session(this.authority, this.options, timeoutMs, () => this.#all.delete(session));
    this.#all.add(session);
    return (this.#newest = session);
  }
}
