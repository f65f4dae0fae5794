import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { byKeyboard, loaded } from "../browser.mjs";
import { until } from "../cluster.mjs";

const STORE = "heated";
const HOT = "m<b>\u202estar";
const HEAT_MS_MAX = 180_000;

const timeline = (name) => ({ fields: [{ stringValue: name }] });

/** Up to 5,000 entries a second in one timeline; a range is busy from 2,000 on. Returns a function that ends it. */
function heat(cluster, node) {
  const item = (name) => ({ timeline: timeline(name), message: { fields: { n: { int64Value: "1" } } } });
  const items = [...Array(990).fill(item(HOT)), ...Array(9).fill(item("c")), item("x")];
  let end = Date.now() + HEAT_MS_MAX;
  const writing = (async () => {
    while (Date.now() < end) {
      await Promise.all([
        until(() => cluster.call("TimelineService/BatchAppend", { store: STORE, items }, node)),
        sleep(200),
      ]);
    }
  })();
  return () => {
    end = 0;
    return writing;
  };
}

export default function (test, cluster) {
  test("a hot range shows on both pages, and the keyboard follows it to its partition", async ({ open, inspect }) => {
    await cluster.call("StoreService/CreateStore", {
      name: STORE,
      identifierSchema: [{ name: "room", type: "IDENTIFIER_TYPE_STRING" }],
      options: { replicas: 1 },
      initialPartitions: { splitPoints: ["b", "m<b>", "t"].map(timeline) },
    });
    const { partitions } = await cluster.call("StoreService/DescribeStore", { name: STORE });
    const { partitionId, replicas } = partitions[2];
    const cool = heat(
      cluster,
      cluster.nodes.find(({ id }) => id === replicas[0].nodeId),
    );
    const hotNotice = (page) => page.locator("tl-hot-ranges .notice", { hasText: `partition ${partitionId} of` });
    let page;
    try {
      page = await open("heat", { node: cluster.nodes.at(-1) });
      await hotNotice(page).getByText("m<b>⟨U+202E⟩star").waitFor();
      await byKeyboard(page.getByRole("application"), "End");
      await inspect(page, "heat");

      const front = await open("", { as: "viewer" });
      await hotNotice(front).getByText("A split will not help").waitFor();
      assert.equal((await hotNotice(front).innerText()).includes("star"), !cluster.isSecured);
      await front.close();
    } finally {
      await cool();
    }

    await page.getByLabel("Store", { exact: true }).selectOption(STORE);
    await until(async () => (await page.locator(".heat-labels > div").count()) === partitions.length);
    await page
      .getByRole("row")
      .nth(1)
      .getByRole("link", { name: `Partition ${partitionId}` })
      .waitFor();

    const spoken = page.locator("tl-heat-map [aria-live]");
    await page.getByLabel("Store", { exact: true }).focus();
    await byKeyboard(page.getByRole("application"), "ArrowUp");
    await spoken.getByText(`Partition ${partitions[1].partitionId}:`).waitFor();
    await page.keyboard.press("ArrowDown");
    await spoken.getByText(`Partition ${partitionId}: heated from m<b> up to t`).waitFor();
    assert.match(await spoken.innerText(), /[1-9][\d,.]* writes\/s/);
    await page.keyboard.press("Enter");
    await page.waitForURL(new RegExp(`#/stores\\?store=${STORE}&partition=${partitionId}$`));
    await loaded(page);

    // A notice that comes or goes would move the map under the mouse.
    await until(
      async () => !(await cluster.call("AdminService/GetHeatMap", { store: STORE, hotRangesOnly: true })).hotRanges,
    );
    await page.goto(page.url().replace(/#.*/, `#/heat?store=${STORE}&span=14d&measure=reads`));
    await page.getByText("No reads are recorded").waitFor();
    await page.getByRole("application").hover({ position: { x: 5, y: 5 } });
    await page.locator(".heat-tip").getByText("No record").waitFor();
    await page.mouse.down();
    await page.mouse.up();
    await page.waitForURL(new RegExp(`partition=${partitions[0].partitionId}$`));
  });
}
