// Ana and Bob use the chat of docs/coding/end-users.md in Chromium, as its section "Run it" tells.
// The arguments are a folder that can resolve playwright-core, the browser, and the site.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { setTimeout } from "node:timers/promises";

const [packages, executablePath, site] = process.argv.slice(2);
const { chromium } = createRequire(`${packages}/`)("playwright-core");
const browser = await chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-quic"] });

async function enter(user) {
  // The reader accepts the warning about the node's certificate.
  const page = await browser.newPage({ ignoreHTTPSErrors: true });
  page.setDefaultTimeout(60_000);
  page.on("pageerror", (error) => console.log(`${user}'s page: ${error.message}`));
  await page.goto(`${site}/?user=${user}`);
  return page;
}

const shows = (page, id, text) => page.locator(`#${id}`, { hasText: text }).waitFor();

/** A signal is short-lived and may be lost, so its cause is repeated until the page has shown it. */
async function signals(page, text, cause) {
  const shown = shows(page, "signals", text).then(() => true);
  do await cause();
  while (!(await Promise.race([shown, setTimeout(4000, false)])));
}

async function say(page, text) {
  await page.getByLabel("Message").fill(text);
  await page.keyboard.press("Enter");
}

try {
  const ana = await enter("ana");
  await shows(ana, "status", "ana: admin");
  const bob = await enter("bob");
  await shows(bob, "status", "bob: member");

  await signals(ana, "bob is typing", () => bob.getByLabel("Message").press("x"));
  await signals(ana, "robo: Let", () => say(bob, "@robo lunch?"));
  for (const page of [ana, bob]) await shows(page, "messages", "robo: Let me think about that.");

  await say(bob, "/ban ana");
  await shows(bob, "error", "CONDITION_FAILED guard.member_filter");
  await say(ana, "/ban bob");
  await shows(bob, "status", "bob: banned");
  await say(ana, "he is gone");
  await shows(ana, "messages", "ana: he is gone");
  assert.match(await bob.locator("#messages").textContent(), /bob is banned$/);
  await bob.reload();
  await shows(bob, "error", "CONDITION_FAILED ban");

  const cy = await enter("cy");
  await shows(cy, "status", "cy: member");
  await say(ana, "/promote cy");
  await shows(cy, "status", "cy: admin");
} finally {
  await browser.close();
}
