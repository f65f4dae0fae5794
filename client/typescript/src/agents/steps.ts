// The timeline (thread, "steps"), which holds a thread's checkpoints and pending writes in the order of their arrival.
//
// Writes may arrive before their checkpoint, and checkpoints out of the order of their ids. So each entry has `newest`,
// the greatest checkpoint id of it and all entries before it. A backward scan that meets an entry whose `newest` is
// below an id has seen everything about that id, and can stop. Appends are conditional, to keep `newest` true.
import { filter } from "../data/filters.js";
import { promised, unless } from "../errors.js";
import type { Store } from "../store.js";
import { Pieces, type Ranges } from "./pieces.js";

interface StepEntry {
  kind: "checkpoint" | "writes";
  namespace: string;
  id: string;
  newest: string;
  /** JSON in UTF-8. A large one is in `pieces` instead. */
  body?: Uint8Array;
  pieces?: Ranges;
}

/** A checkpoint with its writes, whose bodies are parsed when they are asked for. */
export interface Step<C, W> {
  namespace: string;
  id: string;
  checkpoint(): Promise<C>;
  /** In the order of their arrival. */
  writes(): Promise<W[]>;
}

interface Gathered {
  namespace: string;
  id: string;
  checkpoint?: StepEntry;
  writes: StepEntry[];
}

const BODY_BYTES_MAX = 128 << 10;

/** Enough for the last checkpoint and its writes in most graphs. */
const PAGE_SIZE = 16;

export class Steps<C, W> {
  readonly #store: Store<StepEntry>;
  /** The last append of each busy thread. Parallel tasks take turns, or they would fail each other's conditions. */
  readonly #appends = new Map<string, Promise<void>>();

  constructor(store: Store<object>) {
    this.#store = store;
  }

  async append(thread: string, step: Pick<StepEntry, "kind" | "namespace" | "id">, content: C | W): Promise<void> {
    const body = new TextEncoder().encode(JSON.stringify(content));
    const place =
      body.length > BODY_BYTES_MAX
        ? { pieces: await new Pieces(this.#store, thread).write([["json", body]]) }
        : { body };
    const append = () => this.#appendLast(thread, { ...step, ...place });
    const mine = this.#appends.get(thread)?.then(append, append) ?? append();
    this.#appends.set(thread, mine);
    try {
      await mine;
    } finally {
      if (this.#appends.get(thread) === mine) this.#appends.delete(thread);
    }
  }

  /** The step of this id, or else the one with the greatest id. */
  async find(thread: string, namespace: string, id?: string): Promise<Step<C, W> | undefined> {
    for await (const step of this.read(thread, namespace, id)) return step;
    return undefined;
  }

  /** The steps by falling id. An undefined namespace or id stands for all. */
  async *read(thread: string, namespace?: string, id?: string): AsyncGenerator<Step<C, W>, void> {
    let where = namespace === undefined ? undefined : filter.equal("namespace", namespace);
    if (id !== undefined) where = filter.or(filter.equal("id", id), filter.less("newest", id));
    const open = new Map<string, Gathered>();

    for await (const { message } of this.#store.scan([thread, "steps"], {
      backward: true,
      where,
      pageSize: PAGE_SIZE,
    })) {
      const entry = message as StepEntry;
      if (id !== undefined && entry.newest < id) break;
      yield* this.#takeAbove(thread, open, entry.newest);
      if (entry.namespace !== (namespace ?? entry.namespace) || entry.id !== (id ?? entry.id)) continue;

      const key = JSON.stringify([entry.namespace, entry.id]);
      const gathered = open.get(key) ?? { namespace: entry.namespace, id: entry.id, writes: [] };
      open.set(key, gathered);
      if (entry.kind === "writes") gathered.writes.unshift(entry);
      else gathered.checkpoint ??= entry;
    }
    yield* this.#takeAbove(thread, open, "");
  }

  async #appendLast(thread: string, entry: Omit<StepEntry, "newest">): Promise<void> {
    const timeline = [thread, "steps"];
    for (;;) {
      const { items, coverage } = await this.#store
        .scan(timeline, { backward: true, pageSize: 1, fields: ["newest"] })
        .page();
      const before = items[0]?.message.newest ?? "";
      const message = { ...entry, newest: before > entry.id ? before : entry.id };
      const append = this.#store.append(timeline, message, { expectedLastId: coverage.lastId });
      if (await unless("CONDITION_FAILED", append)) return;
    }
  }

  *#takeAbove(thread: string, open: Map<string, Gathered>, bound: string): Generator<Step<C, W>> {
    const complete = [...open].filter(([, { id }]) => id > bound);
    complete.sort(([, one], [, other]) => (one.id < other.id ? 1 : -1));
    for (const [key, { namespace, id, checkpoint, writes }] of complete) {
      open.delete(key);
      if (!checkpoint) continue;
      yield {
        namespace,
        id,
        checkpoint: () => this.#parse<C>(thread, checkpoint),
        writes: () => Promise.all(writes.map((entry) => this.#parse<W>(thread, entry))),
      };
    }
  }

  async #parse<T>(thread: string, { body, pieces }: StepEntry): Promise<T> {
    const bytes = body ?? (await new Pieces(this.#store, thread).readOne(promised(pieces)))[1];
    return JSON.parse(new TextDecoder().decode(bytes)) as T;
  }
}
