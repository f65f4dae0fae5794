// The pages of nodes and of events.
import assert from "node:assert/strict";
import { byKeyboard } from "../browser.mjs";
import { until } from "../cluster.mjs";

const region = (page, name) => page.getByRole("region", { name, exact: true });

export default function (test, cluster) {
  const last = cluster.nodes.at(-1);

  test("a node's page shows its memory, disks and events", async ({ open }) => {
    const page = await open(`nodes?node=${last.id}`, { as: "viewer" });
    await region(page, "Disks").getByText(`${last.data}/partitions`).waitFor();
    await region(page, "Events").getByRole("link", { name: last.id }).first().waitFor();
    await page.locator("tl-chart dl", { hasText: /Resident\s*[\d.,]+\s[MG]iB/ }).waitFor();
  });

  test.long("errors are counted by reason, on the node that was called", async ({ open, inspect }) => {
    const page = await open(`nodes?node=${last.id}`, { as: "viewer" });
    // A node that pauses leaves a step out, so one error might never be counted.
    await until(async () => {
      const timeline = { fields: [{ stringValue: "a" }] };
      await assert.rejects(cluster.call("TimelineService/Scan", { store: "nowhere", timeline }, last));
      return region(page, "Errors by reason").getByText("STORE_NOT_FOUND").isVisible();
    });
    await inspect(page, "node");
    await page.evaluate(() => (location.hash = "#/nodes?node=nobody"));
    await page.getByText("The cluster has no such node").waitFor();
  });

  test.long("events are filtered by kind and store", async ({ open, inspect }) => {
    const page = await open("events", { as: "viewer" });
    await inspect(page, "events");
    await page.getByLabel("Kind").selectOption("store");
    await page.getByLabel("Store", { exact: true }).fill("conversations");
    await page.keyboard.press("Enter");
    await page.waitForURL(/kind=store&store=conversations$/);
    await until(async () => (await page.getByText("The store was created").count()) === 1);
    assert.equal(await page.getByText("Started, with version").count(), 0);
  });
}

export function disruptive(test, cluster) {
  if (cluster.isSecured || cluster.nodes.length < 3) return;

  test("crashes leave a trace on the health page", async ({ open, inspect }) => {
    const victim = cluster.nodes[1];
    const request = { nodeId: victim.id, kinds: ["CLUSTER_EVENT_KIND_CRASH"] };
    const { events: earlier = [] } = await cluster.call("AdminService/ListEvents", request, victim);
    await victim.kill();
    try {
      await (await open("events")).getByText("No answer from node-2").waitFor();
      const down = await open("nodes?node=node-2");
      await down.getByText("This node does not answer").waitFor();
      await inspect(down, "node-down");
    } finally {
      await victim.start({ "partition.merge_after_ms": "2h" });
    }
    await victim.kill();
    await victim.start();

    const page = await open("health");
    await page.getByRole("heading", { name: "Healthy" }).waitFor();
    await page.getByText(`node-2: ${earlier.length + 2} times`).waitFor();
    await inspect(page, "health-crashes");
    await byKeyboard(page.getByRole("link", { name: "See the crashes" }));
    await page.getByText("Ended without an orderly stop").first().waitFor();
    await page.getByLabel("Kind").selectOption("All but elections");
    await page.getByText(/partition.merge_after_ms changed from .* to 2h/).waitFor();
    await inspect(page, "events-crashes");
  });
}
