// The package in Chromium, bundled as an application would, on a page of another origin than the node.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect, createServer as createRelay, type Socket } from "node:net";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import type * as client from "@tideline/client";
import { build } from "esbuild";
import { chromium } from "playwright-core";
import { newStore, setting } from "./real-node.js";

test("a page writes, reads, gets typed errors and follows a timeline through a broken connection", async (t) => {
  const stdin = {
    contents: 'export * from "@tideline/client"',
    resolveDir: fileURLToPath(new URL(".", import.meta.url)),
  };
  const bundle = await build({ stdin, bundle: true, format: "esm", platform: "browser", minify: true, write: false });
  const site = createServer((request, response) => {
    const isScript = request.url === "/client.js";
    response.setHeader("content-type", isScript ? "text/javascript" : "text/html");
    response.end(isScript ? bundle.outputFiles[0]?.text : "<!doctype html><title>Test</title>");
  });
  const sockets: Socket[] = [];
  const relay = createRelay((near) => {
    const far = connect(Number(setting("TIDELINE_HTTP_PORT")), "127.0.0.1");
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.push(from);
      from
        .on("error", () => to.destroy())
        .on("close", () => to.destroy())
        .pipe(to);
    }
  });
  const cut = () => {
    for (const socket of sockets.splice(0)) socket.destroy();
  };
  const browser = await chromium.launch({
    executablePath: setting("CHROMIUM"),
    args: ["--disable-gpu", "--disable-quic"],
  });
  t.after(async () => {
    await browser.close();
    cut();
    relay.close();
    site.close();
  });
  await once(site.listen(Number(setting("SITE_PORT")), "127.0.0.1"), "listening");
  await once(relay.listen(0, "127.0.0.1"), "listening");
  const page = await browser.newPage();
  const scriptErrors: Error[] = [];
  page.on("pageerror", (error) => scriptErrors.push(error));
  await page.exposeFunction("cut", cut);
  await page.goto(`http://127.0.0.1:${setting("SITE_PORT")}/`, { timeout: 0 });
  const rooms = await newStore();
  const node = `http://127.0.0.1:${(relay.address() as AddressInfo).port}`;

  const seen = await page.evaluate(
    async ({ script, node, store }) => {
      const { Tideline, TidelineError } = (await import(script)) as typeof client;
      const retried: string[] = [];
      const tideline = new Tideline(node, { timeoutMs: 120_000, onRetry: ({ reason }) => retried.push(reason) });
      const rooms = tideline.store(store);
      const message = (n: number) => ({ n, text: "天气 😀", call: { id: 2n ** 60n, result: null } });
      await rooms.append("team", message(1));
      const received = [];
      for await (const entry of rooms.tail([{ timeline: "team" }])) {
        if (received.push([entry.id, entry.message]) === 3) break;
        await (window as unknown as { cut(): Promise<void> }).cut();
        await rooms.append("team", message(received.length + 1));
      }
      const [conversation] = await rooms.conversations({ reader: "ana" }).toArray();
      const error = await tideline
        .store("nowhere")
        .get("team", 1)
        .catch((failure: unknown) => failure);
      tideline.close();
      return {
        received,
        unread: conversation?.unread,
        reason: error instanceof TidelineError && error.reason,
        retried,
      };
    },
    { script: "/client.js", node, store: rooms.name },
  );

  const stored = await rooms.scan("team").toArray();
  assert.deepEqual(
    stored.map(({ message }) => message),
    [1, 2, 3].map((n) => ({ n, text: "天气 😀", call: { id: 2n ** 60n, result: null } })),
  );
  assert.deepEqual(
    seen.received,
    stored.map(({ id, message }) => [id, message]),
  );
  assert.deepEqual([seen.unread, seen.reason, scriptErrors], [3, "STORE_NOT_FOUND", []]);
  assert.ok(seen.retried.includes("UNAVAILABLE"));
});
