import assert from "node:assert/strict";
import { byKeyboard, loaded } from "../browser.mjs";

const row = (page, table, text) =>
  page.getByRole("region", { name: table, exact: true }).getByRole("row", { name: text });

export default function (test, cluster) {
  if (!cluster.isSecured) {
    test("an open node says how to secure it", async ({ open, inspect }) => {
      const page = await open("access");
      await page.getByText("tideline certs create").waitFor();
      for (const node of cluster.nodes) await row(page, "Modes of the nodes", `${node.id} open`).waitFor();
      await inspect(page, "access-open");
    });
    return;
  }

  test("a viewer sees their own rights, and why there is no more", async ({ open }) => {
    const page = await open("access", { as: "viewer" });
    await row(page, "Your permissions", "monitor the cluster").waitFor();
    await page.getByText("Only an account with the permission secure").waitFor();
    await loaded(page);
    assert.equal(await page.getByRole("alert").count(), 0);
  });

  test("root creates a token, sees it once, and revokes it", async ({ open, inspect }) => {
    const tokens = async () => (await cluster.call("AccessService/ListAccounts", { name: "chat" })).accounts[0].tokens;
    await cluster.call("AccessService/CreateAccount", {
      name: "chat",
      kind: "ACCOUNT_KIND_SERVICE",
      grants: [{ stores: "im_*", rights: ["RIGHT_READ", "RIGHT_APPEND"] }],
      limits: { callsPerSecond: 500 },
    });
    await cluster.call("AccessService/CreateIssuer", {
      name: "phones",
      policy: { rules: [{ store: "inbox", timelines: "USER_TIMELINES_OWN", commitCursors: true }] },
    });
    const page = await open("access", { as: "root" });
    await row(page, "Accounts", "chat service read, append on im_* 500 calls/s").waitFor();
    await row(page, "Issuers", /phones.*their own timelines/).waitFor();

    await byKeyboard(page.getByRole("button", { name: "Create token for chat" }));
    await page.getByLabel("What uses it").fill("<b>backend</b>");
    assert.equal(await tokens(), undefined);
    await page.keyboard.press("Enter");
    const secret = await page.getByLabel("Token of chat").inputValue();
    assert.ok(secret.startsWith(`tl_${(await tokens())[0].tokenId}`));
    await byKeyboard(page.getByRole("button", { name: "Done" }));
    await page.getByLabel("Token of chat").waitFor({ state: "detached" });
    const listed = row(page, "Tokens", /<b>backend<\/b>.*in (89|90)\sd/);
    await listed.waitFor();
    await inspect(page, "access");

    await byKeyboard(listed.getByRole("button"));
    await byKeyboard(page.getByRole("dialog").getByRole("button", { name: "Revoke token" }));
    await listed.waitFor({ state: "detached" });
    assert.equal(await tokens(), undefined);
  });
}

export function disruptive(test, cluster) {
  if (!cluster.isSecured || cluster.nodes.length === 1) return;
  test("a node that observes lists what it would refuse", async ({ open, inspect }) => {
    const node = cluster.nodes.at(-1);
    await node.kill();
    await node.start({ "security.mode": "observe" });
    try {
      await fetch(`${node.url.replace("https", "http")}/metrics`);
      const page = await open("access", { as: "root" });
      await row(page, "Modes of the nodes", `${node.id} observe`).waitFor();
      await row(page, "Calls that would be refused", "anonymous").first().waitFor();
      await inspect(page, "access-observe");
    } finally {
      await node.kill();
      await node.start();
    }
  });
}
