// The client behind the protocol of ClientBehavioursIT: one JSON request a line on stdin, and one reply on stdout.
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import * as client from "@tideline/client";
import type { Changes, Cursor, Entry, Fields, Int64, MetaItem, Position, Timeline } from "@tideline/client";

const { double, filter, GeoPoint, json, query, Tideline, TidelineError } = client;

/** The arguments of all operations. Each has only its own. */
interface Request extends Omit<Changes, "increment"> {
  op: string;
  addresses: string[];
  ca?: string;
  token?: string;
  tokenFile?: string;
  timeoutMs?: number;
  store: string;
  timeline: Timeline;
  timelines: Timeline[] & Position[];
  prefix?: Timeline;
  id: Int64;
  message: Fields;
  fields: Fields;
  items: MetaItem[];
  key?: string;
  expectedLastId?: Int64;
  inboxes: Timeline[];
  conversation?: { store: string; timeline: Timeline };
  from?: Int64;
  backward?: boolean;
  skipGaps?: boolean;
  limit?: number;
  pageSize?: number;
  where?: Fields;
  add?: Changes["increment"];
  announce?: boolean;
  create?: boolean;
  reader: string;
  memberships?: { store: string; prefix: Timeline };
  notFrom?: { field: string; value: unknown };
  unreadLimit?: number;
  meta?: string[];
  field: string;
  text: string;
  count: number;
  calls: Request[];
}

let tideline = new Tideline("127.0.0.1");
let entries: AsyncIterator<Entry>;
let cursors: AsyncIterator<Cursor>;

const listed = (timeline: Timeline): unknown => (Array.isArray(timeline) ? timeline : [timeline]);
const shown = (entry: Entry) => ({ ...entry, timeline: listed(entry.timeline), target: entry.change?.target ?? 0 });
const allEqual = (fields?: Fields) =>
  fields && filter.and(...Object.entries(fields).map(([name, value]) => filter.equal(name, value)));

function changes({ set, remove, add, addToSet, removeFromSet, setIfAbsent }: Request): Changes {
  return { set, remove, increment: add, addToSet, removeFromSet, setIfAbsent };
}

async function next<T>(tail: AsyncIterator<T>): Promise<T> {
  const result = await tail.next();
  if (result.done) throw new Error("the tail has ended");
  return result.value;
}

async function run(request: Request): Promise<unknown> {
  const { timeline, timelines, id, message, key, reader, announce, pageSize } = request;
  const store = tideline.store(request.store);
  const onGap = request.skipGaps ? () => undefined : undefined;
  switch (request.op) {
    case "connect": {
      const { addresses, ca, tokenFile, timeoutMs } = request;
      const token = tokenFile === undefined ? request.token : () => readFileSync(tokenFile, "utf8");
      tideline.close();
      tideline = new Tideline(addresses, { tls: ca !== undefined && { ca: readFileSync(ca) }, token, timeoutMs });
      return null;
    }
    case "createStore":
      return tideline.createStore(request.store, { id: { name: "string" } }).then(() => null);
    case "append":
      return store.append(timeline, message, { key, expectedLastId: request.expectedLastId });
    case "fanOut": {
      const sent = await store.fanOut(request.inboxes, message, { key, conversation: request.conversation });
      return { conversation: sent.conversation?.id ?? null, inboxes: sent.inboxes.map((inbox) => inbox.id) };
    }
    case "get":
      return store.get(timeline, id).then((entry) => entry && shown(entry));
    case "scan": {
      const { from, backward, where, limit } = request;
      return (
        await store.scan(timeline, { from, backward, pageSize, onGap, where: allEqual(where) }).toArray(limit)
      ).map(shown);
    }
    case "update":
      return store.update(timeline, id, changes(request), { announce });
    case "recall":
      return store.recall(timeline, id, { announce }).then(() => null);
    case "tryRecall":
      return store.tryRecall(timeline, id).then(Boolean);
    case "tryDelete":
      return store.tryDelete(timeline, id).then(Boolean);
    case "putMeta":
      return store.meta.put(timeline, request.fields).then(() => null);
    case "getMeta":
      return (await store.meta.get(timeline))?.fields;
    case "updateMeta":
      return store.meta.update(timeline, changes(request), { create: request.create });
    case "listMeta": {
      const metas = await store.meta.list({ prefix: request.prefix, pageSize }).toArray();
      return metas.map((meta) => ({ ...meta, timeline: listed(meta.timeline) }));
    }
    case "putMetas":
      return store.meta.putAll(request.items).then(() => null);
    case "getMetas":
      return (await store.meta.getAll(timelines)).map((meta) => meta?.fields);
    case "commit":
      return (await store.cursors.commit(timeline, reader, id)).id;
    case "setCursor":
      return (await store.cursors.set(timeline, reader, id)).id;
    case "removeCursors": {
      const where = Object.hasOwn(request, "timelines") ? timelines : { all: true as const };
      return BigInt(await store.cursors.remove(where, reader, { withDevices: true }));
    }
    case "conversations":
      return conversations(request);
    case "search": {
      const hits = await store.search(query.searchBox(request.field, request.text), { timelines, pageSize }).toArray();
      return hits.map(shown);
    }
    case "tail":
      entries = store.tail(timelines, { onGap });
      return null;
    case "next": {
      const taken = [];
      while (taken.length < request.count) taken.push(shown(await next(entries)));
      return taken;
    }
    case "tailCursors":
      cursors = store.cursors.tail(timelines, { reader });
      return null;
    case "nextCursor":
      for (;;) {
        const cursor = await next(cursors);
        if (cursor.reader === reader && cursor.id === BigInt(id))
          return { ...cursor, timeline: listed(cursor.timeline) };
      }
    case "parallel":
      return Promise.all(request.calls.map(run));
    default:
      throw new Error(`no operation ${request.op}`);
  }
}

async function conversations(request: Request) {
  const { store, timelines, prefix, memberships, reader, notFrom, where, unreadLimit, meta, pageSize } = request;
  const list = tideline.store(store).conversations({
    ...{ timelines, prefix, reader, unreadLimit, meta, pageSize },
    memberships: memberships && { store: memberships.store, user: memberships.prefix },
    whereMessage: allEqual(where),
    unreadWhere: notFrom && filter.not(filter.equal(notFrom.field, notFrom.value)),
  });
  return (await list.toArray()).map(({ timeline, lastMessage, unread, unreadCapped, meta, error }) => {
    if (error) throw error;
    return {
      timeline: listed(timeline),
      last: lastMessage ? shown(lastMessage) : null,
      unread,
      capped: unreadCapped,
      meta,
    };
  });
}

function revive(_: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if ("$int" in value) return BigInt(value.$int as string);
  if ("$double" in value) return double(Number(value.$double));
  if ("$bytes" in value) return Buffer.from(value.$bytes as string, "hex");
  if ("$geo" in value) return new GeoPoint(...(value.$geo as [number, number]));
  return "$json" in value ? json(value.$json) : value;
}

function replace(_: string, value: unknown): unknown {
  if (typeof value === "bigint") return { $int: String(value) };
  if (value instanceof Uint8Array) return { $bytes: Buffer.from(value).toString("hex") };
  return value instanceof GeoPoint ? { $geo: [value.latitude, value.longitude] } : value;
}

function failure(error: unknown) {
  if (!(error instanceof TidelineError)) return { reason: "CRASH", message: (error as Error).stack };
  const { reason, field, value, limit, outcomeUnknown, message } = error;
  return { reason, field, value, limit, unknown: outcomeUnknown, message };
}

for await (const line of createInterface({ input: process.stdin })) {
  const reply = await run(JSON.parse(line, revive) as Request).then(
    (result) => ({ ok: result ?? null }),
    (error: unknown) => ({ error: failure(error) }),
  );
  console.log(JSON.stringify(reply, replace));
}
tideline.close();
