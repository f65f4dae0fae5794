import assert from "node:assert/strict";
import { byKeyboard, loaded } from "../browser.mjs";

export default function (test, cluster) {
  for (const as of cluster.isSecured ? ["root", "viewer", "reader"] : ["anybody"]) {
    test(`${as} reaches every page by keyboard, and none fails`, async ({ open }) => {
      const page = await open("", { as, node: cluster.nodes.at(-1) });
      const links = await page.getByRole("navigation", { name: "Pages" }).getByRole("link").all();
      assert.equal(links.length, 8);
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
