// The entry `@tideline/client/openai-agents`. A session has an entry for each item in the timeline (session, "items").
import { base64Decode, base64Encode } from "@bufbuild/protobuf/wire";
import type { Stored } from "../data/values.js";
import { invalid, promised } from "../errors.js";
import type { Store } from "../store.js";
import type { Tideline } from "../tideline.js";
import { Pieces, type Ranges } from "./pieces.js";
import { deleteIdle, deleteWhole, openLasting, requireName, valuesOf } from "./stores.js";

interface ItemEntry {
  /** JSON in UTF-8. A large one is in `pieces` instead. */
  body?: Uint8Array;
  pieces?: Ranges;
}

/** Within these limits `appendAll` makes one call, whose entries appear together. */
const BATCH = { itemsMax: 1000, inlineBytesMax: 2 << 20 };

const ITEM_INLINE_BYTES_MAX = 512 << 10;

/**
 * The sessions of the OpenAI Agents SDK in one store.
 *
 * @typeParam Item the SDK's `AgentInputItem`
 */
export class TidelineSessions<Item extends object> {
  private constructor(private readonly store: Store<object>) {}

  /** Creates the store if it is missing. Refuses one with a TTL or a cap, which would remove parts of turns. */
  static async open<Item extends object>(tideline: Tideline, store: string): Promise<TidelineSessions<Item>> {
    await openLasting(tideline, store, "session");
    return new TidelineSessions(tideline.store(store));
  }

  /** Makes no call. A session exists once it has an item. */
  session(id: string): TidelineSession<Item> {
    return new TidelineSession(this.store, requireName(id, "id"));
  }

  /** Clears the sessions whose last item was added before a time, and returns their number. */
  deleteIdleSessions(before: Date): Promise<number> {
    return deleteIdle(this.store, "items", before);
  }
}

/** A `Session` of the OpenAI Agents SDK. Its items may have any size. */
class TidelineSession<Item extends object> {
  readonly #store: Store<ItemEntry>;
  readonly #id: string;
  readonly #timeline: string[];
  readonly #pieces: Pieces;

  constructor(store: Store<object>, id: string) {
    this.#store = store;
    this.#id = id;
    this.#timeline = [id, "items"];
    this.#pieces = new Pieces(store, id, valuesOf("items"));
  }

  getSessionId(): Promise<string> {
    return Promise.resolve(this.#id);
  }

  /** All items, or the newest `limit` without the tool results whose calls are older. The oldest comes first. */
  async getItems(limit = Infinity): Promise<Item[]> {
    if (limit !== Infinity && !Number.isInteger(limit))
      throw invalid("OUT_OF_RANGE", "limit", String(limit), "an integer");
    if (limit <= 0) return [];
    const scan = this.#store.scan(this.#timeline, { backward: true, pageSize: Math.min(limit, 1000) });
    const entries = (await scan.toArray(limit)).reverse();
    const loaded = await Promise.all(entries.map((entry) => this.#loadIfThere(entry)));
    const items = loaded.filter((item) => item !== undefined);
    return entries.length < limit ? items : withoutOrphans(items);
  }

  /** Up to 1,000 items appear together. A longer list is cut where no tool call waits for its result. */
  async addItems(items: Item[]): Promise<void> {
    for (const batch of batchesOf(items).map((part) => part.map(encode))) {
      const messages: ItemEntry[] = [];
      let inlineBytes = 0;
      for (const body of batch) {
        const isInline = body.length <= Math.min(ITEM_INLINE_BYTES_MAX, BATCH.inlineBytesMax - inlineBytes);
        if (isInline) inlineBytes += body.length;
        messages.push(isInline ? { body } : { pieces: await this.#pieces.write([["json", body]]) });
      }
      await this.#store.appendAll(messages.map((message) => ({ timeline: this.#timeline, message })));
    }
  }

  /** Concurrent calls get different items. */
  async popItem(): Promise<Item | undefined> {
    for (;;) {
      const [last] = await this.#store.scan(this.#timeline, { backward: true, pageSize: 1 }).toArray(1);
      if (!last) return undefined;
      const item = await this.#loadIfThere(last);
      if (item === undefined || !(await this.#store.tryDelete(this.#timeline, last.id))) continue;
      await this.#pieces.delete(last.message.pieces ?? []);
      return item;
    }
  }

  /** No run may be using the session, or a large item that it adds may lose its content. */
  clearSession(): Promise<void> {
    return deleteWhole(this.#store, this.#id, "items");
  }

  /** Undefined if another call has popped the item, and so has taken its pieces. */
  async #loadIfThere({ id, message }: { id: bigint; message: Stored<ItemEntry> }): Promise<Item | undefined> {
    try {
      return await this.#load(message);
    } catch (error) {
      const [still] = await this.#store.scan(this.#timeline, { from: id, pageSize: 1 }).toArray(1);
      if (still?.id === id) throw error;
      return undefined;
    }
  }

  async #load({ body, pieces }: Stored<ItemEntry>): Promise<Item> {
    return decode(body ?? (await this.#pieces.readOne(promised(pieces)))[1]) as Item;
  }
}

export type { TidelineSession };

/** Every kind of tool call has a `callId`, and its result has the same and a type that ends in "result" or "output". */
function toolUseOf({ type, callId }: { type?: unknown; callId?: unknown }) {
  if (typeof type !== "string" || typeof callId !== "string") return undefined;
  return { callId, isResult: /_(result|output)$/.test(type) };
}

/** Models refuse a result without its call. */
function withoutOrphans<Item extends object>(items: Item[]): Item[] {
  const calls = new Set<string>();
  return items.filter((item) => {
    const use = toolUseOf(item);
    if (use?.isResult === false) calls.add(use.callId);
    return !use || calls.has(use.callId);
  });
}

function batchesOf<Item extends object>(items: Item[]): Item[][] {
  const batches: Item[][] = [];
  let rest = items;
  while (rest.length > BATCH.itemsMax) {
    const waiting = new Set<string>();
    let end = BATCH.itemsMax;
    for (const [index, item] of rest.slice(0, BATCH.itemsMax).entries()) {
      const use = toolUseOf(item);
      if (use?.isResult) waiting.delete(use.callId);
      else if (use) waiting.add(use.callId);
      if (waiting.size === 0) end = index + 1;
    }
    batches.push(rest.slice(0, end));
    rest = rest.slice(end);
  }
  return [...batches, rest];
}

/** Images may be bytes, which JSON lacks. They become "\0b" and base64, and a string that begins with NUL gets "\0s". */
function encode(item: object): Uint8Array {
  const text = JSON.stringify(item, function (this: Record<string, unknown>, name, value: unknown) {
    const original = this[name];
    if (original instanceof Uint8Array) return `\0b${base64Encode(original)}`;
    return typeof value === "string" && value.startsWith("\0") ? `\0s${value}` : value;
  });
  return new TextEncoder().encode(text);
}

function decode(body: Uint8Array): unknown {
  return JSON.parse(new TextDecoder().decode(body), (_, value: unknown) => {
    if (typeof value !== "string" || !value.startsWith("\0")) return value;
    return value.startsWith("\0b") ? base64Decode(value.slice(2)) : value.slice(2);
  });
}
