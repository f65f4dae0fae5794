// The stores of the adapters.
import { invalid, unless } from "../errors.js";
import type { Store } from "../store.js";
import type { Tideline } from "../tideline.js";

/** Opens a store of threads or sessions, and creates it if it is missing. `owner` names its first identifier field. */
export async function openLasting(tideline: Tideline, name: string, owner: string): Promise<void> {
  const store = tideline.store(name);
  let retention = await unless("STORE_NOT_FOUND", store.retention());
  if (!retention) {
    await tideline.createStore(name, { id: { [owner]: "string", part: "string" }, ifAbsent: true });
    retention = await store.retention();
  }
  for (const [option, value] of Object.entries(retention)) {
    if (value === 0) continue;
    const limit = `0, because new entries of a ${owner} need its old ones`;
    throw invalid("OUT_OF_RANGE", `${option} of store ${name}`, String(value), limit);
  }
}

/** The part with the pieces of another part. No two adapters, in any language, have the same parts. */
export const valuesOf = (part: string) => (part === "steps" ? "values" : `${part}-values`);

/** The part with the transactions that another part has taken. */
export const transactionsOf = (part: string) => `${part}-transactions`;

/** Deletes the entries that name pieces before the pieces, so that a crash in between leaves nothing broken. */
export async function deleteWhole(store: Store<object>, owner: string, part: string): Promise<void> {
  for (const one of [part, transactionsOf(part), valuesOf(part)]) {
    await unless("TIMELINE_NOT_FOUND", store.deleteTimeline([owner, one]));
  }
}

/** Deletes the owners whose last write was before a time, and counts them. It also finishes interrupted deletions. */
export async function deleteIdle(store: Store<object>, part: string, before: Date): Promise<number> {
  if (!(before instanceof Date) || Number.isNaN(before.getTime())) {
    throw invalid("OUT_OF_RANGE", "before", String(before), "a valid Date");
  }
  let deleted = 0;
  let previous: string | undefined;
  for await (const { timeline, lastTime } of store.timelines()) {
    const [owner] = timeline as [string, string];
    if (owner === previous) continue;
    previous = owner;
    if (lastTime && lastTime >= before) continue;
    const heads = await store.heads([part, transactionsOf(part), valuesOf(part)].map((one) => [owner, one]));
    const isEmpty = heads.every((head) => !head.exists || head.firstRetainedId > head.lastId);
    if (isEmpty || heads.some((head) => head.lastTime && head.lastTime >= before)) continue;
    await deleteWhole(store, owner, part);
    deleted++;
  }
  return deleted;
}

export function requireName(value: unknown, field: string): string {
  if (typeof value === "string" && value !== "") return value;
  throw invalid("REQUIRED", field, value === "" ? "empty" : String(value), "a string that is not empty");
}
