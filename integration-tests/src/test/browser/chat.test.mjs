// Ana chats in a browser. BrowserChatIT has started a closed node and 'tideline im serve', and plays bob, who does what
// she tells him. The tests are one story, in their order.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import http from "node:http";
import net from "node:net";
import { after, before, test } from "node:test";
import { chromium } from "playwright-core";

const { CHROMIUM, NODE_KEY_SHA256, NODE_PORT, RELAY_PORT, SITE, SCREENSHOTS } = process.env;
const CHAT = "single:ana:bob";

// The page reaches the node through this, so that the network can break.
const sockets = new Set();
let isCut = false;
const relay = net.createServer((near) => {
  if (isCut) return near.destroy();
  const far = net.connect(NODE_PORT, "127.0.0.1");
  for (const [from, to] of [[near, far], [far, near]]) {
    sockets.add(from);
    from.on("error", () => to.destroy()).on("close", () => to.destroy()).pipe(to);
  }
});
function cut() {
  isCut = true;
  sockets.forEach((socket) => socket.destroy());
}

/** `other` is her second window. */
let browser, page, other;
const scriptErrors = [], tokensShown = new Set();

before(async () => {
  await once(relay.listen(RELAY_PORT, "127.0.0.1"), "listening");
  browser = await chromium.launch({
    executablePath: CHROMIUM,
    args: ["--disable-gpu", "--disable-quic", `--ignore-certificate-errors-spki-list=${NODE_KEY_SHA256}`],
  });
  page = await newWindow();
});

async function newWindow(device = { viewport: { width: 1000, height: 640 } }) {
  const page = await browser.newPage(device);
  page.setDefaultTimeout(60_000);
  page.on("pageerror", (error) => scriptErrors.push(error.stack));
  page.on("console", (line) => /Content Security Policy/.test(line.text()) && scriptErrors.push(line.text()));
  page.on("request", (request) => request.headers().authorization && tokensShown.add(request.headers().authorization));
  return page;
}

after(async () => {
  await browser?.close();
  cut();
  relay.close();
});

const post = (path, body) => fetch(SITE + path, { method: "POST", body: JSON.stringify(body) });
async function sendAs(user, conversation, text) {
  assert.equal((await post("/send", { user, conversation, text, key: randomUUID() })).status, 200);
}
async function type(text) {
  await page.keyboard.insertText(text);
  await page.keyboard.press("Enter");
}
const texts = () => page.locator("#messages .text");
const shown = (text) => texts().getByText(text, { exact: true }).waitFor();
const state = (text) => page.getByRole("status").getByText(text).waitFor();

/** Presses a button in the dialog that is open. */
const inDialog = (window, name) => window.getByRole("dialog").getByRole("button", { name, exact: true }).click();

async function choose(message, option) {
  await message.getByRole("button", { name: "Message options" }).click();
  await inDialog(message.page(), option);
}

const openMenu = () => page.getByRole("button", { name: "Conversation menu" }).click();

/** In the menu of her first window. `answer` is for the question that follows; "" only agrees. */
async function press(name, answer) {
  await openMenu();
  await inDialog(page, name);
  if (answer) await page.locator("#answer").fill(answer);
  if (answer !== undefined) await inDialog(page, "OK");
}

/** All that the conversation must show by now. */
const story = [];
async function goesOn(...more) {
  story.push(...more);
  await shown(more.at(-1));
  assert.deepEqual(await texts().allTextContents(), story);
}

test("by keyboard alone she chats with a user of the Java client, and her cursor follows", async () => {
  await page.goto(SITE);
  await type("ana");
  await state("live");
  await type("bob");
  await page.getByRole("heading", { name: "bob" }).waitFor();
  await type("say 你好");
  await goesOn("say 你好", "你好");
  await type("wait until I have read this");
  await goesOn("wait until I have read this", "you have");
});

test("a message is text, whatever it has", async () => {
  const html = `<img src=x onerror="document.title='broken'"><b>bold</b>`;
  await type(`say ${html}`);
  await goesOn(`say ${html}`, html);
  assert.equal(await page.locator("#messages img, #messages b").count(), 0);
});

test("reactions are counted, also if an answer is lost, and are no edits", async () => {
  const last = page.locator("#messages li").last();
  const id = Number(await last.getAttribute("data-id"));
  const react = (more) => post("/react", { user: "bob", conversation: CHAT, id, reaction: "👍", on: true, key: randomUUID(), ...more });
  await page.route("**/ChangeConversation", async (route) => {
    await route.fetch();
    await route.abort();
  }, { times: 1 });
  const repeated = page.waitForResponse("**/ChangeConversation");
  await choose(last, "👍");
  await repeated;
  assert.equal((await react({})).status, 200);
  assert.equal((await react({ reaction: "<b>" })).status, 200);
  await last.getByRole("button", { name: "<b> 1", pressed: false }).waitFor();
  await last.getByRole("button", { name: "👍 2", pressed: true }).click();
  await last.getByRole("button", { name: "👍 1", pressed: false }).waitFor();
  assert.doesNotMatch(await last.textContent(), /edited/);
  for (const wrong of [{ user: "eve" }, { id: 1.5 }, { on: "yes" }, { reaction: "a b" }]) {
    assert.equal((await react(wrong)).status, 400);
  }
  await page.locator("#text").focus();
});

test("an edit and a recall change what is shown", async () => {
  await type("edit");
  await shown("second thoughts");
  await type("recall");
  story.splice(-1, 1, "(recalled)");
  await shown("(recalled)");
  await goesOn("edit", "recall");
});

test("she sees when he has read, and marks the conversation as unread", async () => {
  const seen = page.getByText("Seen by bob");
  assert.ok(await seen.isHidden());
  await type("read");
  await goesOn("read");
  await seen.waitFor();

  await press("Mark unread");
  const row = page.locator("#list button");
  await row.getByText("1 new").waitFor();
  assert.equal(await row.locator(".preview").textContent(), "read");
  await row.press("Enter");
  await seen.waitFor();
});

test("H3: a cut stream loses nothing and doubles nothing", async () => {
  cut();
  await state("connecting");
  await sendAs("bob", CHAT, "while you were away");
  await sendAs("bob", CHAT, "and once more");
  isCut = false;
  await goesOn("while you were away", "and once more");
});

test("a message whose answer was lost is sent again, and is there once", async () => {
  await page.route("**/Append", async (route) => {
    await route.fetch();
    await route.abort();
  }, { times: 1 });
  await type("only once");
  await type("and in order");
  await goesOn("only once", "and in order");
});

test("S16: when her token has ended she gets another, and misses nothing", async () => {
  assert.equal(tokensShown.size, 1);
  await type("let an hour pass");
  await goesOn("let an hour pass", "it is late");
  await sendAs("bob", CHAT, "still there?");
  await goesOn("still there?");
  assert.ok(tokensShown.size > 1);
});

test("S13: her token opens her inbox, not his, and writes to none", async () => {
  const status = (method, user) => page.evaluate(async ([url, token, user]) => {
    const message = url.endsWith("Append") ? { fields: { text: { stringValue: "forged" } } } : undefined;
    const reply = await fetch(url, {
      method: "POST", headers: { "Content-Type": "application/json", Authorization: token },
      body: JSON.stringify({ store: "im_inboxes", timeline: { fields: [{ stringValue: user }] }, message }),
    });
    return reply.status;
  }, [`https://localhost:${RELAY_PORT}/tideline.v1.TimelineService/${method}`, [...tokensShown].at(-1), user]);
  assert.deepEqual([await status("Scan", "ana"), await status("Scan", "bob"), await status("Append", "ana")], [200, 403, 403]);
});

test("her sync may be as long as the position of 100,000 conversations", async () => {
  const status = await page.evaluate(async ([url, Authorization]) => {
    const body = `{"store": "im_conversations"}`.padEnd(1_300_000);
    return (await fetch(url, { method: "POST", headers: { "Content-Type": "application/json", Authorization }, body })).status;
  }, [`https://localhost:${RELAY_PORT}/tideline.v1.InboxService/SyncInbox`, [...tokensShown].at(-1)]);
  assert.equal(status, 200);
});

test("of a group she sees what came after she joined, and counts what is unread", async () => {
  await post("/open", { user: "carl", group: "team" });
  await sendAs("carl", "group:team", "before her time");
  await post("/open", { user: "ana", group: "team" });
  const news = Array.from({ length: 52 }, (_, i) => `news ${i}`);
  for (const text of news) await sendAs("carl", "group:team", text);
  await page.getByText("52 new").waitFor();
  await pictures(page, "chat");

  await page.reload();
  await page.getByText("52 new").waitFor();
  await page.getByRole("button", { name: "#team" }).press("Enter");
  await page.getByRole("button", { name: "Earlier messages" }).press("Enter");
  await shown("ana joined");
  assert.deepEqual(await texts().allTextContents(), ["ana joined", ...news]);
  assert.ok(await page.locator("#earlier").isHidden());
});

test("she searches as she types, whatever she types, and only in what she may read", async () => {
  const box = page.getByRole("searchbox"), hits = page.locator("#hits");
  await box.pressSequentially(`onerror: "docu`);
  await hits.locator("mark").getByText("document").first().waitFor();
  assert.equal(await hits.locator("img, b").count(), 0);
  await hits.getByRole("button").first().click();
  await page.getByRole("heading", { name: "bob" }).waitFor();
  await box.fill("before her time");
  await hits.getByText("Nothing found.").waitFor();
  await box.fill("");
  await page.getByRole("button", { name: "#team" }).waitFor();
});

test("a click on a hit opens that message, also one that is far back", async () => {
  await page.reload();
  await page.getByRole("searchbox").fill(`"news 0"`);
  await page.locator("#hits").getByRole("button").first().click();
  const found = page.locator("#messages [aria-current=true]");
  await found.getByText("news 0", { exact: true }).waitFor();
  assert.ok(await found.evaluate((item) => item.getBoundingClientRect().bottom < innerHeight));
  assert.equal(await texts().getByText("news 51").count(), 0);

  await page.getByRole("button", { name: "Later messages" }).click();
  await shown("news 51");
  assert.equal(await texts().count(), 53);
  await page.getByRole("searchbox").fill(`onerror`);
  await page.locator("#hits").getByRole("button", { name: "onerror" }).first().click();
  await found.getByText("onerror").waitFor();
  await page.getByRole("searchbox").fill("");
});

const TEAM = "group:team";
const teamRow = (window) => window.locator(`[data-conversation="${TEAM}"]`);
const message = (window, text) => window.locator("#messages li").filter({ hasText: text });
const titled = (window, title) => window.locator(`//title[.="${title}"]`).waitFor({ state: "attached" });
const GONE = { state: "detached" };

test("a second window follows her reading and muting, with one call", async () => {
  await sendAs("carl", TEAM, "lunch?");
  other = await newWindow();
  const calls = [];
  other.on("request", (request) => request.url().includes("/tideline.v1.") && calls.push(request.url().split("/").at(-1)));
  await other.goto(`${SITE}/?user=ana`);
  await teamRow(other).getByText("1 new").waitFor();
  await titled(other, "(1) ana · Tideline chat");

  await teamRow(page).press("Enter");
  await teamRow(other).getByText("1 new").waitFor(GONE);
  await press("Mute");
  await teamRow(other).getByText("muted").waitFor();
  await press("Mark unread");
  await teamRow(other).getByText("1 new").waitFor();
  assert.equal(await other.title(), "ana · Tideline chat");
  assert.deepEqual(calls, ["TailInbox"]);
});

test("what she deletes or clears in one window leaves the other", async () => {
  for (const window of [page, other]) await teamRow(window).press("Enter");
  await message(other, "news 20").waitFor();
  await choose(message(page, "lunch?"), "Delete for me");
  await message(other, "lunch?").waitFor(GONE);
  await teamRow(other).getByText("news 51").waitFor();

  await press("Clear", "");
  await other.locator("#messages li").first().waitFor(GONE);
  assert.equal(await teamRow(other).locator(".preview").textContent(), "");
});

test("a new name, a new member and a timer reach it, and its own clock ends a message", async () => {
  await press("Rename", "Hikers");
  await other.getByRole("heading", { name: "Hikers" }).waitFor();
  await press("Add member", "dora");
  await sendAs("carl", TEAM, "this stays");
  await message(other, "dora joined").waitFor();
  await openMenu();
  await page.locator("#timer").selectOption("Timer: 1 day");
  await other.locator("#timer :checked").getByText("1 day").waitFor({ state: "attached" });
  await sendAs("dora", TEAM, "a secret");
  await message(other, "a secret").getByText("disappears after 1 day").waitFor();
  await pictures(other, "other");

  await other.evaluate(() => {
    const { now } = Date;
    Date.now = () => now() + 2 * 86_400_000;
  });
  await message(other, "a secret").waitFor(GONE);
  assert.equal(await message(other, "this stays").count(), 1);
  assert.doesNotMatch(await teamRow(other).textContent(), /secret/);
  await openMenu();
  await page.locator("#timer").selectOption("Timer: off");
  await other.locator("#timer :checked").getByText("off").waitFor({ state: "attached" });
});

test("she is removed from the group, and forgets it", async () => {
  const asCarl = (path, body) => post(path, { user: "carl", conversation: TEAM, ...body });
  const any = { on: true, name: "Mine", member: "dora", timerMs: 0 };
  for (const path of ["/mute", "/rename", "/add", "/remove", "/timer"]) {
    assert.equal((await asCarl(path, { ...any, user: "eve" })).status, 400);
  }
  assert.equal((await asCarl("/add", { ...any, user: "bob", conversation: CHAT })).status, 400);

  await press("Remove dora");
  await message(other, "dora left").waitFor();
  await press("Leave");
  await other.getByPlaceholder("You have left this group").waitFor();
  assert.equal((await asCarl("/add", { member: "ana" })).status, 200);
  await other.getByPlaceholder("Message").waitFor();
  assert.equal((await asCarl("/remove", { member: "ana" })).status, 200);
  await other.getByPlaceholder("You have left this group").waitFor();
  await press("Forget", "");
  await teamRow(other).waitFor(GONE);
  assert.equal(await other.locator("#messages li").count(), 0);
  assert.equal(await other.locator("#problem").textContent(), "");
  await other.close();
});

/** Fay's window, and the paths of the page's server that her and Ana's windows have called. */
let phone;
const askedOfServer = new Set();
const fays = (text) => message(phone, text).filter({ has: phone.locator(".text", { hasText: text }) });
const anas = (text) => message(page, text).filter({ has: page.locator(".text", { hasText: text }) });

async function write(window, text) {
  await window.locator("#text").fill(text);
  await window.getByRole("button", { name: "Send" }).click();
}

async function onPhone(text, option) {
  await fays(text).locator(".text").tap();
  await inDialog(phone, option);
}

test("she and Fay, who has a phone, see each other come and type", async () => {
  phone = await newWindow({ viewport: { width: 360, height: 800 }, hasTouch: true, isMobile: true });
  await phone.goto(`${SITE}/?user=fay`);
  for (const window of [page, phone]) {
    window.on("request", (request) => request.url().startsWith(SITE) && askedOfServer.add(new URL(request.url()).pathname));
  }
  await page.locator("#whom").fill("#trip");
  await page.getByRole("button", { name: "Open", exact: true }).click();
  await page.getByRole("heading", { name: "#trip" }).waitFor();
  await press("Add member", "fay");
  await press("Add member", "robo");
  await phone.getByRole("button", { name: "#trip" }).tap();
  await page.getByText("fay is here").waitFor();
  await phone.getByText("ana is here").waitFor();

  await phone.locator("#text").fill("Who brings");
  await page.getByText("fay is typing…").waitFor();
  await write(phone, "Who brings the tent?");
  await anas("Who brings the tent?").waitFor();
  await page.getByText("fay is typing…").waitFor(GONE);
  assert.ok((await phone.locator("#log").boundingBox()).height > 620, "the controls leave room for the messages");
  assert.equal(await phone.locator("#messages").getByText("Delete for me").count(), 0);
});

test("they reply, edit, react and recall, and each only changes their own", async () => {
  await choose(anas("Who brings the tent?"), "Reply");
  await write(page, "I will");
  await fays("I will").getByText("fay: Who brings the tent?").waitFor();
  await onPhone("Who brings", "Edit");
  await write(phone, "Who brings the <b>big</b> tent?");
  await anas("I will").getByText("fay: Who brings the <b>big</b> tent?").waitFor();
  await anas("Who brings").getByText("edited").waitFor();
  assert.equal(await page.locator("#messages b").count(), 0);

  await choose(anas("I will"), "🎉");
  await fays("I will").getByRole("button", { name: "🎉 1", pressed: false }).tap();
  await anas("I will").getByRole("button", { name: "🎉 2", pressed: true }).waitFor();
  await fays("I will").locator(".text").tap();
  assert.deepEqual(await phone.getByRole("dialog").locator("div > [id]:not(#emoji):visible").allTextContents(), ["Reply", "Delete for me"]);
  await picture(phone, "phone-options");
  await phone.keyboard.press("Escape");

  await write(phone, "wrong chat");
  await anas("wrong chat").waitFor();
  await onPhone("wrong chat", "Recall for everyone");
  await shown("(recalled)");
  assert.equal(await anas("wrong chat").count(), 0);
});

test("the bot's answer grows in both windows, and then is one message", async () => {
  // A draft is shown for seconds only, so each window records its own.
  for (const window of [page, phone]) {
    await window.evaluate(() => {
      globalThis.drafts = new Set();
      const list = document.getElementById("drafts");
      new MutationObserver(() => list.firstChild && globalThis.drafts.add(list.querySelector(".text").textContent)).observe(list, { childList: true });
    });
  }
  await write(page, "@robo what do you know?");
  await phone.getByText("Your message has 5 words").filter({ visible: true }).first().waitFor();
  await Promise.all([picture(page, "desktop"), picture(phone, "phone")]);
  for (const window of [page, phone]) {
    await message(window, "one ordinary message").getByText("ana: @robo what do you know?").waitFor();
    assert.equal(await window.locator("#drafts li").count(), 0);
  }
  const answer = await anas("one ordinary message").locator(".text").textContent();
  for (const window of [page, phone]) {
    const drafts = await window.evaluate(() => [...globalThis.drafts]);
    assert.ok(drafts.length > 1 && drafts.every((draft) => answer.startsWith(draft)), drafts.join("\n"));
  }
});

test("they search, mute and leave, and have asked the server only to change the group", async () => {
  await openMenu();
  await page.getByRole("button", { name: "Remove robo" }).waitFor();
  assert.deepEqual(await page.locator("#members bdi").allTextContents(), ["ana", "fay", "robo"]);
  await picture(page, "desktop-menu");
  await inDialog(page, "Mute");
  await page.locator("#list").getByText("muted").waitFor();
  await press("Unmute");
  await page.locator("#list").getByText("muted").waitFor(GONE);

  await phone.getByRole("button", { name: "Back" }).tap();
  await page.getByText("fay is here").waitFor(GONE);
  await phone.getByRole("searchbox").fill("tent");
  await phone.locator("#hits mark").getByText("tent").waitFor();
  await picture(phone, "phone-search");
  askedOfServer.delete("/token");
  assert.deepEqual([...askedOfServer].sort(), ["/add", "/open"]);
  assert.equal(await phone.locator("#problem").textContent(), "");
  await phone.close();
});

test("under a policy without actions, her page acts through its server", async () => {
  await page.reload();
  await page.locator(`[data-conversation="${CHAT}"]`).press("Enter");
  await type("let me only read");
  await shown("as you wish");
  const asked = new Set();
  page.on("request", (request) => request.url().startsWith(SITE) && asked.add(new URL(request.url()).pathname));
  await type("say by proxy");
  await shown("by proxy");
  await choose(page.locator("#messages li").last(), "🎉");
  const reaction = page.getByRole("button", { name: "🎉 1", pressed: true });
  await reaction.click();
  await reaction.waitFor({ state: "detached" });
  await press("Mute");
  await page.locator("#list").getByText("muted").waitFor();
  await page.getByRole("searchbox").fill("proxy");
  await page.locator("#hits mark").first().waitFor();
  assert.deepEqual([...asked].sort(), ["/mute", "/react", "/search", "/send"]);
});

test("the server takes no calls of other sites, and no message of who is no member", async () => {
  const status = async (headers) => {
    const request = http.request(`${SITE}/token`, { method: "POST", headers }).end(`{"user": "ana"}`);
    return (await once(request, "response"))[0].resume().statusCode;
  };
  assert.equal(await status({ Origin: SITE }), 200);
  assert.equal(await status({ Origin: "https://evil.example" }), 403);
  assert.equal(await status({ Host: "evil.example", Origin: "http://evil.example" }), 403);
  assert.equal((await post("/send", { user: "eve", conversation: CHAT, text: "boo", key: randomUUID() })).status, 400);
});

test("no script has failed, and no problem is shown", async () => {
  assert.deepEqual(scriptErrors, []);
  assert.equal(await page.locator("#problem").textContent(), "");
});

/** For people to look at, if SCREENSHOTS names a directory. */
async function picture(page, name) {
  if (SCREENSHOTS) await page.screenshot({ path: `${SCREENSHOTS}/${name}.png` });
}

async function pictures(page, name) {
  if (!SCREENSHOTS) return;
  for (const [colorScheme, width] of [["dark", 360], ["light", 1000]]) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 640 });
    await picture(page, `${name}-${colorScheme}`);
  }
}
