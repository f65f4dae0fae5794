import { sharedOf } from "../calls/conversations.js";
import type { Entry } from "../data/entries.js";
import { checkOptions } from "../data/options.js";
import type { Fields } from "../data/values.js";
import { invalid, TidelineError } from "../errors.js";
import type { StatePage } from "../messenger/devices.js";
import type { UnreadTotal } from "../messenger/users.js";
import { applyEvent, type DeviceConversation, entriesOf, expiryMs, type Held, unexpired, withNewest } from "./held.js";
import { tag, untag } from "./tagged.js";

/** Of what `save` returns. Another shape of `Saved` or `Held` needs a new one, and a reader for this one. */
const VERSION = 1;

interface Saved<M> {
  version: number;
  user: string;
  position: string | undefined;
  held: [string, Held<M>][];
}

/**
 * A user's list and messages, as the pages of `sync` or `tail` with `state` make them. It calls no node and sets no
 * timer. All its answers leave out the messages that have expired.
 */
export class DeviceState<M extends object = Fields> {
  readonly #user: string;
  readonly #now: () => number;
  readonly #held: Map<string, Held<M>>;
  #position: string | undefined;

  /**
   * @param saved a result of `save` for this user, or none for a new device. Anything else is INVALID_TOKEN.
   * @param now the time in milliseconds, for a device that corrects its clock
   */
  constructor(user: string, saved?: string | null, now = () => Date.now()) {
    const restored = saved ? restore<M>(user, saved) : undefined;
    this.#user = user;
    this.#now = now;
    this.#held = new Map(restored?.held);
    this.#position = restored?.position;
  }

  /** Where the next `sync` or `tail` begins. */
  get position(): string | undefined {
    return this.#position;
  }

  /** Takes each page once, and in order. Direct events are left to the program. */
  apply({ events, position }: StatePage<M>): void {
    for (const event of events) {
      if (event.kind === "listStarted") {
        for (const held of this.#held.values()) held.unconfirmed = true;
      } else if (event.kind === "listEnded") {
        for (const [name, { unconfirmed }] of this.#held) if (unconfirmed) this.#held.delete(name);
      } else if (event.kind === "gone") {
        this.#held.delete(event.conversation);
      } else if (event.kind === "rewound" && event.conversation === undefined) {
        for (const held of this.#held.values()) applyEvent(held, this.#user, event);
      } else if (event.conversation !== undefined) {
        const held = this.#held.get(event.conversation) ?? { messages: [], unconfirmed: false };
        this.#held.set(event.conversation, held);
        applyEvent(held, this.#user, event);
      }
    }
    this.#position = position;
  }

  /** In the order of `Messenger.conversations`: newest first. */
  conversations(): DeviceConversation<M>[] {
    const timeOf = (row: DeviceConversation<M>) => row.lastMessage?.time.getTime() ?? 0;
    return this.#rows().sort((a, b) => timeOf(b) - timeOf(a) || compareCodePoints(a.timeline, b.timeline));
  }

  /** The number for a badge, of all conversations or those that pass a test. */
  unread(where: (row: DeviceConversation<M>) => boolean = () => true): UnreadTotal {
    const rows = this.#rows().filter((row) => row.member && where(row));
    return {
      messages: rows.reduce((sum, row) => sum + row.unread, 0),
      conversations: rows.filter((row) => row.unread > 0).length,
      capped: rows.some((row) => row.unreadCapped),
    };
  }

  /** Those that the device has got, oldest first. `Messenger.history` has the earlier ones. */
  messages(conversation: string): Entry<M>[] {
    const held = this.#held.get(conversation);
    return held ? [...unexpired(held, this.#user, this.#now()).messages] : [];
  }

  /** When the next message expires. Draw and save again then. */
  nextExpiry(): Date | undefined {
    let nextMs = Infinity;
    for (const [, held] of this.#unexpired()) {
      for (const entry of entriesOf(held)) nextMs = Math.min(nextMs, expiryMs(held, entry));
    }
    return nextMs === Infinity ? undefined : new Date(nextMs);
  }

  /**
   * The list, the messages and the position, so that one write keeps them together.
   *
   * @param options.messagesMax saves only so many of the newest messages, for a storage with a quota
   */
  save(options: { messagesMax?: number } = {}): string {
    const { messagesMax = Infinity } = checkOptions(options, { messagesMax: true });
    if (!(messagesMax >= 0)) throw invalid("OUT_OF_RANGE", "messagesMax", String(messagesMax), "0 or more");
    const held = withNewest(this.#unexpired(), messagesMax);
    const saved: Saved<M> = { version: VERSION, user: this.#user, position: this.#position, held };
    return JSON.stringify(tag(saved));
  }

  #rows(): DeviceConversation<M>[] {
    return this.#unexpired().flatMap(([, { row }]) => row ?? []);
  }

  #unexpired(): [string, Held<M>][] {
    const nowMs = this.#now();
    return Array.from(this.#held, ([name, held]) => [name, unexpired(held, this.#user, nowMs)]);
  }
}

function restore<M>(user: string, text: string): Saved<M> {
  let saved;
  try {
    saved = untag(JSON.parse(text)) as Saved<M> | null;
  } catch (cause) {
    throw new TidelineError("INVALID_TOKEN", "saved is no result of save(); begin without it", {
      field: "saved",
      cause,
    });
  }
  if (saved?.version !== VERSION)
    throw invalid("INVALID_TOKEN", "saved.version", String(saved?.version), String(VERSION));
  if (saved.user !== user) throw invalid("INVALID_TOKEN", "saved.user", saved.user, user);
  // Before 0.8, a saved row had its shared fields only in `membership`.
  for (const [, { row }] of saved.held) if (row) Object.assign(row, sharedOf(row.membership));
  return saved;
}

/** The order of UTF-8, which a node uses. The operator `<` differs for emoji. */
function compareCodePoints(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}
