import assert from "node:assert/strict";
import { byKeyboard, loaded } from "../browser.mjs";

const USER = "<img src=x onerror=alert(1)>\u202ebob";
const ROOM = "<b>lunch</b>\u2066&id=9";
const STORES = { store: "delivery_rooms", memberships: "delivery_joined", inbox: "delivery_inboxes" };

const id = (...names) => ({ fields: names.map((stringValue) => ({ stringValue })) });
const verdict = (page, text) => page.getByRole("status", { name: "Verdict" }).getByText(text).waitFor();
const marks = (page) =>
  page
    .getByRole("listitem")
    .getByRole("img")
    .evaluateAll((all) => all.map((mark) => mark.ariaLabel));

async function create(cluster, name, fields, more = {}) {
  const identifierSchema = fields.map((field) => ({ name: field, type: "IDENTIFIER_TYPE_STRING" }));
  const options = { sequenceMode: "SEQUENCE_MODE_DENSE", ...more };
  await cluster.call("StoreService/CreateStore", { name, identifierSchema, options });
}

/** Three messages. The user joined after the first, and the fan-out of the last is missing. */
async function write(cluster) {
  const { store, memberships, inbox } = STORES;
  for (const [name, fields] of [
    [store, ["room"]],
    [memberships, ["user", "room"]],
    [inbox, ["user"]],
  ]) {
    await create(cluster, name, fields);
  }
  const append = (into, name, fields) =>
    cluster.call("TimelineService/Append", { store: into, timeline: id(name), message: { fields } });
  const text = { stringValue: "private words" };
  for (let i = 0; i < 3; i++) await append(store, ROOM, { text });
  await append(inbox, USER, { text, room: { stringValue: ROOM }, conversation_sequence_id: { int64Value: "2" } });
  const fields = { fields: { after: { int64Value: "1" } } };
  await cluster.call("MetaService/PutMeta", { store: memberships, timeline: id(USER, ROOM), fields });
  const cursors = [
    { timeline: id(ROOM), reader: USER, sequenceId: "2" },
    { timeline: id(ROOM), reader: `${USER}/phone`, sequenceId: "1" },
  ];
  await cluster.call("CursorService/CommitCursors", { store, cursors });
}

export default function (test, cluster) {
  test("delivery gives a verdict for each message, and names stay text", async ({ open, inspect }) => {
    await write(cluster);
    const page = await open("delivery", { as: "reader", node: cluster.nodes.at(-1) });
    await page.getByLabel("User", { exact: true }).fill(USER);
    await page.getByLabel("Conversation", { exact: true }).fill(ROOM);
    await byKeyboard(page.getByText("Stores and fields"));
    await page.getByLabel("Store of conversations").selectOption(STORES.store);
    await page.getByLabel("Store of memberships").selectOption(STORES.memberships);
    await page.getByLabel("Store of inboxes").selectOption(STORES.inbox);
    await byKeyboard(page.getByRole("button", { name: "Check" }));
    await verdict(page, "The message is not in the user's inbox.");
    assert.deepEqual(await marks(page), ["Yes", "Yes", "No", "Note"]);

    for (const [message, expected] of [
      ["1", "The user joined after"],
      ["2", "not all of their devices"],
    ]) {
      await page.getByLabel("Message id").fill(message);
      await page.keyboard.press("Enter");
      await verdict(page, expected);
    }
    await page.reload();
    await verdict(page, "not all of their devices");
    await page.getByRole("row", { name: "onerror=alert(1)>⟨U+202E⟩bob/phone Behind" }).waitFor();
    assert.equal(await page.locator("main img, main b").count(), 0);
    assert.doesNotMatch(await page.locator("main").innerText(), /private words|[\u202e\u2066]/);
    await inspect(page, "delivery");

    const address = await page.getByRole("link", { name: "Open the conversation" }).getAttribute("href");
    const target = Object.fromEntries(new URLSearchParams(address.replace("#/timelines?", "")));
    assert.deepEqual(target, { store: STORES.store, id: ROOM, at: "2" });

    await page.getByLabel("Message id").fill("1,234");
    await page.getByLabel("User", { exact: true }).fill("Doe, Jane");
    const [asked] = await Promise.all([page.waitForRequest("**/CheckDelivery"), page.keyboard.press("Enter")]);
    const { sequenceId, user } = asked.postDataJSON();
    assert.deepEqual({ sequenceId, user }, { sequenceId: "1234", user: id("Doe, Jane") });

    await page.getByLabel("Message id").fill("last");
    await page.keyboard.press("Enter");
    await page.getByRole("alert").getByText("must be a 64-bit integer").waitFor();
  });

  test("delivery finds an imported message without being told the stores", async ({ open }) => {
    const { heads } = await cluster.call("TimelineService/ListTimelines", { store: "conversations", limit: 1 });
    const params = new URLSearchParams({ user: "ana", conversation: heads[0].timeline.fields[0].stringValue, id: "1" });

    const page = await open(`delivery?${params}`, { as: "reader" });

    await page.getByText("Message 1 is in the conversation").waitFor();
    assert.deepEqual((await marks(page)).slice(0, 3), ["Yes", "Not checked", "Not checked"]);
  });

  test("delivery shows the backlog, finds a store's inboxes, and leads to its consumers", async ({ open, inspect }) => {
    const store = "served_rooms";
    const delivery = { inboxStore: "served_inboxes", membershipStore: "served_joined" };
    await create(cluster, delivery.inboxStore, ["user"]);
    await create(cluster, delivery.membershipStore, ["user", "room"]);
    await create(cluster, store, ["room"], { delivery, changes: { retentionMs: "86400000" } });
    const message = { fields: { text: { stringValue: "Ana joined" } } };
    await cluster.call("MemberService/ChangeMembers", { store, timeline: id("team"), join: id("ana").fields, message });
    await cluster.call("DeliveryService/AwaitDelivery", { store, timeline: id("team") });
    await cluster.call("ConsumerService/LeaseShares", { store, consumer: "push", worker: "one" });

    const page = await open(`delivery?store=${store}&user=ana&conversation=team`, { as: "reader" });
    await page.getByText("The inbox has a copy at id").waitFor();
    const row = page.getByRole("row", { name: /served_rooms served_inboxes served_joined.*all delivered/ });
    await row.waitFor();
    await inspect(page, "backlog");
    await row.getByRole("link", { name: store }).click();
    await page.getByRole("row", { name: /^push/ }).waitFor();
  });

  test("with two messengers, delivery asks which is meant, and a conversation has members", async ({
    open,
    inspect,
  }) => {
    for (const prefix of ["rival_a", "rival_b"]) {
      const delivery = { inboxStore: `${prefix}_inboxes`, membershipStore: `${prefix}_joined` };
      await create(cluster, delivery.inboxStore, ["user"]);
      await create(cluster, delivery.membershipStore, ["user", "room"]);
      await create(cluster, `${prefix}_rooms`, ["room"], { delivery });
    }
    const store = "rival_b_rooms";
    const [user, eve] = id(USER, "eve").fields;
    const set = (stringValue) => ({ set: { stringValue } });
    for (const step of [
      { join: [user], ban: [eve], members: [{ user, operations: { role: set("captain") } }] },
      { message: { fields: { text: { stringValue: "first draft" } } } },
      { update: { sequenceId: 1, operations: { text: set("final") }, keepEarlier: 1 } },
      { update: { sequenceId: 1, reaction: { kind: "<b>like</b>", user } } },
    ]) {
      await cluster.call("MemberService/ChangeConversation", { store, timeline: id("team"), ...step });
    }

    const asking = await open("delivery?user=ana&conversation=team", { as: "reader" });
    await asking.getByRole("alert").getByText("several messengers").waitFor();
    await asking.getByLabel("Messenger").selectOption(store);
    await byKeyboard(asking.getByRole("button", { name: "Check" }));
    await asking.getByRole("status", { name: "Verdict" }).waitFor();

    const page = await open(`timelines?store=${store}&id=team`, { as: "reader" });
    await page.getByRole("button", { name: "Show content" }).click();
    await page.getByRole("list", { name: "Reactions" }).getByText("<b>like</b>").waitFor();
    await page.getByText("1 earlier version").click();
    await page.getByText("first draft").waitFor();
    await inspect(page, "timelines-reactions");
    await page.getByRole("link", { name: "Members", exact: true }).click();
    await page.getByRole("row", { name: /onerror.*captain/ }).waitFor();
    await inspect(page, "timelines-members");
    await page.getByRole("link", { name: "Banned users" }).click();
    await page.getByRole("row", { name: /^eve/ }).waitFor();
    assert.equal(await page.locator("main img, main b").count(), 0);
  });

  if (cluster.isSecured) {
    test("delivery tells a viewer which permission is missing", async ({ open }) => {
      const page = await open("delivery?user=bob&conversation=lunch", { as: "viewer" });
      await page.getByText("needs the permission to read").waitFor();
      await loaded(page);
      assert.equal(await page.getByRole("alert").count(), 0);
    });
  }
}
