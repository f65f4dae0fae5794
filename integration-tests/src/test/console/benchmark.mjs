// Measures how fast pages open with little and with much data, and what an open page costs an idle node. Linux only.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { launch, loaded, newPage } from "./browser.mjs";
import { Cluster, until } from "./cluster.mjs";

const PARTITIONS = 2_000;
const ENTRIES = 4_000_000;
const TIMELINES = 100;
const ROUNDS = 7;
const IDLE_SECONDS = 40;

const directory = mkdtempSync(`${tmpdir()}/tideline-console-`);
const settings = { "partition.timeline_entries_max": 0 };
const [small, large] = ["small", "large"].map(
  (name) => new Cluster({ directory: `${directory}/${name}`, size: 1, isSecured: false, settings }),
);
const user = (i) => ({ fields: [{ stringValue: `user-${String(i).padStart(4, "0")}` }] });
const item = (i) => ({ timeline: user(i), message: { fields: { text: { stringValue: "an apple a day" } } } });
const range = (length) => Array.from({ length }, (_, i) => i);
const median = (times) => Math.round(times.toSorted((a, b) => a - b)[times.length >> 1]);

async function inParallel(jobs, run) {
  const queue = jobs.values();
  await Promise.all(
    range(8).map(async () => {
      for (const job of queue) await run(job);
    }),
  );
}

/** Makes a store whose first timeline has the entries, and returns the addresses to open, by name. */
async function fill(cluster, partitions, entries) {
  const store = "chat";
  await cluster.start();
  const identifierSchema = [{ name: "user", type: "IDENTIFIER_TYPE_STRING" }];
  const splitPoints = range(Math.ceil(partitions / 2))
    .slice(1)
    .map((i) => user(2 * i));
  const request = { name: store, identifierSchema, initialPartitions: { splitPoints } };
  const { partitions: halves } = await cluster.call("StoreService/CreateStore", request);
  const split = (i) =>
    cluster.call("AdminService/SplitPartition", { partitionId: halves[i].partitionId, splitPoint: user(2 * i + 1) });
  // Until it is deleted, a partition that was split counts against the node's limit.
  await inParallel(range(partitions - halves.length), (i) => until(() => split(i)));
  const append = (items) => cluster.call("TimelineService/BatchAppend", { store, items });
  await append(range(TIMELINES).map(item));
  await inParallel(range(entries / 1_000), () => append(Array(1_000).fill(item(0))));
  const { entry } = await cluster.call("TimelineService/Get", { store, timeline: user(0), sequenceId: entries / 2 });
  const timeline = `timelines?store=${store}&id=user-0000`;
  return {
    health: "health",
    stores: "stores",
    partitions: `stores?store=${store}`,
    "heat map": `heat?store=${store}`,
    timelines: `timelines?store=${store}`,
    "newest entries": timeline,
    "oldest entries": `${timeline}&from=1`,
    "entries at a time": `${timeline}&time=${new Date(Number(entry.appendTimeMs)).toISOString()}`,
  };
}

async function open(page, cluster, address) {
  await page.goto("about:blank");
  if (!address) return;
  await page.goto(`${cluster.nodes[0].url}/console/#/${address}`);
  await loaded(page);
  if (await page.getByText("That did not work").count()) throw new Error(await page.locator("main").innerText());
}

/** The median times from the navigation until nothing is loading. The visits take turns. */
async function openMillis(page, visits) {
  const times = visits.map(() => []);
  for (let round = 0; round < ROUNDS; round++) {
    for (const [i, [cluster, address]] of visits.entries()) {
      await open(page, cluster, address);
      times[i].push(await page.evaluate(() => performance.now()));
    }
  }
  return times.map(median);
}

async function percentOfCore(page, address) {
  // User and system time, in hundredths of a second.
  const ticks = () => {
    const fields = readFileSync(`/proc/${large.nodes[0].process.pid}/stat`, "utf8").split(" ");
    return Number(fields[13]) + Number(fields[14]);
  };
  await open(page, large, address);
  const before = ticks();
  await sleep(IDLE_SECONDS * 1_000);
  return (ticks() - before) / IDLE_SECONDS;
}

/** The median time of a scrape, and its series. */
async function scrape(cluster) {
  const times = [];
  let text;
  for (let round = 0; round < ROUNDS; round++) {
    const start = performance.now();
    text = await (await fetch(`${cluster.nodes[0].url}/metrics`)).text();
    times.push(performance.now() - start);
  }
  return `${median(times)} ms, ${text.match(/^\w/gm).length} series`;
}

const browser = await launch();
try {
  const page = await newPage(browser, []);
  const few = await fill(small, 1, 1_000);
  const addresses = await fill(large, PARTITIONS, ENTRIES);
  for (const name of Object.keys(few)) {
    const [little, much] = await openMillis(page, [
      [small, few[name]],
      [large, addresses[name]],
    ]);
    console.log(`${name}: small ${little} ms, large ${much} ms, ${(much / little).toFixed(2)} x`);
  }
  const { health, stores, partitions, "heat map": heat, "newest entries": entries } = addresses;
  for (const address of ["", health, stores, partitions, heat, `${entries}&live=1`, ""]) {
    console.log(`${address || "no console"}: ${await percentOfCore(page, address)} % of a core`);
  }
  console.log(`/metrics: small ${await scrape(small)}; large ${await scrape(large)}`);
} finally {
  await browser.close();
  await Promise.all([small.stop(), large.stop()]);
  rmSync(directory, { recursive: true });
}
