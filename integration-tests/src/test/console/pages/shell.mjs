import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import net from "node:net";
import { byKeyboard, loaded, signIn } from "../browser.mjs";

/** The ports of two other sites on the nodes' host. */
const [unlisted, listed] = [await listener(), await listener()];

async function listener() {
  const server = net.createServer().listen(0, "127.0.0.1").unref();
  await once(server, "listening");
  return server;
}

export function settings() {
  const { port } = listed.address();
  return { "http.origins": `http://localhost:${port},https://localhost:${port}` };
}

const heading = (page, name) => page.getByRole("heading", { level: 1, name });
const button = (page, name) => page.getByRole("button", { name, exact: true });
const identity = (page, name) => page.locator(".identity").getByText(name, { exact: true });
const proofOf = (page) => page.evaluate(() => localStorage.getItem("session /"));

/** Calls from a page. Returns the status, or "blocked" if the browser does not show the answer. */
function attempt(page, url, options) {
  return page.evaluate(
    ([to, init]) =>
      fetch(to, { method: "POST", ...init, headers: { "Content-Type": "application/json", ...init.headers } }).then(
        (response) => response.status || "blocked",
        () => "blocked",
      ),
    [url, { body: "{}", ...options }],
  );
}

/** Opens a page of another site beside `page`. That page frames the console. */
async function visit(port, page, cluster) {
  const [node] = cluster.nodes;
  const file = (name) => readFileSync(`${cluster.certs}/nodes/${node.id}/${name}`);
  const server = cluster.isSecured
    ? https.createServer({ cert: file("tls.crt"), key: file("tls.key") })
    : http.createServer();
  let cookies;
  server.on("request", (request, response) => {
    cookies = request.headers.cookie;
    response.writeHead(200, { "Content-Type": "text/html", Connection: "close" });
    response.end(`<iframe src="${node.url}/console/"></iframe>`);
  });
  port.removeAllListeners("connection").on("connection", (socket) => server.emit("connection", socket));
  const site = await page.context().newPage();
  await site.goto(`${new URL(node.url).protocol}//localhost:${port.address().port}/`);
  return { site, cookies };
}

export default function (test, cluster) {
  const [node] = cluster.nodes;
  const describeCaller = `${node.url}/tideline.v1.AccessService/DescribeCaller`;

  test("the root leads to the console, where no injected script runs", async ({ open, errors }) => {
    const page = await open("access");
    await page.goto(node.url);
    await loaded(page);
    assert.equal(page.url(), `${node.url}/console/`);
    await assert.rejects(
      page.evaluate(() => (document.body.innerHTML = "<img src=x onerror=alert(1)>")),
      /TrustedHTML/,
    );
    await page.close();
    assert.deepEqual(
      errors.splice(0).filter((error) => !error.includes("TrustedHTML")),
      [],
    );
  });

  test("other sites of the same host neither frame the console nor act with its session", async ({ open }) => {
    const page = await open("access");
    const session = { credentials: "include", headers: { "Tideline-Session": (await proofOf(page)) ?? "" } };
    assert.equal(await attempt(page, describeCaller, session), 200);

    for (const port of [unlisted, listed]) {
      const { site, cookies } = await visit(port, page, cluster);
      assert.equal(await site.frames()[1].locator("tl-app").count(), 0);
      assert.equal(await attempt(site, describeCaller, session), "blocked");
      assert.equal(await attempt(site, describeCaller, { credentials: "include" }), "blocked");
      const asStranger = cluster.isSecured ? 401 : 200;
      assert.equal(await attempt(site, describeCaller, {}), port === listed ? asStranger : "blocked");
      if (!cluster.isSecured) continue;
      // The browser gives the cookie away, which is why it is not enough.
      assert.match(cookies, /^__Secure-tideline-/);
      assert.ok(!cookies.includes(cluster.tokens.root));
      assert.equal(await attempt(page, describeCaller, { credentials: "include" }), 401);
    }
    assert.equal(await attempt(page, describeCaller, session), 200);
  });

  if (!cluster.isSecured) return;

  test("one signs in and out by keyboard, and a wrong token is explained", async ({ open, inspect }) => {
    const page = await open("access", { as: null });
    await page.getByText("tideline token create").waitFor();
    await inspect(page, "sign-in");
    for (const [token, problem] of [
      ["пароль", "not a whole token"],
      [`tl_${"0".repeat(84)}`, "Copy the token again"],
    ]) {
      await page.getByLabel("Token").fill(token);
      await page.keyboard.press("Enter");
      await page.getByRole("alert").getByText(problem).waitFor();
    }
    await inspect(page, "sign-in-refused");

    await signIn(page, ` ${cluster.tokens.viewer} `);
    await heading(page, "Access").waitFor();
    await page.reload();
    await identity(page, "viewer").waitFor();
    await inspect(page, "signed-in");
    const tab = await page.context().newPage();
    await tab.goto(page.url());
    await identity(tab, "viewer").waitFor();
    const [cookie] = await page.context().cookies();
    const proof = await proofOf(page);
    assert.equal(await page.evaluate(() => document.cookie), "");

    const ended = page.waitForResponse((response) => response.request().method() === "DELETE");
    await byKeyboard(button(page, "Sign out"));
    await heading(page, "Sign in").waitFor();
    await heading(tab, "Sign in").waitFor();
    await ended;
    await page.context().addCookies([cookie]);
    assert.equal(await attempt(page, describeCaller, { headers: { "Tideline-Session": proof } }), 401);
  });

  test("revoking the token ends the session", async ({ open }) => {
    await cluster.addAccount("leaver", [{ rights: ["RIGHT_MONITOR"] }]);
    const page = await open("access", { as: "leaver" });
    await cluster.call("AccessService/RevokeToken", { tokenId: cluster.tokens.leaver.slice(3, 15) });

    await page.getByText("Your session has ended").waitFor();
    await page.getByLabel("Token").fill(cluster.tokens.leaver);
    await button(page, "Sign in").click();
    await page.getByRole("alert").getByText("was revoked").waitFor();
  });

  if (cluster.nodes.length === 1) return;

  test.long("nodes on one host keep their sessions apart", async ({ open }) => {
    const page = await open("access");
    const other = await page.context().newPage();
    await other.goto(`${cluster.nodes[1].url}/console/#/access`);
    await signIn(other, cluster.tokens.viewer);
    await identity(other, "viewer").waitFor();
    await page.reload();
    await identity(page, "root").waitFor();

    await button(other, "Sign out").click();
    await heading(other, "Sign in").waitFor();
    await page.reload();
    await identity(page, "root").waitFor();
  });
}

export function disruptive(test, cluster) {
  const node = cluster.nodes.at(-1);

  async function awaitGone(page) {
    await heading(page, "This node does not answer").waitFor();
    await page.getByText("It last answered at").waitFor();
    assert.equal(await page.locator("main > *").count(), 1);
  }

  test("the page tells of a paused or killed node, shows no figures, and recovers", async ({ open, inspect }) => {
    const page = await open("health", { node });
    node.process.kill("SIGSTOP");
    try {
      await awaitGone(page);
    } finally {
      node.process.kill("SIGCONT");
    }
    await heading(page, "Health").waitFor();

    await node.kill();
    try {
      await awaitGone(page);
      await inspect(page, "gone");
    } finally {
      await node.start();
    }
    if (cluster.isSecured) {
      await page.getByText("Your session has ended").waitFor();
      await signIn(page, cluster.tokens.root);
    }
    await heading(page, "Health").waitFor();
  });

  if (!cluster.isSecured) return;

  test("a node that only observes serves strangers, and offers to sign in", async ({ open }) => {
    await node.kill();
    try {
      await node.start({ "security.mode": "observe" });
      const page = await open("health", { node, as: null });
      await identity(page, "anonymous").waitFor();
      await button(page, "Sign in").click();
      await signIn(page, cluster.tokens.viewer);
      await identity(page, "viewer").waitFor();
      await button(page, "Sign out").click();
      await identity(page, "anonymous").waitFor();
      await heading(page, "Health").waitFor();

      await page.goto(page.url().replace("https:", "http:"));
      await button(page, "Sign in").click();
      await page.getByRole("link", { name: "HTTPS" }).waitFor();
      assert.equal(await page.getByLabel("Token").count(), 0);
    } finally {
      await node.kill();
      await node.start();
    }
  });
}
