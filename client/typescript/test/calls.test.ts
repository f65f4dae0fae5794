// The calls and options that the table of ClientBehavioursIT does not have.
import assert from "node:assert/strict";
import { test } from "node:test";
import { BatchError, double, type Fields, filter, type Gap, jsonReplacer, query } from "@tideline/client";
import { newStore, tideline } from "./real-node.js";

const rooms = await newStore({ index: { text: "text", n: "long" }, metaIndex: { kind: "keyword" } });
const ids = (entries: { id: bigint }[]) => entries.map(({ id }) => Number(id));
const fill = (timeline: string, count: number) =>
  rooms.appendAll(
    Array.from({ length: count }, (_, index) => ({ timeline, message: { n: index + 1, text: `${timeline} line` } })),
  );

test("of concurrent removals one is first, also when it is repeated", async () => {
  await fill("popped", 2);
  const deleteAll = () => Promise.all(["a", "b", "c"].map((key) => rooms.tryDelete("popped", 2, { key })));

  const first = await deleteAll();
  assert.equal(first.filter(Boolean).length, 1);
  assert.deepEqual(await deleteAll(), first);

  assert.deepEqual(await rooms.tryRecall("popped", 1, { keep: ["n"] }), { changeId: 4n });
  assert.equal(await rooms.tryRecall("popped", 1, { keep: ["n"] }), undefined);
  assert.deepEqual((await rooms.get("popped", 1))?.message, { n: 1 });
  assert.deepEqual([await rooms.tryDeleteTimeline("popped"), await rooms.tryDeleteTimeline("popped")], [true, false]);
});

test("cooling is refused without an HDD", async () => {
  await assert.rejects(newStore({ coldAfterMs: 60_000 }), { field: "options.cold_after_ms", value: "60000" });
});

test("JSON comes back as it was given", async () => {
  const value = {
    ["__proto__"]: { polluted: true },
    long: [2n ** 53n, -(10n ** 30n), 2 ** 53 - 1, 1e20, 1 / 3],
    'n"1234567890123456":': ["n1", "s", '": 12345678901234567890', "\\", null],
  };
  const time = new Date(1000);

  const { id } = await rooms.append("json", { value, time, inner: { time, absent: undefined }, absent: undefined });

  const message = { value, time: 1000, inner: { time: "1970-01-01T00:00:01.000Z" } };
  assert.deepEqual((await rooms.get("json", id))?.message, message);
});

test("the type of a message that is read tells what has become of dates and bigints", async () => {
  type Json = string | Json[] | { [name: string]: Json };
  const typed = tideline.store<{ at: Date; n: bigint; inner: { at: Date[] }; any?: Json }>(rooms.name);
  const { id } = await typed.append("typed", { at: new Date(5), n: 7n, inner: { at: [new Date(0)] } });

  const message = (await typed.get("typed", id))?.message ?? {};

  const expected: typeof message = { at: 5, n: 7, inner: { at: ["1970-01-01T00:00:00.000Z"] } };
  assert.deepEqual(message, expected);
});

test("meta and changes may be typed by an interface", async () => {
  interface Room {
    title: string;
  }
  const room: Room = { title: "Team" };

  await rooms.meta.put("titled", room);
  await rooms.meta.update("titled", { set: room });

  assert.deepEqual((await rooms.meta.get("titled"))?.fields, room);
});

test("a result can be written as JSON", async () => {
  await rooms.append("written", { large: 2n ** 60n, bytes: Buffer.of(1, 2) });

  const text = JSON.stringify(await rooms.get("written", 1), jsonReplacer);

  assert.match(text, /"id":"1"/);
  assert.match(text, /"large":"1152921504606846976"/);
  assert.match(text, /"bytes":"AQI="/);
});

test("a leading U+FEFF is kept", async () => {
  await rooms.append("\uFEFFmarked", { text: "\uFEFFa" });

  const { value } = await rooms.tail([{ timeline: "\uFEFFmarked" }]).next();

  assert.deepEqual([value?.timeline, value?.message], ["\uFEFFmarked", { text: "\uFEFFa" }]);
});

test("a filter compares numbers as JavaScript does, however they are stored", async () => {
  const numbers = [-1e30, -2, -1.5, 0, 1, 1.1, 1.2, 2, 2.5, 2 ** 53 - 1, 1e30];
  const messages = numbers.flatMap((n) => [n, double(n)].map((price) => ({ price, inner: { price } })));
  await rooms.appendAll(messages.map((message) => ({ timeline: "prices", message })));

  for (const operand of [-1e30, -1.5, 1, 1.2, 2 ** 60, 2 ** 63]) {
    const holds = {
      equal: (n: number) => n === operand,
      notEqual: (n: number) => n !== operand,
      less: (n: number) => n < operand,
      lessOrEqual: (n: number) => n <= operand,
      greater: (n: number) => n > operand,
      greaterOrEqual: (n: number) => n >= operand,
    };
    for (const name of ["equal", "notEqual", "less", "lessOrEqual", "greater", "greaterOrEqual"] as const) {
      for (const field of ["price", "inner.price"]) {
        const found = await rooms.scan("prices", { where: filter[name](field, operand) }).toArray();
        const expected = numbers.filter(holds[name]).flatMap((n) => [n, n]);
        assert.deepEqual(
          found.map(({ message }) => message.price),
          expected,
          `${field} ${name} ${operand}`,
        );
      }
    }
  }
});

test("a page token cannot widen a scan, and an absent one may be null or empty", async () => {
  await fill("range", 5);

  assert.deepEqual(ids((await rooms.scan("range", { from: 4 }).page("1")).items), [4, 5]);
  assert.deepEqual(ids((await rooms.scan("range", { backward: true, to: 3 }).page("9")).items), [2, 1]);
  assert.deepEqual(ids((await rooms.scan("range", { from: new Date("2999-01-01") }).page("1")).items), []);
  assert.equal((await rooms.scan("range").page("")).items.length, 5);
  assert.equal((await rooms.timelines({ prefix: "range" }).page(null)).items.length, 1);
});

test("a scan pages in both directions, from a time too, and tells of a gap once", async () => {
  await fill("scan", 9);
  await rooms.trim("scan", 2);
  const gaps: Gap[] = [];

  const backward = rooms.scan("scan", { backward: true, from: 1, to: 9, pageSize: 2, onGap: (gap) => gaps.push(gap) });
  assert.deepEqual(ids(await backward.toArray()), [8, 7, 6, 5, 4, 3]);
  assert.deepEqual(gaps, [{ timeline: "scan", firstRetainedId: 3n }]);
  assert.deepEqual(ids((await backward.page((await backward.page()).next)).items), [6, 5]);
  assert.deepEqual(ids(await rooms.scan("scan", { from: new Date(1), pageSize: 2 }).toArray(5)), [3, 4, 5, 6, 7]);
  const where = filter.or(
    filter.less("n", 4),
    filter.and(filter.greaterOrEqual("n", 8), filter.not(filter.exists("none"))),
  );
  const filtered = await rooms.scan("scan", { where, fields: ["n"] }).toArray();
  assert.deepEqual(
    filtered.map(({ message }) => message),
    [{ n: 3 }, { n: 8 }, { n: 9 }],
  );
  await assert.rejects(rooms.get("scan", 1), { reason: "NOT_RETAINED" });
});

test("the result of a sync is the position of the next", async () => {
  await Promise.all([fill("sync-a", 3), fill("sync-b", 1)]);

  const first = await rooms.sync([{ timeline: "sync-a" }, { timeline: "sync-b" }], { limitPerTimeline: 2 });
  const second = await rooms.sync(first);

  assert.deepEqual(
    first.map(({ entries, coverage }) => [ids(entries), coverage.hasMore]),
    [
      [[1, 2], true],
      [[1], false],
    ],
  );
  assert.deepEqual(
    second.map(({ entries }) => ids(entries)),
    [[3], []],
  );
});

test("a page of messages has no changes", async () => {
  await fill("history", 3);
  await rooms.delete("history", 2, { announce: true });

  const { items } = await rooms.scan("history", { backward: true, messagesOnly: true, pageSize: 2 }).page();

  assert.deepEqual(ids(items), [3, 1]);
});

test("a tail tells of gaps, changes and the end of its backlog, and a signal ends it", async () => {
  await fill("tail", 3);
  await rooms.trim("tail", 1);
  await rooms.delete("tail", 2, { announce: true });
  const told: unknown[] = [];
  const stop = new AbortController();
  const tail = rooms.tail([{ timeline: "tail" }], {
    signal: stop.signal,
    onGap: () => told.push("gap"),
    onHeartbeat([coverage]) {
      told.push(coverage?.lastId);
      stop.abort();
    },
  });

  await assert.rejects(
    async () => {
      for await (const { id, change } of tail) told.push(change ?? id);
    },
    { name: "AbortError" },
  );

  assert.deepEqual(told, ["gap", 3n, { type: "deleted", target: 2n }, 4n]);
});

test("a group of 5,000 is put, read and listed, and a member who is there fails alone", async () => {
  const members = await newStore({ id: { room: "string", user: "int64" } });
  const items = Array.from({ length: 5000 }, (_, user) => ({
    timeline: ["all", user],
    fields: { user },
    ifAbsent: true,
  }));
  await members.meta.put(["all", 4000], { user: "early" });

  const error = await members.meta.putAll(items).catch((failure: unknown) => failure);

  assert.ok(error instanceof BatchError);
  assert.equal(error.reason, "META_ALREADY_EXISTS");
  assert.deepEqual(
    error.outcomes.flatMap((outcome, user) => (outcome === 1n ? [] : [user])),
    [4000],
  );
  assert.equal(await members.meta.delete(["all", 1]), true);
  const read = await members.meta.getAll(items.map(({ timeline }) => timeline));
  assert.deepEqual(
    [1, 4000, 4999].map((user) => read[user]?.fields.user),
    [undefined, "early", 4999],
  );
  assert.equal((await members.meta.list({ prefix: "all", pageSize: 1000 }).toArray()).length, 4999);
});

test("meta that does not fit one reply is read in several", async () => {
  const items = [1, 2, 3, 4, 5, 6].map((n) => ({
    timeline: `large-${n}`,
    fields: { n, bytes: new Uint8Array(900_000) },
  }));
  await rooms.meta.putAll(items);

  const read = await rooms.meta.getAll(items.map(({ timeline }) => timeline));

  assert.deepEqual(
    read.map((meta) => meta?.fields.n),
    [1, 2, 3, 4, 5, 6],
  );
});

test("cursors are read by reader and by timeline", async () => {
  await fill("read", 3);
  await rooms.cursors.commit("read", "ana", 3);
  await rooms.cursors.commit("read", "bob", 1);

  assert.deepEqual(ids(await rooms.cursors.get(["read", "unread"], "ana")), [3, 0]);
  assert.deepEqual(ids(await rooms.cursors.list("read", { pageSize: 1 }).toArray()), [3, 1]);
  assert.deepEqual(await rooms.conversations({ timelines: [], reader: "ana" }).toArray(), []);
  await assert.rejects(rooms.cursors.commit("read", "ana", 4), { reason: "OUT_OF_RANGE" });
});

test("a search sorts, counts, highlights and takes its scope from meta", async () => {
  await Promise.all([fill("found", 5), fill("hidden", 5), rooms.meta.put("found", { kind: "open" })]);
  const open = query.terms("kind", "open");
  const wanted = query.and(query.match("text", "line"), query.range("n", { gt: 1, lte: 4 }), query.not(query.or()));
  const options = { whereMeta: open, sort: [{ field: "n" }], total: true, highlight: true, pageSize: 2 };

  const { items, total } = await rooms.search(wanted, options).page();

  assert.deepEqual([ids(items), total], [[2, 3], 3]);
  assert.deepEqual(items[0]?.highlights, {
    text: [
      [
        { text: "found ", matched: false },
        { text: "line", matched: true },
      ],
    ],
  });
  assert.deepEqual(
    (await rooms.searchMeta(open).toArray()).map(({ timeline }) => timeline),
    ["found"],
  );
  assert.deepEqual(await rooms.search(wanted, { timelines: [] }).toArray(), []);
});

test("a MANUAL store keeps identifiers and ids of 64 bits, until it is dropped", async () => {
  const id = { key: "bytes", n: "int64" } as const;
  const manual = await newStore<{ text: string }>({ id, mode: "manual" });
  const timeline = [Uint8Array.of(0, 255), -(2n ** 63n)];

  await manual.put(timeline, 2n ** 62n + 1n, { text: "far" });
  await tideline.createStore(manual.name, { id, ifAbsent: true });

  assert.deepEqual(
    (await manual.timelines().toArray()).map((head) => [head.timeline, head.lastId]),
    [[timeline, 2n ** 62n + 1n]],
  );
  await manual.deleteTimeline(timeline);
  assert.equal((await manual.heads([timeline]))[0]?.epoch, 1n);
  await tideline.dropStore(manual.name);
  await assert.rejects(tideline.dropStore(manual.name), { reason: "STORE_NOT_FOUND" });
});

test("appendAll takes more than one call holds, and the error's key completes it", async () => {
  const rooms = await newStore();
  const items = (last: object) => [
    ...Array.from({ length: 1001 }, (_, n) => ({ timeline: "team", message: { n } })),
    { timeline: "team", message: { ...last } },
  ];

  const error = await rooms.appendAll(items({ "": 1 })).catch((failure: unknown) => failure);
  assert.ok(error instanceof BatchError);
  assert.match(error.field, /^items\[1001]\.message/);
  const results = await rooms.appendAll(items({ n: 1001 }), { key: error.key });

  assert.deepEqual(
    results.map(({ id, duplicate }) => [id, duplicate]),
    Array.from({ length: 1002 }, (_, n) => [BigInt(n + 1), n < 1000]),
  );
  const large = Array.from({ length: 5 }, () => ({ timeline: "files", message: { bytes: new Uint8Array(900_000) } }));
  assert.equal((await rooms.appendAll(large)).at(-1)?.id, 5n);
  assert.deepEqual(await rooms.appendAll([]), []);
  await assert.rejects(rooms.appendAll(large, { key: "k".repeat(119) }), { reason: "TOO_LARGE", field: "key" });
});

test("a batch obeys its key, also if calls share their options", async () => {
  const rooms = await newStore();
  const shared = { key: "k" };
  const append = (message: Fields) => rooms.appendAll([{ timeline: "team", message }], shared);

  await append({ a: 1, b: 2 });

  assert.equal((await append({ b: 2, a: 1 }))[0]?.duplicate, true);
  await assert.rejects(append({ a: 3 }), { reason: "MESSAGE_KEY_REUSED" });
  assert.equal((await rooms.scan("team").toArray()).length, 1);
});

test("an index finds the word forms of its language, and a refusal names the trace", async () => {
  const rooms = await newStore({ index: { text: { type: "text", language: "en" }, title: "text" } });
  await rooms.append("team", { text: "it failed", title: "it failed" });
  const traceId = "1".repeat(32);
  const options = { traceparent: `00-${traceId}-${"2".repeat(16)}-01` };
  const hits = async (field: string) => (await rooms.search(query.match(field, "fail"), options).toArray()).length;

  assert.deepEqual([await hits("text"), await hits("title")], [1, 0]);
  await assert.rejects(hits("other"), { reason: "FIELD_NOT_INDEXED", traceId });
});
