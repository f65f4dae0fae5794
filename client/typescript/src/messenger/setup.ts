// Creates a messenger's stores, or takes over existing ones. Several programs may do so at once, in any language, and
// each resumes what another has begun.
import { equals } from "@bufbuild/protobuf";
import { requireAsAsked } from "../calls/store-match.js";
import {
  createIfAbsent,
  describeStore,
  encodeOptions,
  type DeliveryLimits,
  type DeliveryOptions,
  type IndexSchema,
  type StoreOptions,
} from "../calls/stores.js";
import { encodeOptionalInt64 } from "../data/scalars.js";
import { hasReason, promised, TidelineError, unless } from "../errors.js";
import { MemberService } from "../gen/tideline/v1/members_pb.js";
import { type Store, StoreSchema, StoreService } from "../gen/tideline/v1/store_pb.js";
import type { Caller, CallOptions } from "../rpc/caller.js";

/** Stores that exist must have the settings that are given; else STORE_ALREADY_EXISTS. The timeout holds for each step. */
export interface MessengerOptions extends CallOptions, DeliveryLimits {
  /** By default 14 days. A device that stays away for longer is served from the conversations, which costs more. */
  inboxTtlMs?: number;
  /** By default on "sender" and "text"; false for a messenger without search. */
  index?: IndexSchema | false;
  /** What `store.searchMeta` finds conversations by, such as a title. By default nothing. */
  metaIndex?: IndexSchema;
  /**
   * Switches on the change stream of the conversations, also if the stores exist. Its readers may fall so far behind. A
   * stream that is on keeps a longer retention.
   */
  changeRetentionMs?: number;
}

const INBOX_TTL_MS = 14 * 86_400_000;
const INDEX: IndexSchema = { sender: "keyword", text: "text" };

/** The annotation of a conversation store that has delivery, but not yet all of its members. */
const ADOPTING = "adopting";
/** The annotation of a conversation store whose conversations are authors. */
export const FEED = "tideline.feed";
const MARK = new TextEncoder().encode("1");

export const conversationStoreOf = (prefix: string) => `${prefix}_conversations`;

export class Setup {
  constructor(
    private readonly caller: Caller,
    private readonly options: MessengerOptions,
  ) {}

  async run(prefix: string): Promise<void> {
    const { inboxTtlMs = INBOX_TTL_MS, index = INDEX, metaIndex, fanOutMembersMax, backlogEntriesMax } = this.options;
    const retentionMs = encodeOptionalInt64(this.options.changeRetentionMs, "changeRetentionMs");
    const name = conversationStoreOf(prefix);
    const found = await unless("STORE_NOT_FOUND", this.#describe(name));
    const delivery = found?.options?.delivery ?? {
      inboxStore: `${prefix}_inboxes`,
      membershipStore: `${prefix}_memberships`,
      fanOutMembersMax,
      backlogEntriesMax,
    };
    if (found) this.#requireAsAsked(found);
    const inboxes = await this.#ensure(delivery.inboxStore, { id: { user: "string" }, ttlMs: inboxTtlMs });
    requireAsAsked(inboxes, { ttlMs: encodeOptionalInt64(this.options.inboxTtlMs, "inboxTtlMs") });
    const memberships = await this.#ensure(delivery.membershipStore, {
      id: { user: "string", conversation: "string" },
    });
    let store =
      found ??
      (await this.#ensure(name, { id: { conversation: "string" }, index: index || undefined, metaIndex, delivery }));
    while (!store.options?.delivery) {
      requireNotSwitchedOff(store);
      [store, memberships].forEach(requireLoaded);
      store = await this.#alter(store, ADOPTING, true, delivery);
    }
    // A rival may have created the store, or taken it over.
    this.#requireAsAsked(store);
    if (hasMark(store, ADOPTING)) await this.#adoptMembers(name);
    while (hasMark(store, ADOPTING)) store = await this.#alter(store, ADOPTING, false);
    if (retentionMs !== undefined && !store.options?.changes) {
      const request = { name, updateFields: ["changes"], options: { changes: { retentionMs } } };
      await this.caller.call("repeatable", StoreService.method.alterStore, request, this.options);
    }
  }

  /** A node refuses it for a store that holds a chat. */
  async markAsFeed(name: string): Promise<void> {
    let store = await this.#describe(name);
    while (!hasMark(store, FEED)) store = await this.#alter(store, FEED, true);
  }

  /** Delivery and a change stream that the store lacks are not compared, because it gets them. */
  #requireAsAsked(store: Store): void {
    const { index, metaIndex, changeRetentionMs, fanOutMembersMax, backlogEntriesMax } = this.options;
    const asked = encodeOptions({ index: index === false ? {} : index, metaIndex, changeRetentionMs });
    requireAsAsked(store, {
      messageIndex: asked.messageIndex,
      metaIndex: asked.metaIndex,
      changes: store.options?.changes && asked.changes,
      delivery: store.options?.delivery && { fanOutMembersMax, backlogEntriesMax },
    });
  }

  #describe(store: string): Promise<Store> {
    return describeStore({ caller: this.caller, store }, this.options);
  }

  /** It describes first, because that needs no right to manage. */
  async #ensure(store: string, options: StoreOptions): Promise<Store> {
    const found = await unless("STORE_NOT_FOUND", this.#describe(store));
    if (found) return found;
    const { signal, timeoutMs, traceparent } = this.options;
    return createIfAbsent({ caller: this.caller, store }, { ...options, signal, timeoutMs, traceparent });
  }

  /** Sets or removes a mark. Returns the store after this, or after a rival's alteration. */
  async #alter(store: Store, mark: string, isSet: boolean, delivery?: DeliveryOptions): Promise<Store> {
    const values = store.options?.annotations?.values ?? [];
    const others = values.filter(({ key }) => key !== mark);
    const request = {
      name: store.name,
      storeId: store.storeId,
      expectedAnnotations: { values },
      updateFields: delivery ? ["annotations", "delivery"] : ["annotations"],
      options: { delivery, annotations: { values: isSet ? [...others, { key: mark, value: MARK }] : others } },
    };
    try {
      return promised(
        (await this.caller.call("repeatable", StoreService.method.alterStore, request, this.options)).store,
      );
    } catch (error) {
      if (!hasReason(error, "CONDITION_FAILED")) throw error;
      const present = await this.#describe(store.name);
      if (equals(StoreSchema, present, store)) throw error;
      return present;
    }
  }

  async #adoptMembers(store: string): Promise<void> {
    const request: { store: string; pageToken?: Uint8Array } = { store };
    do {
      const reply = await this.caller.call("repeatable", MemberService.method.adoptMembers, request, this.options);
      request.pageToken = reply.nextPageToken;
    } while (request.pageToken.length > 0);
  }
}

export function hasMark({ options }: Store, mark: string): boolean {
  return options?.annotations?.values.some(({ key }) => key === mark) ?? false;
}

/** A program's start must not undo an operator's decision. */
function requireNotSwitchedOff({ name, options }: Store): void {
  if (!options?.deliveryId) return;
  const message = `delivery of store ${name} was switched off; switch it on with 'tideline store alter'`;
  throw new TidelineError("CONDITION_FAILED", message);
}

/** Members who are loaded after the take-over would never get a message. */
function requireLoaded({ name, options }: Store): void {
  if (options?.loading.length)
    throw new TidelineError("CONDITION_FAILED", `store ${name} is being loaded; finish that first`);
}
