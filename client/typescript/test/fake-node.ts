// A stand-in for a node, for failures that a real one does not show on demand.
import { once } from "node:events";
import { createServer, type Http2Server, type Http2Session } from "node:http2";
import type { AddressInfo } from "node:net";
import type { TestContext } from "node:test";
import { type Code, ConnectError, type HandlerContext, type ServiceImpl } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { type ClientOptions, Tideline } from "@tideline/client";
import { ErrorDetailSchema, type ErrorReason } from "../dist/gen/tideline/v1/error_pb.js";
import { TimelineService } from "../dist/gen/tideline/v1/timeline_pb.js";

/** Serves on loopback until the test ends, and returns its address. */
export function fakeNode(t: TestContext, calls: Partial<ServiceImpl<typeof TimelineService>>): Promise<string> {
  const server = createServer(
    { settings: { maxConcurrentStreams: 100 } },
    connectNodeAdapter({ routes: (router) => router.service(TimelineService, calls) }),
  );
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
