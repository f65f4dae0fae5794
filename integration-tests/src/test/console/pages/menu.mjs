import assert from "node:assert/strict";
import { byKeyboard, fitsAPhone, loaded, PHONE } from "../browser.mjs";

const ELECTION = {
  code: "unavailable",
  message: "this node cannot read the list of stores at the moment; retry",
  details: [{ debug: { reason: "ERROR_REASON_PARTITION_UNAVAILABLE" } }],
};

export default function (test, cluster) {
  if (!cluster.isSecured) {
    test.long("a page outlasts an election, and tells of one that does not end", async ({ open }) => {
      const refuse = (route) => route.fulfill({ status: 503, json: ELECTION });
      const page = await open("backups");
      await page.route("**/ListStores", refuse);
      await page.evaluate(() => (location.hash = "#/timelines"));
      await page.getByText(ELECTION.message).waitFor();

      await page.unroute("**/ListStores");
      await page.route("**/ListStores", refuse, { times: 1 });
      await page.reload();
      await page.getByRole("option", { name: "conversations" }).waitFor({ state: "attached" });
    });
  }

  test("on a phone, the menu folds away, and every page fits the screen", async ({ open }) => {
    const page = await open("");
    const pages = page.getByRole("navigation", { name: "Pages" });
    const menu = page.getByRole("button", { name: "Menu" });
    const titles = await pages.getByRole("link").allInnerTexts();
    assert.equal(titles.length, 10);
    assert.equal(await menu.count(), 0);

    await page.setViewportSize(PHONE);
    for (const title of titles) {
      await byKeyboard(menu);
      await pages.getByRole("link", { name: title }).click();
      await pages.waitFor({ state: "hidden" });
      await page.waitForFunction((start) => document.title.startsWith(start), title);
      await loaded(page);
      await fitsAPhone(page, title);
    }

    await menu.click();
    await page.getByRole("banner").getByText("node-1").waitFor();
    await menu.click();
    await pages.waitFor({ state: "hidden" });
  });

  for (const as of cluster.isSecured ? ["root", "viewer", "reader"] : ["anybody"]) {
    test(`${as} reaches every page by keyboard, and none fails`, async ({ open }) => {
      const page = await open("", { as, node: cluster.nodes.at(-1) });
      const links = await page.getByRole("navigation", { name: "Pages" }).getByRole("link").all();
      assert.equal(links.length, 10);
      for (const link of links) {
        await byKeyboard(link);
        await link.and(page.locator("[aria-current=page]")).waitFor();
        await loaded(page);
        assert.equal(await page.locator("h1").count(), 1);
        assert.equal(await page.getByText("That did not work").count(), 0, await link.innerText());
        assert.equal(await page.locator(".mode", { hasText: "This node is open" }).count(), cluster.isSecured ? 0 : 1);
      }
    });
  }
}
