// The entry `@tideline/client/langgraph`.
import { isDeepStrictEqual } from "node:util";
import {
  BaseCheckpointSaver,
  type ChannelVersions,
  type Checkpoint,
  type CheckpointListOptions,
  type CheckpointMetadata,
  type CheckpointPendingWrite,
  type CheckpointTuple,
  compareWritesSortKeys,
  type DeltaChannelHistory,
  maxChannelVersion,
  type PendingWrite,
  type SerializerProtocol,
  TASKS,
  WRITES_IDX_MAP,
  type WritesSortKey,
} from "@langchain/langgraph-checkpoint";
import { checkOptions } from "../data/options.js";
import type { Store } from "../store.js";
import type { Tideline } from "../tideline.js";
import { Pieces } from "./pieces.js";
import { type Step, Steps } from "./steps.js";
import { deleteIdle, deleteWhole, openLasting, requireName } from "./stores.js";
import { type Held, Values } from "./values.js";

/** What a checkpointer reads of a `RunnableConfig`. */
export interface ThreadConfig {
  configurable?: { thread_id?: string; checkpoint_ns?: string; checkpoint_id?: string };
}

interface StoredCheckpoint {
  parent: string | undefined;
  rest: Omit<Checkpoint, "channel_values">;
  metadata: Held;
  channels: [string, Held][];
}

interface StoredWrites {
  task: string;
  path: string;
  writes: [channel: string, index: number, value: Held][];
}

type StoredStep = Step<StoredCheckpoint, StoredWrites>;

/** A LangGraph checkpointer. It stores each element of a list once, and takes values of any size. */
export class TidelineSaver extends BaseCheckpointSaver {
  readonly #store: Store<object>;
  readonly #steps: Steps<StoredCheckpoint, StoredWrites>;

  private constructor(store: Store<object>, serde: SerializerProtocol | undefined) {
    super(serde);
    this.#store = store;
    this.#steps = new Steps(store);
  }

  /** Creates the store if it is missing. Refuses one with a TTL or a cap, because new checkpoints need old values. */
  static async open(tideline: Tideline, store: string, options: { serde?: SerializerProtocol } = {}) {
    // The serializer is an object of LangGraph, whose members are no options.
    checkOptions({ ...options, serde: true }, { serde: "boolean" });
    await openLasting(tideline, store, "thread");
    return new TidelineSaver(tideline.store(store), options.serde);
  }

  override async getTuple(config: ThreadConfig): Promise<CheckpointTuple | undefined> {
    if (config.configurable?.thread_id === undefined) return undefined;
    const { thread, namespace, id } = placeOf(config);
    const step = await this.#steps.find(thread, namespace, id);
    return step && this.#tuple(thread, step, await step.checkpoint());
  }

  /** Lists each thread's checkpoints, the newest first. */
  override async *list(config: ThreadConfig, options: CheckpointListOptions = {}): AsyncGenerator<CheckpointTuple> {
    const before = idOf((options as { before?: ThreadConfig }).before);
    const wanted = Object.entries<unknown>(options.filter ?? {});
    let left = options.limit ?? Infinity;
    if (left <= 0) return;
    for await (const thread of this.#threads(config)) {
      for await (const step of this.#steps.read(thread, config.configurable?.checkpoint_ns, idOf(config))) {
        if (before !== undefined && step.id >= before) continue;
        const stored = await step.checkpoint();
        if (wanted.length > 0) {
          const metadata = (await this.#values(thread).load(stored.metadata)) as Record<string, unknown>;
          if (!wanted.every(([name, value]) => isDeepStrictEqual(metadata[name], value))) continue;
        }
        yield await this.#tuple(thread, step, stored);
        if (--left <= 0) return;
      }
    }
  }

  override async put(
    config: ThreadConfig,
    checkpoint: Checkpoint,
    metadata: CheckpointMetadata,
    newVersions: ChannelVersions,
  ): Promise<ThreadConfig> {
    const { thread, namespace, id: parentId } = placeOf(config);
    const id = requireName(checkpoint.id, "checkpoint.id");
    const { channel_values: given, ...rest } = checkpoint;
    const values = this.#values(thread);
    // Branches can share version numbers, so only the parent tells what a version stands for.
    const parentStep = parentId === undefined ? undefined : await this.#steps.find(thread, namespace, parentId);
    const parent = await parentStep?.checkpoint();
    const ofParent = new Map(parent?.channels);

    const channels: [string, Held][] = [];
    for (const [name, value] of Object.entries(given)) {
      // A fork is a copy that declares no new versions.
      const isNew = Object.hasOwn(newVersions, name) || metadata.source === "fork";
      if (!isNew && parentId === undefined) continue;
      const earlier = ofParent.get(name);
      const isKept = !isNew && earlier && parent?.rest.channel_versions[name] === rest.channel_versions[name];
      channels.push([name, isKept ? earlier : await values.holdChannel(value, earlier)]);
    }
    const stored = { parent: parentId, rest, metadata: await values.hold(metadata), channels };
    await this.#steps.append(thread, { kind: "checkpoint", namespace, id }, stored);
    return configOf(thread, namespace, id);
  }

  override async putWrites(config: ThreadConfig, given: PendingWrite[], task: string, path = ""): Promise<void> {
    const { thread, namespace, id } = placeOf(config);
    const step = { kind: "writes", namespace, id: requireName(id, "configurable.checkpoint_id") } as const;
    const values = this.#values(thread);
    const writes: StoredWrites["writes"] = [];
    for (const [index, [channel, value]] of given.entries()) {
      const special = Object.hasOwn(WRITES_IDX_MAP, channel) ? WRITES_IDX_MAP[channel] : undefined;
      writes.push([channel, special ?? index, await values.hold(value)]);
    }
    await this.#steps.append(thread, step, { task, path, writes });
  }

  /** Reads the thread once, where the inherited method would search it for each ancestor. */
  override async getDeltaChannelHistory(options: {
    config: ThreadConfig;
    channels: string[];
  }): Promise<Record<string, DeltaChannelHistory>> {
    const histories = options.channels.map((name): [string, DeltaChannelHistory] => [name, { writes: [] }]);
    const open = new Map(histories);
    if (open.size === 0) return {};
    const { thread, namespace, id } = placeOf(options.config);
    const values = this.#values(thread);
    for await (const [step, stored] of this.#ancestors(thread, namespace, id)) {
      const writes = await this.#writes(thread, step, (channel) => open.has(channel));
      for (const write of writes.reverse()) open.get(write[1])?.writes.unshift(write);
      for (const [name, held] of stored.channels) {
        const history = open.get(name);
        if (history) history.seed = await values.load(held);
        open.delete(name);
      }
      if (open.size === 0) break;
    }
    return Object.fromEntries(histories);
  }

  /** No graph may be running on the thread, or its next checkpoint may name deleted values. */
  override async deleteThread(threadId: string): Promise<void> {
    await deleteWhole(this.#store, requireName(threadId, "threadId"), "steps");
  }

  /** Deletes the threads whose last write was before a time, as `deleteThread` does, and returns their number. */
  deleteIdleThreads(before: Date): Promise<number> {
    return deleteIdle(this.#store, "steps", before);
  }

  async *#threads(config: ThreadConfig): AsyncGenerator<string> {
    if (config.configurable?.thread_id !== undefined) {
      yield placeOf(config).thread;
      return;
    }
    for await (const { timeline, firstRetainedId, lastId } of this.#store.timelines()) {
      const [thread, part] = timeline as [string, string];
      if (part === "steps" && firstRetainedId <= lastId) yield thread;
    }
  }

  async *#ancestors(thread: string, namespace: string, id?: string): AsyncGenerator<[StoredStep, StoredCheckpoint]> {
    const steps = this.#steps.read(thread, namespace);
    // Ids come from clocks, so a parent may be read before its child.
    const seen = new Map<string, StoredStep>();
    let next = (await (await this.#steps.find(thread, namespace, id))?.checkpoint())?.parent;
    while (next !== undefined) {
      const step = seen.get(next);
      if (step) {
        seen.delete(next);
        const stored = await step.checkpoint();
        yield [step, stored];
        next = stored.parent;
      } else {
        const read = await steps.next();
        if (read.done) return;
        seen.set(read.value.id, read.value);
      }
    }
  }

  async #tuple(thread: string, step: StoredStep, stored: StoredCheckpoint): Promise<CheckpointTuple> {
    const values = this.#values(thread);
    const channels = await Promise.all(
      stored.channels.map(async ([name, held]) => [name, await values.load(held)] as const),
    );
    const checkpoint = { ...stored.rest, channel_values: Object.fromEntries(channels) };
    if (checkpoint.v < 4 && stored.parent !== undefined) {
      await this.#addSends(thread, await this.#steps.find(thread, step.namespace, stored.parent), checkpoint);
    }
    return {
      config: configOf(thread, step.namespace, step.id),
      checkpoint,
      metadata: (await values.load(stored.metadata)) as CheckpointMetadata,
      pendingWrites: await this.#writes(thread, step),
      ...(stored.parent !== undefined && { parentConfig: configOf(thread, step.namespace, stored.parent) }),
    };
  }

  /** Before format 4, a checkpoint's sends are writes of its parent. */
  async #addSends(thread: string, parent: StoredStep | undefined, checkpoint: Checkpoint): Promise<void> {
    const sends = parent ? await this.#writes(thread, parent, (channel) => channel === TASKS) : [];
    const versions = Object.values(checkpoint.channel_versions);
    checkpoint.channel_values[TASKS] = sends.map(([, , value]) => value);
    checkpoint.channel_versions[TASKS] =
      versions.length > 0 ? maxChannelVersion(...versions) : this.getNextVersion(undefined);
  }

  /** Of a task's repeated writes the first counts. Of its errors, interrupts and resumes the last does. */
  async #writes(thread: string, step: StoredStep, isWanted: (channel: string) => boolean = () => true) {
    const counted = new Map<string, { key: WritesSortKey; channel: string; held: Held }>();
    for (const { task, path, writes } of await step.writes()) {
      for (const [channel, index, held] of writes) {
        const name = `${index}/${task}`;
        if (index < 0 || !counted.has(name)) counted.set(name, { key: [path, task, index], channel, held });
      }
    }
    const values = this.#values(thread);
    const wanted = [...counted.values()].filter(({ channel }) => isWanted(channel));
    wanted.sort((one, other) => compareWritesSortKeys(one.key, other.key));
    return Promise.all(
      wanted.map(async ({ key: [, task], channel, held }): Promise<CheckpointPendingWrite> => [
        task,
        channel,
        await values.load(held),
      ]),
    );
  }

  #values(thread: string): Values {
    return new Values(this.serde, new Pieces(this.#store, thread));
  }
}

function placeOf(config: ThreadConfig) {
  const thread = requireName(config.configurable?.thread_id, "configurable.thread_id");
  return { thread, namespace: config.configurable?.checkpoint_ns ?? "", id: idOf(config) };
}

function idOf(config: ThreadConfig | undefined): string | undefined {
  const id = config?.configurable?.checkpoint_id ?? "";
  return id === "" ? undefined : id;
}

function configOf(thread_id: string, checkpoint_ns: string, checkpoint_id: string): ThreadConfig {
  return { configurable: { thread_id, checkpoint_ns, checkpoint_id } };
}
