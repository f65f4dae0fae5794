// Starts a cluster, imports chat logs, and runs the tests in pages/ against it. README.md has the details.
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { resolve } from "node:path";
import { after, before, test } from "node:test";
import { inspect, launch, loaded, newPage, signIn } from "./browser.mjs";
import { Cluster } from "./cluster.mjs";

const { MODE, NODES, PAGES, TIER, CHAT_LOGS } = process.env;

const files = readdirSync("pages").filter((file) => new RegExp(PAGES).test(file));
const suites = await Promise.all(files.sort().map((file) => import(`./pages/${file}`)));
const directory = resolve("cluster");
const cluster = new Cluster({
  directory,
  size: Number(NODES),
  isSecured: MODE === "secured",
  settings: Object.assign({}, ...suites.map((suite) => suite.settings?.(directory))),
});
let browser;

before(async () => {
  browser = await launch();
  await cluster.start();
  // Tests rely on where their replicas are.
  await cluster.call("AdminService/SetBalance", { enabled: false });
  for (const log of CHAT_LOGS.split(":")) await cluster.tideline("import", log, "--index");
});

after(async () => {
  await browser?.close();
  await cluster.stop();
});

/** A test whose pages are closed afterwards, and must have had no script error. */
function consoleTest(name, body) {
  test(name, async () => {
    const pages = [];
    const errors = [];
    async function open(address, { as = "root", node = cluster.nodes[0] } = {}) {
      const page = await newPage(browser, errors);
      pages.push(page);
      await page.goto(`${node.url}/console/#/${address}`);
      if (cluster.isSecured && as) await signIn(page, cluster.tokens[as]);
      await loaded(page);
      return page;
    }
    try {
      await body({ open, inspect: (page, title) => inspect(page, `${title}-${MODE}`), browser, errors });
      assert.deepEqual(errors, []);
    } catch (error) {
      for (const page of pages.filter((one) => !one.isClosed())) console.log(await page.locator("body").innerText());
      console.log(errors.join("\n"));
      throw error;
    } finally {
      await Promise.all(pages.map((page) => page.context().close()));
    }
  });
}

/** A further variant, which the gate leaves out. */
consoleTest.long = TIER === "gate" ? () => {} : consoleTest;

for (const suite of suites) suite.default?.(consoleTest, cluster);
if (TIER !== "gate") for (const suite of suites) suite.disruptive?.(consoleTest, cluster);
