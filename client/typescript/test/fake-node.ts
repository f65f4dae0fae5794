// A stand-in for a node, for failures that a real one does not show on demand.
import { once } from "node:events";
import {
  createServer,
  type Http2Server,
  type Http2Session,
  type OutgoingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import { type AddressInfo, createConnection, createServer as createTcpServer, type Socket } from "node:net";
import type { TestContext } from "node:test";
import {
  type Code,
  ConnectError,
  type ConnectRouter,
  type HandlerContext,
  type ServiceImpl,
} from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { type ClientOptions, Tideline } from "@tideline/client";
import { ErrorDetailSchema, type ErrorReason } from "../dist/gen/tideline/v1/error_pb.js";
import { TimelineService } from "../dist/gen/tideline/v1/timeline_pb.js";

/** The HTTP/2 frame: length, type, flags, stream, last stream, no error. */
const GOAWAY = Buffer.from("000008 07 00 00000000 7fffffff 00000000".replaceAll(" ", ""), "hex");

/** Serves on loopback until the test ends, and returns its address. */
export function fakeNode(t: TestContext, calls: Partial<ServiceImpl<typeof TimelineService>>): Promise<string> {
  return fakeServices(t, (router) => router.service(TimelineService, calls));
}

export function fakeServices(t: TestContext, routes: (router: ConnectRouter) => void): Promise<string> {
  const server = createServer({ settings: { maxConcurrentStreams: 100 } }, connectNodeAdapter({ routes }));
  return serve(t, server);
}

/** Resets each stream with this HTTP/2 code, as a proxy does that has lost its node. */
export function resettingProxy(t: TestContext, code: number): Promise<string> {
  const server = createServer().on("stream", (stream) => {
    // Node.js reports the reset as an error on this side too.
    stream.on("error", () => undefined).close(code);
  });
  return serve(t, server);
}

/** Answers each request with these headers and bytes. */
export function answeringProxy(t: TestContext, headers: OutgoingHttpHeaders, body?: Buffer): Promise<string> {
  const server = createServer().on("stream", (stream: ServerHttp2Stream) => {
    // The client may reset the stream once it has the answer.
    stream.on("error", () => undefined).resume();
    stream.respond({ "content-type": "application/grpc", ...headers });
    stream.end(body);
  });
  return serve(t, server);
}

/** Passes connections on to a node. It leaves its side of each open until `drop`. */
export async function tcpProxy(t: TestContext, node: string, host = "127.0.0.1") {
  const sockets: Socket[] = [];
  const server = createTcpServer({ allowHalfOpen: true, noDelay: true }, (client) => {
    const upstream = createConnection(Number(node.split(":")[1]), "127.0.0.1");
    // Either side may be reset when the other is dropped.
    for (const socket of [client, upstream]) socket.on("error", () => upstream.destroy());
    client.on("close", () => upstream.destroy());
    client.pipe(upstream, { end: false }).pipe(client, { end: false });
    sockets.push(client);
  });
  const drop = () => {
    for (const socket of sockets.splice(0)) socket.destroy();
  };
  t.after(() => {
    server.close();
    drop();
  });
  await once(server.listen(0, host), "listening");
  return {
    address: `${host.includes(":") ? `[${host}]` : host}:${(server.address() as AddressInfo).port}`,
    drop,
    connections: () => sockets.length,
    /** As a stopping node does. */
    goAway() {
      for (const socket of sockets) socket.write(GOAWAY);
    },
    /** Passes nothing more to the node on the present connections. Resolves when the client sends something. */
    fallSilent: () => Promise.all(sockets.map((socket) => once(socket.unpipe().resume(), "data"))),
  };
}

async function serve(t: TestContext, server: Http2Server): Promise<string> {
  const sessions: Http2Session[] = [];
  server.on("session", (session) => sessions.push(session));
  t.after(() => {
    server.close();
    for (const session of sessions) session.destroy();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** A client that is closed when the test ends, and patient enough for a starved machine. */
export function connect(t: TestContext, addresses: string | string[], options: ClientOptions = {}): Tideline {
  const tideline = new Tideline(addresses, { timeoutMs: 120_000, ...options });
  t.after(() => {
    tideline.close();
  });
  return tideline;
}

export function refusal(code: Code, reason: ErrorReason, field = ""): ConnectError {
  return new ConnectError("refused", code, undefined, [{ desc: ErrorDetailSchema, value: { reason, field } }]);
}

/** Answers nothing until the call has ended. */
export async function hang({ signal }: HandlerContext): Promise<never> {
  if (!signal.aborted) await once(signal, "abort");
  throw new ConnectError("the caller has left");
}
