// Chromium, and the checks that every page must pass.
import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import axe from "axe-core";
import { chromium } from "playwright-core";

const { CHROMIUM, SCREENSHOTS } = process.env;
const PATIENCE_MS = Number(process.env.PATIENCE_MS ?? 90_000);
const TABS_MAX = 400;

export const PHONE = { width: 390, height: 800 };

/** A tenth of a phone's screen. */
const MENU_HEIGHT_MAX = 80;

/** The last one is how a page is left. */
const ALL_LOOKS = [
  { colorScheme: "dark", width: 1440 },
  { colorScheme: "light", width: 360 },
  { colorScheme: "dark", width: 360 },
  { colorScheme: "light", width: 1440 },
];
const LOOKS = process.env.TIER === "gate" ? ALL_LOOKS.slice(-2) : ALL_LOOKS;

export function launch() {
  return chromium.launch({ executablePath: CHROMIUM, args: ["--disable-gpu", "--disable-quic"] });
}

/** A window with cookies and storage of its own. It adds script errors and violations of the CSP to `errors`. */
export async function newPage(browser, errors) {
  const viewport = { width: 1440, height: 900 };
  const context = await browser.newContext({ viewport, ignoreHTTPSErrors: true, timezoneId: "UTC" });
  context.setDefaultTimeout(PATIENCE_MS);
  const page = await context.newPage();
  page.on("pageerror", (error) => errors.push(error.stack ?? error.message));
  page.on("console", (line) => {
    const isFailedCall =
      line.text().startsWith("Failed to load resource") && !/\/console\/.*\.\w+$/.test(line.location().url);
    if (line.type() === "error" && !isFailedCall) errors.push(`${line.text()} at ${line.location().url}`);
  });
  return page;
}

export async function signIn(page, token) {
  await page.getByLabel("Token").fill(token);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Sign in" }).waitFor({ state: "detached" });
}

export async function loaded(page) {
  await page.waitForFunction(() => document.querySelector("h1") && !document.querySelector("[aria-busy=true]"));
}

/** Reaches an element with the tab key alone, and presses a key there. */
export async function byKeyboard(locator, key = "Enter") {
  await locator.waitFor();
  const { keyboard } = locator.page();
  const isAhead = await locator.evaluate(
    (target) => !(document.activeElement.compareDocumentPosition(target) & Node.DOCUMENT_POSITION_PRECEDING),
  );
  for (let tabs = 0; !(await locator.evaluate((target) => target === document.activeElement)); tabs++) {
    assert.ok(tabs < TABS_MAX, `the tab key does not reach ${locator}`);
    await keyboard.press(isAhead ? "Tab" : "Shift+Tab");
  }
  await keyboard.press(key);
}

/** In light and dark, narrow and wide: axe finds nothing, the page does not scroll sideways, and it fits a phone. */
export async function inspect(page, name) {
  await loaded(page);
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe.source);
  for (const { colorScheme, width } of LOOKS) {
    const look = `${name}-${colorScheme}-${width}`;
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 900 });
    await page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
    if (SCREENSHOTS) {
      mkdirSync(SCREENSHOTS, { recursive: true });
      await page.screenshot({ path: `${SCREENSHOTS}/${look}.png`, fullPage: true, caret: "initial" });
    }
    assert.deepEqual(await page.evaluate(findings), [], look);
    await (width <= PHONE.width ? fitsAPhone(page, look) : fitsTheWidth(page, look));
  }
}

/** The page is no wider than the screen, the menu is small, and no table needs sideways scrolling. */
export async function fitsAPhone(page, name) {
  await fitsTheWidth(page, name);
  const { height } = await page.locator("header.side").boundingBox();
  assert.ok(height <= MENU_HEIGHT_MAX, `the menu of ${name} is ${height} px high`);
  assert.deepEqual(await page.evaluate(cutOffTables), [], `tables of ${name} that are cut off`);
}

async function fitsTheWidth(page, name) {
  const { width } = page.viewportSize();
  assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= width, `${name} is too wide`);
}

function cutOffTables() {
  return [...document.querySelectorAll("table")]
    .map((table) => table.parentElement)
    .filter((frame) => frame.scrollWidth > frame.clientWidth)
    .map((frame) => frame.ariaLabel);
}

async function findings() {
  const options = { preload: false, resultTypes: ["violations"], rules: { "target-size": { enabled: true } } };
  const { violations } = await window.axe.run(options);
  return violations.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html} ${node.failureSummary}`));
}
