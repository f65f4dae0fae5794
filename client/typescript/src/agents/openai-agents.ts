// The entry `@tideline/client/openai-agents`. A session has an entry for each item in the timeline (session, "items").
import { filter } from "../data/filters.js";
import type { Stored } from "../data/values.js";
import { invalid, promised, TidelineError, unless } from "../errors.js";
import type { Store } from "../store.js";
import type { Tideline } from "../tideline.js";
import { decode, digestOf, encode } from "./items.js";
import { Pieces, type Ranges } from "./pieces.js";
import { deleteIdle, deleteWhole, openLasting, requireName, transactionsOf, valuesOf } from "./stores.js";

/**
 * A transaction takes effect when its items appear, the first of them with this mark. Then a copy of the mark goes to a
 * timeline that outlives the items, and the replaced entries are deleted. Until then, readers pass over those.
 */
interface Mark {
  /** The digest of the operation's id. */
  operation: string;
  digest: string;
  replaces: number[];
}

type Transaction<Item> =
  { type: "append_items"; items: Item[] } | { type: "replace_suffix"; expectedSuffix: Item[]; replacement: Item[] };

interface StoredItem {
  id: bigint;
  message: Stored<ItemEntry>;
}

interface ItemEntry extends Partial<Mark> {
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
  readonly #marks: string[];
  readonly #pieces: Pieces;

  constructor(store: Store<object>, id: string) {
    this.#store = store;
    this.#id = id;
    this.#timeline = [id, "items"];
    this.#marks = [id, transactionsOf("items")];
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
    const entries = await this.#newest(limit);
    const loaded = await Promise.all(entries.map((entry) => this.#loadIfThere(entry)));
    const items = loaded.filter((item) => item !== undefined);
    return entries.length < limit ? items : withoutOrphans(items);
  }

  /** Up to 1,000 items appear together. A longer list is cut where no tool call waits for its result. */
  async addItems(items: Item[]): Promise<void> {
    for (const batch of batchesOf(items)) await this.#append(batch);
  }

  /**
   * Adds up to 1,000 items, or puts them in the place of the newest ones, in one step. Repeating it changes nothing.
   * Fails with CONDITION_FAILED if the newest items are others, or if the id was used for another transaction.
   */
  async applyHistoryTransaction(given: { operationId: string; transaction: Transaction<Item> }): Promise<void> {
    const { transaction } = given;
    const [expected, items] = partsOf(transaction);
    const operation = await digestOf([requireName(given.operationId, "operationId")]);
    const digest = await digestOf(transaction);
    // In this order, a repeat that overlaps the first call sees either the old suffix or the mark.
    const replaces = await this.#idsOfSuffix(expected);
    let mark = (await this.#markIn(this.#timeline, operation)) ?? (await this.#markIn(this.#marks, operation));
    if (!mark) {
      if (!replaces) {
        throw new TidelineError("CONDITION_FAILED", `session ${this.#id} does not end with the expectedSuffix`);
      }
      mark = { operation, digest, replaces };
      const [head] = await this.#store.heads([this.#timeline]);
      // Concurrent repeats share the key. A cleared session begins at another id, and so takes the operation anew.
      await this.#append(items, mark, `${operation}/${head?.exists ? head.firstRetainedId : 1}`);
    } else if (mark.digest !== digest) {
      throw new TidelineError("CONDITION_FAILED", `operationId ${given.operationId} was used for another transaction`);
    }
    await this.#complete(mark);
  }

  /** Concurrent calls get different items. */
  async popItem(): Promise<Item | undefined> {
    for (;;) {
      const [last] = await this.#newest(1);
      if (!last) return undefined;
      await this.#complete(last.message);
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

  async #append(items: Item[], mark?: Partial<Mark>, key?: string): Promise<void> {
    const messages: ItemEntry[] = [];
    let inlineBytes = 0;
    for (const body of items.map(encode)) {
      const isInline = body.length <= Math.min(ITEM_INLINE_BYTES_MAX, BATCH.inlineBytesMax - inlineBytes);
      if (isInline) inlineBytes += body.length;
      const content = isInline ? { body } : { pieces: await this.#pieces.write([["json", body]]) };
      messages.push(messages.length === 0 ? { ...content, ...mark } : content);
    }
    const appends = messages.map((message) => ({ timeline: this.#timeline, message }));
    await this.#store.appendAll(appends, { key });
  }

  /** The oldest comes first. */
  async #newest(count: number): Promise<StoredItem[]> {
    const entries: StoredItem[] = [];
    const replaced = new Set<number>();
    const options = { backward: true, messagesOnly: true, pageSize: Math.min(count, 1000) };
    for await (const entry of this.#store.scan(this.#timeline, options)) {
      for (const id of entry.message.replaces ?? []) replaced.add(id);
      if (!replaced.has(Number(entry.id)) && entries.push(entry) === count) break;
    }
    return entries.reverse();
  }

  /** Undefined if the newest items are others. */
  async #idsOfSuffix(expected: Item[]): Promise<number[] | undefined> {
    const entries = expected.length > 0 ? await this.#newest(expected.length) : [];
    const found = await Promise.all(entries.map((entry) => this.#loadIfThere(entry)));
    return (await digestOf(found)) === (await digestOf(expected)) ? entries.map(({ id }) => Number(id)) : undefined;
  }

  async #markIn(timeline: string[], operation: string): Promise<Partial<Mark> | undefined> {
    const [found] = await this.#store
      .scan(timeline, { backward: true, messagesOnly: true, where: filter.equal("operation", operation), pageSize: 1 })
      .toArray(1);
    return found?.message;
  }

  /** Does what is left of a transaction, so that its mark may be deleted. */
  async #complete({ operation, digest, replaces = [] }: Partial<Mark>): Promise<void> {
    if (operation === undefined) return;
    if (!(await this.#markIn(this.#marks, operation))) {
      await this.#store.append(this.#marks, { operation, digest, replaces });
    }
    for (const id of replaces) {
      const entry = await unless("NOT_RETAINED", this.#store.get(this.#timeline, id));
      if (!entry) continue;
      await this.#complete(entry.message);
      if (await this.#store.tryDelete(this.#timeline, id)) await this.#pieces.delete(entry.message.pieces ?? []);
    }
  }

  /** Undefined if another call has popped the item, and so has taken its pieces. */
  async #loadIfThere({ id, message }: StoredItem): Promise<Item | undefined> {
    try {
      return await this.#load(message);
    } catch (error) {
      if (await unless("NOT_RETAINED", this.#store.get(this.#timeline, id, { fields: [] }))) throw error;
      return undefined;
    }
  }

  async #load({ body, pieces }: Stored<ItemEntry>): Promise<Item> {
    return decode(body ?? (await this.#pieces.readOne(promised(pieces)))[1]) as Item;
  }
}

export type { TidelineSession };

function partsOf<Item>(transaction: Transaction<Item>): [expected: Item[], items: Item[]] {
  const type: string = transaction.type;
  if (type !== "append_items" && type !== "replace_suffix") {
    throw invalid("UNKNOWN_ENUM_VALUE", "transaction.type", type, "append_items or replace_suffix");
  }
  const [expected, items] =
    transaction.type === "append_items"
      ? [[], transaction.items]
      : [transaction.expectedSuffix, transaction.replacement];
  const count = Math.max(expected.length, items.length);
  if (count > BATCH.itemsMax) throw invalid("TOO_MANY", "transaction", `${count} items`, `at most ${BATCH.itemsMax}`);
  return [expected, items];
}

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
