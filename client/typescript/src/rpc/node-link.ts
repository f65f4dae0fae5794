import type { SecureClientSessionOptions } from "node:http2";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { invalid } from "../errors.js";
import type { Link, TlsOptions } from "./link.js";
import { Multiplexer } from "./multiplexer.js";
import { Sessions } from "./node-sessions.js";

const ADDRESS = /^(\[[\da-f:.]+\]|[\w.-]+)(?::(\d{1,5}))?$/i;

/** In megabytes. At Node's default of 10, three large requests at once would reset their streams. */
const SESSION_MEMORY_MAX = 1024;

/**
 * A call waits while its connection has all the streams that the peer allows, and a tail never gives its own back. So
 * tails have separate connections. Nodes allow 1,000 streams by default, and proxies often 100.
 */
const TAILS_PER_CONNECTION = 100;

/** gRPC over HTTP/2 connections, which do not keep the process alive while they are idle. */
export function openLink(address: string, tls: TlsOptions | undefined): Link {
  const [, host, port = "7420"] = ADDRESS.exec(address) ?? [];
  const baseUrl = `${tls ? "https" : "http"}://${host ?? ""}:${port}`;
  if (!URL.canParse(baseUrl)) throw invalid("INVALID_NAME", "address", address, "host:port of a node's gRPC port");

  const [ca, cert, key] = [tls?.ca, tls?.cert, tls?.key].map((pem) => (pem === undefined ? pem : Buffer.from(pem)));
  const open = () => openConnection(baseUrl, { ca, cert, key, maxSessionMemory: SESSION_MEMORY_MAX });
  const calls = open();
  const ofTails: { connection: typeof calls; tails: number }[] = [];
  return {
    address,
    isEncrypted: tls !== undefined,
    calls,
    multiplexer: new Multiplexer(calls.sessions),
    reserve() {
      const shared = ofTails.find(({ tails }) => tails < TAILS_PER_CONNECTION) ?? { connection: open(), tails: 0 };
      if (!ofTails.includes(shared)) ofTails.push(shared);
      shared.tails++;
      return { ...shared.connection, release: () => shared.tails-- };
    },
    close() {
      calls.close();
      for (const { connection } of ofTails) connection.close();
    },
  };
}

function openConnection(baseUrl: string, options: SecureClientSessionOptions) {
  const sessionManager = new Sessions(new URL(baseUrl).origin, options);
  return {
    transport: createGrpcTransport({ baseUrl, sessionManager }),
    sessions: sessionManager,
    isReady: () => sessionManager.ready !== undefined,
    async connect() {
      await sessionManager.open();
    },
    retire(silentMs: number, ageMs = 0) {
      sessionManager.retire(silentMs, ageMs);
    },
    close() {
      sessionManager.close();
    },
  };
}
