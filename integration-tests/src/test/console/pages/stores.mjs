import assert from "node:assert/strict";
import { byKeyboard } from "../browser.mjs";
import { Cluster, until } from "../cluster.mjs";

const MARKUP = "<img src=x onerror=alert(1)>";
const REVERSED = "t\u202egpj.exe";

const timeline = (name) => ({ fields: [{ stringValue: name }] });
const button = (scope, name) => scope.getByRole("button", { name, exact: true });
const region = (page, name) => page.getByRole("region", { name, exact: true });

/** Returns its partitions. */
async function createStore(cluster, name, borders = []) {
  const { partitions } = await cluster.call("StoreService/CreateStore", {
    name,
    identifierSchema: [{ name: "room", type: "IDENTIFIER_TYPE_STRING" }],
    options: { replicas: 1 },
    initialPartitions: { splitPoints: borders.map(timeline) },
  });
  return partitions;
}

/** The nodes of each partition. */
async function placement(cluster, name) {
  const { partitions } = await cluster.call("StoreService/DescribeStore", { name });
  return partitions.map(({ replicas }) => replicas.map(({ nodeId }) => nodeId).join());
}

async function agree(page, opener, action) {
  await byKeyboard(button(page, opener));
  await byKeyboard(button(page.getByRole("dialog"), action));
}

export default function (test, cluster) {
  if (cluster.isSecured) rights(test, cluster);
  else changes(test, cluster);
}

function changes(test, cluster) {
  test("ranges come in pages, are found by timeline, and their borders stay text", async ({ open, inspect }) => {
    const borders = [MARKUP, ...Array.from({ length: 19 }, (_, i) => `room-${10 + i}`), REVERSED];
    const partitions = await createStore(cluster, "paged", borders);
    const page = await open("stores");
    await inspect(page, "stores");
    await byKeyboard(page.getByRole("link", { name: "paged", exact: true }).first());
    const ranges = region(page, "Partitions in order");
    await ranges.getByText(MARKUP).first().waitFor();
    assert.equal(await ranges.locator("tbody tr").count(), 20);
    assert.equal(await ranges.locator("img").count(), 0);

    await byKeyboard(button(page, "Next"));
    await page.getByText("21 to 22 of 22").waitFor();
    await ranges.getByText("t⟨U+202E⟩gpj.exe").first().waitFor();
    assert.equal(await page.evaluate(() => document.activeElement.textContent), "Next");

    await page.getByLabel("Find the partition of a timeline").fill("room-12x");
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { name: `Partition ${partitions[4].partitionId}`, exact: true }).waitFor();
    const item = { timeline: timeline("room-12x"), message: { fields: { n: { int64Value: 1 } } } };
    await until(async () => {
      await cluster.call("TimelineService/BatchAppend", { store: "paged", items: Array(100).fill(item) });
      return region(page, "Hot timelines").getByRole("link", { name: "room-12x" }).isVisible();
    });
    await inspect(page, "stores-partition");
    await cluster.call("StoreService/DropStore", { name: "paged" });
    await page.getByText('there is no store "paged"').waitFor();
  });

  test("a split asks first, tells of a refusal, and leaves old links useful", async ({ open, inspect }) => {
    const [{ partitionId }] = await createStore(cluster, "halved");
    const page = await open(`stores?partition=${partitionId}`);
    const dialog = page.getByRole("dialog");
    await byKeyboard(button(page, "Split…"));
    await page.keyboard.type("m");
    await byKeyboard(button(dialog, "Cancel"));
    await dialog.waitFor({ state: "detached" });

    await agree(page, "Split…", "Split");
    await dialog.getByText("name a split point").waitFor();
    await inspect(page, "stores-split");
    assert.equal((await placement(cluster, "halved")).length, 1);

    await page.route("**/SplitPartition", (route) => route.abort());
    await byKeyboard(button(dialog, "Split"));
    await dialog.getByText("The outcome is unknown").waitFor();
    await page.unroute("**/SplitPartition");

    await byKeyboard(dialog.getByRole("textbox"), "m");
    await page.keyboard.press("Enter");
    await page.getByText(`Partition ${partitionId} was split into`).waitFor();
    assert.equal((await placement(cluster, "halved")).length, 2);

    await page.evaluate((id) => (location.hash = `#/stores?partition=${id}`), partitionId);
    await page.getByText(/was split or merged|Splits and merges give new ids/).waitFor();
  });

  test("a replica moves, and a node is drained and taken back", async ({ open }) => {
    // No node of the shared cluster can be drained: its stores have three replicas.
    const pair = new Cluster({ directory: `${cluster.directory}/pair`, size: 2, isSecured: false });
    try {
      await pair.start();
      await pair.call("AdminService/SetBalance", { enabled: false });
      const [{ partitionId, replicas }] = await createStore(pair, "moved");
      const first = replicas[0].nodeId;
      const second = pair.nodes.find(({ id }) => id !== first).id;
      const page = await open(`stores?store=moved&partition=${partitionId}`, { node: pair.nodes[0] });
      await agree(page, "Move a replica…", "Move");
      await page.getByText(`from ${first} to ${second} has begun`).waitFor();
      await until(async () => (await placement(pair, "moved"))[0] === second);

      await byKeyboard(region(page, "Replicas").getByRole("link", { name: second }));
      await page.locator("tr[aria-current=true]", { hasText: "Drain" }).getByText(second).first().waitFor();
      await agree(page, `Drain ${second} …`, "Drain");
      await until(async () => (await placement(pair, "moved"))[0] === first);
      await agree(page, `Undo drain ${second} …`, "Undo drain");
      await page.getByText(`${second} may have replicas again`).waitFor();
      assert.ok((await pair.call("AdminService/ListNodes")).nodes.every((node) => !node.drained));
    } finally {
      await pair.stop();
    }
  });
}

function rights(test, cluster) {
  test("only an operator is offered changes, and only a reader hot timelines", async ({ open, inspect }) => {
    const [{ partitionId }] = await createStore(cluster, "guarded");
    const address = `stores?store=guarded&partition=${partitionId}`;
    await button(await open(address), "Split…").waitFor();

    const viewer = await open(address, { as: "viewer" });
    await viewer.getByText("you need the permission read").waitFor();
    await inspect(viewer, "stores-partition");
    assert.deepEqual(await viewer.locator("main").getByRole("button").allInnerTexts(), ["Find"]);
    await byKeyboard(viewer.getByRole("link", { name: "All stores" }));
    // The page of one store has the table of nodes too.
    await viewer.getByText("What the cluster holds, and on which nodes.").waitFor();
    await region(viewer, "Nodes and their shares").waitFor();
    assert.equal(await viewer.locator("main").getByRole("button").count(), 0);

    const reader = await open(address, { as: "reader" });
    await reader.getByText("room:string").waitFor();
    await reader.getByText("need the permission monitor").waitFor();
  });
}

export function disruptive(test, cluster) {
  if (cluster.isSecured || cluster.nodes.length < 3) return;

  test("a silent node is named, and a move that waits for it can be cancelled", async ({ open, inspect }) => {
    const [{ partitionId, replicas }] = await createStore(cluster, "stuck");
    const source = cluster.nodes.find(({ id }) => id === replicas[0].nodeId);
    const node = cluster.nodes.find((other) => other !== source);
    await source.kill();
    try {
      const move = { partitionId, fromNodeId: source.id, toNodeId: node.id };
      await until(() => cluster.call("AdminService/MoveReplica", move, node));
      const page = await open("stores?store=stuck", { node });
      await page.getByText(new RegExp(`No answer from .*${source.id}`)).waitFor();
      await page.getByText(`${source.id}: unreachable`).waitFor();
      await page.getByText(`the new copy on ${node.id} is being made`).waitFor();
      await inspect(page, "stores-silent");
      await agree(page, `Cancel move-${partitionId} …`, "Give up the move");
      await page.getByText(`The move of partition ${partitionId} was cancelled`).waitFor();
    } finally {
      await source.start();
    }
    await until(async () => (await placement(cluster, "stuck"))[0] === source.id);
  });
}
