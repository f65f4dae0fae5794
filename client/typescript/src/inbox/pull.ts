import type { Target } from "../calls/target.js";
import type { Coverage, Entry } from "../data/entries.js";
import type { Timeline } from "../data/timelines.js";
import type { CallOptions } from "../rpc/caller.js";
import type { InboxEvent, InboxOptions } from "./events.js";
import { askMemberships, max, type Memberships, min, Ranges } from "./ranges.js";
import type { State } from "./state.js";

/** A conversation, with its `keyOf`. */
export interface Named {
  key: string;
  timeline: Timeline;
}

/** One pull: the events so far, and its own copy of the state, which is dropped if the pull fails. */
export class Pull {
  readonly events: InboxEvent[] = [];
  readonly limit: number;
  #memberships: Memberships | undefined;

  constructor(
    readonly conversations: Target,
    readonly options: InboxOptions,
    readonly state: State,
    readonly call: CallOptions,
  ) {
    this.limit = options.limit ?? 200;
  }

  /** Asks the application once, and again for `"anew"`. */
  async memberships(when?: "anew"): Promise<Memberships> {
    if (when || !this.#memberships) this.#memberships = await askMemberships(this.options);
    return this.#memberships;
  }

  async ranges({ key }: Named, otherwise = Ranges.ALL): Promise<Ranges> {
    return (await this.memberships()).get(key)?.ranges ?? otherwise;
  }

  position({ key }: Named): bigint {
    return this.state.positions.get(key) ?? 0n;
  }

  /**
   * Whether a last id below the position proves that the conversation began anew. It does not where the user left: a
   * copy may have been on its way, and for their token the conversation ends before it.
   */
  isBeyond(conversation: Named, lastId: bigint, ranges: Ranges): boolean {
    const position = this.position(conversation);
    return lastId < ranges.lastThrough(position) || (lastId < position && !ranges.endsAt(lastId));
  }

  /** Whether a read after an id proves that the device has entries which a restore has undone. */
  isRewound(conversation: Named, after: bigint, coverage: Coverage, ranges: Ranges): boolean {
    return coverage.rewound && after === this.state.positions.get(conversation.key) && !ranges.endsAt(after);
  }

  restart({ key, timeline }: Named): void {
    this.events.push({ type: "restarted", store: this.conversations.store, timeline });
    this.state.positions.delete(key);
  }

  /** Delivers what a read after an id has brought for the user, and moves to the last id that is theirs. */
  take(conversation: Named, after: bigint, ranges: Ranges, entries: Entry[], coverage: Coverage): void {
    const { key, timeline } = conversation;
    const covered = coverage.nextId - 1n;
    for (const range of coverage.trimmed ? ranges.all : []) {
      const from = max(after, range.after) + 1n;
      const through = min(min(covered, coverage.firstRetainedId - 1n), range.through);
      if (from <= through) this.events.push({ type: "lost", timeline, from, through });
    }
    for (const entry of entries) {
      if (ranges.includes(entry.id)) this.events.push({ type: "delivered", entry });
    }
    const last = ranges.lastThrough(covered);
    if (last > this.position(conversation)) this.state.positions.set(key, last);
  }
}
