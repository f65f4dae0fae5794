import { encodeInt64, encodeOptionalInt64 } from "../data/scalars.js";
import { encodeTimeline, keyOf, type Timeline } from "../data/timelines.js";
import type { InboxOptions } from "./events.js";

/** Above every id. */
export const END = (1n << 63n) - 1n;

export const min = (one: bigint, other: bigint) => (one < other ? one : other);
export const max = (one: bigint, other: bigint) => (one > other ? one : other);

/** The ids of a conversation that belong to a user, as ascending ranges `(after, through]`. */
export class Ranges {
  static readonly ALL = Ranges.after(0n);

  static after(after: bigint): Ranges {
    return new Ranges([{ after, through: END }]);
  }

  readonly all;

  constructor(ranges: readonly { after: bigint; through: bigint }[]) {
    this.all = ranges.toSorted((one, other) => Number(one.after - other.after));
  }

  includes(id: bigint): boolean {
    return this.all.some(({ after, through }) => after < id && id <= through);
  }

  endsAt(id: bigint): boolean {
    return this.all.some(({ through }) => through === id);
  }

  /** The next ids after a position that belong to the user; both are END if there are none. */
  next(position: bigint): { after: bigint; through: bigint } {
    const range = this.all.find(({ after, through }) => through > max(position, after));
    return range ? { after: max(position, range.after), through: range.through } : { after: END, through: END };
  }

  /** The last id up to this one that belongs to the user, or 0. */
  lastThrough(id: bigint): bigint {
    return this.all.reduce(
      (last, { after, through }) => (after < min(id, through) ? max(last, min(id, through)) : last),
      0n,
    );
  }
}

/** A user's conversations, by `keyOf`. */
export type Memberships = Map<string, { timeline: Timeline; ranges: Ranges }>;

export async function askMemberships(options: InboxOptions): Promise<Memberships> {
  const memberships: Memberships = new Map();
  for await (const { timeline, after = 0, through } of await options.memberships()) {
    const key = keyOf(encodeTimeline(timeline));
    const range = { after: encodeInt64(after, "after"), through: encodeOptionalInt64(through, "through") ?? END };
    memberships.set(key, { timeline, ranges: new Ranges([...(memberships.get(key)?.ranges.all ?? []), range]) });
  }
  return memberships;
}
