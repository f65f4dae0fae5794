import type { Transport } from "@connectrpc/connect";
import type { Multiplexer } from "./multiplexer.js";

/** Certificates and keys in PEM form: their contents, not their paths. Browsers use their own. */
export interface TlsOptions {
  /** The CAs to trust. By default those of Node.js. */
  ca?: string | Uint8Array;
  /** An account's certificate, with its `key`. */
  cert?: string | Uint8Array;
  key?: string | Uint8Array;
}

/** @internal */
export interface CallContext {
  /** The same object for as long as they stay the same. */
  readonly headers: Readonly<Record<string, string>>;
  readonly traceparent: string | undefined;
  readonly signal: AbortSignal;
  /** On the clock of `performance.now`. */
  readonly endsAt: number;
  /** Takes the headers of the node's answer. */
  readonly learn: (reply: Pick<Headers, "get">) => void;
}

/** @internal */
export interface Connection {
  readonly transport: Transport;
  /** Whether `connect` has nothing to do. */
  isReady(): boolean;
  /** Rejects if the node is known to be unreachable. No request has been sent then. */
  connect(): Promise<void>;
  /** Has the next call look the name up and connect again, if the node has been silent and connected for so long. */
  retire?(silentMs: number, ageMs?: number): void;
}

/**
 * The way to one node. `#link` in package.json chooses the implementation for Node.js or for browsers.
 *
 * @internal
 */
export interface Link {
  readonly address: string;
  readonly isEncrypted: boolean;
  /** For calls with one reply. */
  readonly calls: Connection;
  /** Shares a stream on that connection among them. Browsers have no such streams. */
  readonly multiplexer?: Multiplexer;
  /** A connection with room for one more stream, until `release`. */
  reserve(): Connection & { release(): void };
  close(): void;
}
