import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { byKeyboard, loaded } from "../browser.mjs";
import { until } from "../cluster.mjs";

const SECRET = "quince";
const MARKUP = '<img src=x onerror="window.hacked=1">';
const INDEX = { fields: [{ name: "text", type: "INDEX_FIELD_TYPE_TEXT" }] };

const text = (stringValue) => ({ stringValue });
const named = (name) => ({ fields: [text(name)] });
const saying = (words) => ({ fields: { text: text(words) } });
const address = (params) => `timelines?${new URLSearchParams(params)}`;
const button = (page, name) => page.getByRole("button", { name, exact: true });
const sees = (page, words) => page.getByText(words).first().waitFor();
const column = async (page) => (await page.locator("tbody td:first-child").allTextContents()).map((s) => s.trim());
const shows = (page, cells) => until(async () => assert.deepEqual(await column(page), cells.map(String)));
const falling = (from, to) => Array.from({ length: from - to + 1 }, (_, i) => from - i);

async function createStore(cluster, store, { types = ["STRING"], options, initialPartitions } = {}) {
  const identifierSchema = types.map((type, i) => ({ name: `f${i}`, type: `IDENTIFIER_TYPE_${type}` }));
  await cluster.call("StoreService/CreateStore", { name: store, identifierSchema, options, initialPartitions });
  const call = (method, id, request) => cluster.call(method, { store, timeline: named(id), ...request });
  async function batch(items) {
    const { results } = await cluster.call("TimelineService/BatchAppend", { store, items });
    assert.equal(
      results.find(({ error }) => error),
      undefined,
    );
  }
  async function fill(id, entries) {
    for (let done = 0; done < entries; done += 1_000) {
      const item = { timeline: named(id), message: saying(`a ${SECRET} a day`) };
      await batch(Array(Math.min(1_000, entries - done)).fill(item));
    }
  }
  return { store, call, batch, fill };
}

async function submit(page, label, value) {
  await page.getByLabel(label, { exact: true }).fill(value);
  await page.keyboard.press("Enter");
}

function calls(page, method) {
  const requests = [];
  page.on("request", (request) => request.url().endsWith(`/${method}`) && requests.push(request));
  return requests;
}

export default function (test, cluster) {
  test("a timeline is browsed both ways, and says what is gone or changed", async ({ open, inspect }) => {
    const { store, call, fill } = await createStore(cluster, "tl-browse");
    await fill("a", 70);
    const { entry } = await call("TimelineService/Get", "a", { sequenceId: 70 });
    const second = Math.floor(Number(entry.appendTimeMs) / 1_000 + 1) * 1_000;
    await until(() => Date.now() > second);
    await fill("a", 50);
    await call("TimelineService/Trim", "a", { throughSequenceId: 10 });
    await call("TimelineService/Update", "a", { sequenceId: 120, setFields: { text: text("new") } });
    await call("TimelineService/Recall", "a", { sequenceId: 119 });
    await call("TimelineService/Delete", "a", { sequenceId: 118 });
    const cursors = [{ timeline: named("a"), reader: MARKUP, sequenceId: 30 }];
    await cluster.call("CursorService/CommitCursors", { store, cursors });
    const page = await open(address({ store, id: "a" }));
    const marked = (id) => page.locator("tr[aria-current=true]").getByText(String(id), { exact: true }).waitFor();

    await shows(page, [...falling(123, 119), ...falling(117, 73)]);
    for (const words of ["Entry 120 was updated", "Entry 118 was deleted", "Revision 1", "Recalled"])
      await sees(page, words);
    await sees(page, "1 id has no entry");
    await byKeyboard(button(page, "Show older entries"));
    await shows(page, falling(72, 23));
    await page.keyboard.press("Enter");
    await shows(page, falling(22, 11));
    await sees(page, "Ids up to 10 were trimmed.");
    await inspect(page, "timelines-trimmed");
    await byKeyboard(button(page, "Newer"));
    await shows(page, falling(72, 23));
    await byKeyboard(button(page, "Oldest"));
    await sees(page, "Looked at ids 11 to 60");
    await submit(page, "Time (local)", new Date(second).toISOString().slice(0, 19).replace(/:00$/, ""));
    await marked(71);
    await submit(page, "Time (local)", "2999-01-01T00:00");
    await sees(page, "No entry is as new as 2999-01-01");
    await submit(page, "Id", "1,000");
    await sees(page, "There is no entry 1,000: the last id is 123.");
    await submit(page, "Id", "-3");
    await sees(page, "but '-3' is not");
    await byKeyboard(page.getByRole("link", { name: "Cursors" }));
    await shows(page, [MARKUP]);
    await byKeyboard(page.getByRole("link", { name: "Entry 30" }));
    await marked(30);
  });

  test("content is not fetched until it is asked for, and revealing it is audited", async ({ open }) => {
    const { store, call, fill } = await createStore(cluster, "tl-hidden", { options: { messageIndex: INDEX } });
    await fill("a", 1);
    await call("MetaService/PutMeta", "a", { fields: saying(`meta of ${SECRET}`) });
    const page = await open("timelines", { as: "reader" });
    const replies = [];
    const keep = (request) => replies.push(request.response().then((reply) => reply.text()));
    page.on("requestfinished", keep);
    const tails = calls(page, "Tail");
    const visit = (params) =>
      page.evaluate((to) => (location.hash = `#/${to}`), address({ store, id: "a", ...params }));
    const audited = () => {
      const directory = `${cluster.nodes[0].data}/audit`;
      const lines = readdirSync(directory).flatMap((file) => readFileSync(`${directory}/${file}`, "utf8").split("\n"));
      return lines.filter((line) => line.includes('"caller":"reader"') && line.includes(store)).join("\n");
    };

    await visit({ live: "1" });
    await sees(page, "New entries appear");
    await visit({ view: "search", q: "day" });
    await page.getByRole("link", { name: "a, entry 1" }).waitFor();
    await visit({ view: "meta" });
    await sees(page, "Its fields are hidden");
    await visit({});
    await sees(page, "Content hidden");
    page.off("requestfinished", keep);
    assert.match((await Promise.all(replies)).join(), /sequenceId/);
    assert.doesNotMatch((await Promise.all(replies)).join(), new RegExp(SECRET));
    assert.deepEqual(tails[0].postDataJSON().projection, { idsOnly: true });
    if (cluster.isSecured) {
      await until(() => assert.match(audited(), /GetMeta[^]*Scan/));
      assert.doesNotMatch(audited(), /"content":"read"/);
    }

    const hiddenAddress = page.url();
    await byKeyboard(button(page, "Show content"));
    await sees(page, `a ${SECRET} a day`);
    assert.equal(page.url(), hiddenAddress);
    if (cluster.isSecured) await until(() => assert.match(audited(), /Scan.*\[\["a"\]\].*"content":"read"/));
    await visit({ view: "meta" });
    await sees(page, `meta of ${SECRET}`);
    await page.getByLabel("Store").selectOption("conversations");
    await sees(page, "Identifier begins with");
    await page.goBack();
    await sees(page, "Its fields are hidden");

    if (!cluster.isSecured) return;
    const viewer = await open(address({ store, id: "a" }), { as: "viewer" });
    await sees(viewer, "needs the permission read");
    assert.equal(await button(viewer, "Show content").count(), 0);
    assert.deepEqual(await column(viewer), []);
  });

  test.long("the live tail resumes after a break, is bounded in a flood, and ends with the page", async ({ open }) => {
    const { store, call, fill } = await createStore(cluster, "tl-live");
    const page = await open(address({ store, id: "a" }));
    const tails = new Set();
    page.on("request", (request) => request.url().endsWith("/Tail") && tails.add(request));
    for (const end of ["requestfailed", "requestfinished"]) page.on(end, (request) => tails.delete(request));
    await byKeyboard(button(page, "Live tail"));
    await sees(page, "New entries appear");
    await fill("a", 2);
    await shows(page, [2, 1]);

    await page.route("**/Tail", (route) => route.abort());
    await call("TimelineService/Recall", "a", { sequenceId: 1, announce: true });
    await sees(page, "Not live");
    await fill("a", 2);
    await page.unroute("**/Tail");
    await sees(page, "New entries appear");
    await shows(page, falling(5, 1));
    await page.getByText("Recalled", { exact: true }).waitFor();
    await fill("a", 3_000);
    await shows(page, falling(3_005, 2_956));

    await until(() => tails.size === 1);
    await page.getByRole("link", { name: "Backups" }).click();
    await until(() => tails.size === 0);
  });

  test("search takes plain words, highlights them, and leads to the entry", async ({ open, inspect }) => {
    const options = { messageIndex: INDEX, metaIndex: INDEX };
    const { store, call, batch, fill } = await createStore(cluster, "tl-search", { options });
    await fill("many", 23);
    const texts = [`I don't know ${MARKUP}`, "今天北京天气不错", "one quince"];
    await batch(texts.map((words) => ({ timeline: named("few"), message: saying(words) })));
    await call("MetaService/PutMeta", "few", { fields: saying("Garden club") });
    const page = await open(address({ store, view: "search" }));
    const marks = (words) =>
      until(async () => assert.equal((await page.locator("mark").allInnerTexts()).join(""), words));
    await button(page, "Show content").click();

    await submit(page, "Words", "北京");
    await marks("北京");
    await submit(page, "Words", `${SECRET} time:>now-7d`);
    await marks(SECRET.repeat(20));
    await byKeyboard(button(page, "Next page"));
    await marks(SECRET.repeat(4));
    await submit(page, "Words", "don't");
    await marks("don't");
    await sees(page, MARKUP);
    await inspect(page, "timelines-search");
    await byKeyboard(page.getByRole("link", { name: "few, entry 1" }));
    await page.locator("tr[aria-current=true]").getByText("I don't know").waitFor();
    await page.getByRole("link", { name: "Search", exact: true }).click();
    await submit(page, "Words", SECRET);
    await shows(page, ["few, entry 3"]);
    await page.getByRole("link", { name: "All timelines" }).click();
    await page.getByRole("link", { name: "Search meta" }).click();
    await submit(page, "Words", "garden");
    await marks("Garden");

    await createStore(cluster, "tl-bare");
    await sees(await open(address({ store: "tl-bare", view: "search" })), "tideline store index add tl-bare text:text");
  });

  test("search takes senders, days and the syntax of the command line", async ({ open, inspect }) => {
    const messageIndex = { fields: [...INDEX.fields, { name: "sender", type: "INDEX_FIELD_TYPE_KEYWORD" }] };
    const { store, call, batch } = await createStore(cluster, "tl-senders", { options: { messageIndex } });
    const lines = [
      ["ana", "lunch at noon"],
      ["bo", "lunch is late"],
      ["Doe, Jane", "no lunch"],
      ["ana", "tea"],
    ];
    await batch(
      lines.map(([sender, words]) => ({
        timeline: named("a"),
        message: { fields: { sender: text(sender), text: text(words) } },
      })),
    );
    const { entry } = await call("TimelineService/Get", "a", { sequenceId: 3 });
    const day = (later) => new Date(Number(entry.appendTimeMs) + later * 86_400_000).toISOString().slice(0, 10);
    const page = await open(address({ store, view: "search", q: "ana" }), { as: "reader" });
    async function finds(inputs, ids) {
      for (const [label, value] of Object.entries(inputs)) await page.getByLabel(label, { exact: true }).fill(value);
      await page.getByLabel("Words").press("Enter");
      await (Array.isArray(ids)
        ? shows(
            page,
            ids.map((id) => `a, entry ${id}`),
          )
        : sees(page, ids));
    }

    await button(page, "Show content").click();
    await sees(page, "lunch at noon");
    await finds({ Words: "ana lunch" }, [1]);
    await finds({ Words: "sender:(ana OR bo) -noon" }, [4, 2]);
    await finds({ Words: "sendr:ana" }, "field 'sendr' is not indexed");
    await finds({ Words: "time:soon" }, "column 6: 'soon' is not a time");
    await finds({ Words: "", Sender: "Doe, Jane", "First day": day(1) }, "Nothing matches");
    await finds({ "Last day": day(-1) }, "is after the last day");
    await finds({ "First day": "" }, "Nothing matches");
    await finds({ "First day": day(0), "Last day": day(0) }, [3]);
    if (!cluster.isSecured) await inspect(page, "timelines-filters");
  });

  test.long("timelines with only meta are listed too, and names may have commas", async ({ open, inspect }) => {
    const { store, batch } = await createStore(cluster, "tl-members", { types: ["STRING", "INT64"] });
    const member = (name, room) => ({ fields: [text(name), { int64Value: String(room) }] });
    const rooms = falling(25, -3).reverse();
    // In UTF-16 the last two would change places.
    const all = [
      ...rooms.map((room) => member("Doe, Jane", room)),
      ...["a,b\u202e", "ｚ", "😀"].map((name) => member(name, 1)),
    ];
    await batch(all.filter((_, i) => i % 3 === 1).map((timeline) => ({ timeline, message: saying("hi") })));
    const items = all.slice(0, -1).map((timeline) => ({ timeline, fields: saying(SECRET) }));
    await cluster.call("MetaService/BatchPutMeta", { store, items });
    const printed = [...rooms.map((room) => `Doe\\, Jane,${room}`), "a\\,b⟨U+202E⟩,1", "ｚ,1", "😀,1"];
    const page = await open(address({ store }), { as: "reader" });
    const lists = calls(page, "ListMeta");

    await shows(page, printed.slice(0, 25));
    await button(page, "Next page").click();
    await shows(page, printed.slice(25));
    assert.deepEqual(lists[0].postDataJSON().projection, { idsOnly: true });
    await page.getByRole("row", { name: "ｚ,1 none 0 –" }).waitFor();
    await inspect(page, "timelines-members");
    for (const [typed, rows] of [
      ["Doe, J", printed.slice(0, 25)],
      [printed[29], [printed[29]]],
      ["Doe, Jane, -3", [printed[0]]],
      ["a,b\u202e,1", [printed[29]]],
    ]) {
      await submit(page, "Identifier begins with", typed);
      await shows(page, rows);
    }
    await page.getByRole("link", { name: printed[29] }).click();
    await sees(page, "Its fields are hidden");
  });

  if (cluster.isSecured) return;

  test("timelines are found by their beginning, and any identifier survives the address", async ({ open, inspect }) => {
    const { store, batch } = await createStore(cluster, "tl-find", { types: ["STRING", "INT64", "BYTES"] });
    const odd = `z,\\ +%#&=\n\u202e😀${MARKUP}`;
    const names = [...falling(39, 10).map((n) => `room${n}`), "roo", "rooster", odd];
    const rest = [{ int64Value: "-9223372036854775808" }, { bytesValue: "AP8=" }];
    await batch(names.map((name) => ({ timeline: { fields: [text(name), ...rest] }, message: saying("hi") })));
    const written = (name) => `${name},-9223372036854775808,0x00ff`;
    const page = await open(address({ store }));
    const find = (prefix) => submit(page, "Identifier begins with", prefix);

    await find("room");
    await shows(
      page,
      falling(34, 10)
        .reverse()
        .map((n) => written(`room${n}`)),
    );
    await byKeyboard(button(page, "Next page"));
    await shows(
      page,
      [35, 36, 37, 38, 39].map((n) => written(`room${n}`)),
    );
    await inspect(page, "timelines-list");
    await byKeyboard(button(page, "Previous page"));
    await sees(page, written("room10"));
    for (const prefix of ["roo,", "roo,-9223372036854775808,00"]) {
      await find("nobody");
      await sees(page, "No timeline begins with");
      await find(prefix);
      await shows(page, [written("roo")]);
    }
    await find("roo,seven");
    await sees(page, "field 'f1' must be a 64-bit integer, but is 'seven'");
    await find("z\\,");
    await byKeyboard(page.getByRole("link", { name: "⟨U+202E⟩" }));
    await page.waitForURL(/id=/);
    await page.reload();
    await shows(page, [1]);
  });

  test.long("a MANUAL store has negative and huge ids, and entries expire", async ({ open }) => {
    const manual = await createStore(cluster, "tl-manual", { options: { sequenceMode: "SEQUENCE_MODE_MANUAL" } });
    const brief = await createStore(cluster, "tl-brief", { options: { ttlMs: 1_000 } });
    await brief.fill("a", 3);
    const ids = ["9223372036854775806", "9007199254740993", "0", "-1", "-9223372036854775807"];
    for (const sequenceId of ids) await manual.call("TimelineService/Put", "a", { sequenceId, message: saying("hi") });
    for (const params of [{}, { at: ids[0] }, { at: "0" }, { from: ids[4] }, { live: "1" }]) {
      await shows(await open(address({ store: manual.store, id: "a", ...params })), ids);
    }
    await until(async () => !(await brief.call("TimelineService/Scan", "a")).entries);
    await sees(await open(address({ store: brief.store, id: "a" })), /ids 1 to 3 are gone: they expired/);
  });

  test("values of all types, markup and a megabyte stay text", async ({ open, inspect }) => {
    const { store, call } = await createStore(cluster, "tl-values");
    const fields = {
      ["__proto__"]: text("polluted"),
      [MARKUP]: text(`${MARKUP}\u202eevil`),
      big: { int64Value: "9223372036854775807" },
      zero: { doubleValue: 0 },
      no: { boolValue: false },
      raw: { bytesValue: "AP8Q" },
      tags: { stringListValue: { values: ["a,b", ""] } },
      where: { geoPointValue: { longitude: 16.4 } },
      call: { jsonValue: '{"n":12345678901234567890}' },
      none: text(""),
    };
    await call("TimelineService/Append", "a", { message: { fields } });
    await call("TimelineService/Append", "a", { message: saying(`${"x".repeat(20_000)}second${"y".repeat(1e6)}`) });
    const page = await open(address({ store, id: "a" }));
    await button(page, "Show content").click();
    await sees(page, "polluted");

    const shown = await page.locator("tbody tr:last-child dl > div").allInnerTexts();
    assert.deepEqual(
      shown.map((field) => field.replace(/\s+/g, " ").trim()),
      [
        `${MARKUP} ${MARKUP}⟨U+202E⟩evil`,
        "__proto__ polluted",
        "big 9223372036854775807 int64",
        'call {"n":12345678901234567890} json',
        "no false bool",
        "none empty string",
        "raw 0x00ff10 bytes, 3 B",
        'tags ["a,b",""] list',
        "where 0, 16.4 geo",
        "zero 0 double",
      ],
    );
    assert.equal(await page.locator("main img").count(), 0);
    await inspect(page, "timelines-values");
    await byKeyboard(button(page, "Show more (1,020,006 characters)"));
    await byKeyboard(button(page, "Next part"));
    await sees(page, /^secondy/);
    assert.ok((await page.locator("main").textContent()).length < 30_000);
  });

  test.long("a long timeline takes as few calls and rows as a short one", async ({ open }) => {
    const { store, call, fill } = await createStore(cluster, "tl-long");
    const page = await open(address({ store }));
    const scans = calls(page, "Scan");
    const lengths = Object.entries({ short: 200, long: 3_000 });
    for (const [id, entries] of lengths) await fill(id, entries);
    for (const [id, entries] of lengths) {
      const { entry } = await call("TimelineService/Get", id, { sequenceId: entries / 2 });
      const time = new Date(Number(entry.appendTimeMs)).toISOString();
      for (const [name, params] of Object.entries({ newest: {}, oldest: { from: 1 }, time: { time } })) {
        scans.length = 0;
        await page.evaluate((to) => (location.hash = `#/${to}`), address({ store, id, ...params }));
        await page.locator("tl-entries tbody").waitFor();
        assert.equal(scans.length, name === "time" ? 2 : 1);
        assert.ok((await column(page)).length <= 50);
        await page.getByRole("link", { name: "All timelines" }).click();
        await sees(page, "Identifier begins with");
        await loaded(page);
      }
    }
  });
}

export function disruptive(test, cluster) {
  if (cluster.isSecured || cluster.nodes.length < 3) return;
  test("without a node, search says what it has missed, and a tail that it is not live", async ({ open }) => {
    const initialPartitions = { splitPoints: ["b", "c", "d", "e", "f"].map(named) };
    const options = { replicas: 1, messageIndex: INDEX };
    let attempts = 0;
    // A node that has just come back may get no partition.
    const { store, call, partitions, elsewhere } = await until(async () => {
      const made = await createStore(cluster, `tl-partial-${++attempts}`, { options, initialPartitions });
      const { partitions } = await cluster.call("StoreService/DescribeStore", { name: made.store });
      const elsewhere = partitions.findIndex(({ replicas }) => replicas[0].nodeId !== cluster.nodes[0].id);
      if (elsewhere >= 0) return { ...made, partitions, elsewhere };
      await cluster.call("StoreService/DropStore", { name: made.store });
      return false;
    });
    const victim = cluster.nodes.find((node) => node.id === partitions[elsewhere].replicas[0].nodeId);
    const id = "abcdef"[elsewhere];
    const append = (name, messageKey) =>
      until(() => call("TimelineService/Append", name, { message: saying(SECRET), messageKey }));
    for (const name of "abcdef") await append(name, "first");
    const tail = await open(address({ store, id, live: "1" }));
    await sees(tail, "New entries appear");
    const search = await open(address({ store, view: "search" }));
    try {
      await victim.kill();
      await submit(search, "Words", SECRET);
      await sees(search, /\d of 6 partitions\s+could not be searched/);
      await sees(tail, "Not live");
    } finally {
      await victim.start();
    }
    await sees(tail, "New entries appear");
    await append(id, "second");
    await shows(tail, [2, 1]);
  });
}
