import {
  alterStore,
  createStore,
  dropStore,
  purgeStore,
  type StoreAlteration,
  type StoreOptions,
} from "./calls/stores.js";
import { ChangeStream } from "./changes/stream.js";
import { checkOptions } from "./data/options.js";
import type { Fields } from "./data/values.js";
import { Feed } from "./messenger/feed.js";
import { Messenger } from "./messenger/messenger.js";
import * as names from "./option-names.js";
import { Caller, type CallOptions, type ClientOptions } from "./rpc/caller.js";
import { Store } from "./store.js";

/** A client of one cluster. It connects at the first call and reconnects by itself, so one serves a whole process. */
export class Tideline {
  readonly #caller: Caller;

  /** @param addresses in Node.js, `host:port` of the nodes' gRPC ports; in a browser, the URLs of their HTTP ports */
  constructor(addresses: string | readonly string[], options: ClientOptions = {}) {
    checkOptions(options, names.CLIENT);
    const named = [addresses].flat().flatMap((address) => address.split(","));
    this.#caller = new Caller(named, options);
  }

  /** Makes no call, so a missing store shows at the first one. */
  store<M extends object = Fields>(name: string): Store<M> {
    return new Store({ caller: this.#caller, store: name });
  }

  async createStore<M extends object = Fields>(name: string, options: StoreOptions): Promise<Store<M>> {
    checkOptions(options, names.STORE);
    await createStore({ caller: this.#caller, store: name }, options);
    return this.store(name);
  }

  /**
   * Changes options of a live store, and resolves when every partition has them. A lower `ttlMs`, `entriesMax` or
   * `bytesMax` removes entries for good.
   */
  async alterStore(name: string, alteration: StoreAlteration, options: CallOptions = {}): Promise<void> {
    checkOptions(options, names.CALL);
    checkOptions(alteration, names.ALTERATION, "alteration");
    return alterStore({ caller: this.#caller, store: name }, alteration, options);
  }

  /** The store keeps its data and its name for a grace period, in which `tideline store recover` brings it back. */
  async dropStore(name: string, options: CallOptions = {}): Promise<void> {
    checkOptions(options, names.CALL);
    return dropStore({ caller: this.#caller, store: name }, options);
  }

  /** Deletes a dropped store for good, which frees its name. CONDITION_FAILED if it is not dropped. */
  async purgeStore(name: string, options: CallOptions = {}): Promise<void> {
    checkOptions(options, names.CALL);
    return purgeStore({ caller: this.#caller, store: name }, options);
  }

  /** The messenger on the stores `PREFIX_conversations`, `PREFIX_inboxes` and `PREFIX_memberships`. Makes no call. */
  messenger<M extends object = Fields>(prefix: string): Messenger<M> {
    return new Messenger(this.#caller, prefix);
  }

  /** Authors and followers, on the stores of `messenger(prefix)`. Makes no call. */
  feed<M extends object = Fields>(prefix: string): Feed<M> {
    return new Feed(this.#caller, prefix);
  }

  /** The change stream of a store. Makes no call. */
  changes<M extends object = Fields>(store: string): ChangeStream<M> {
    return new ChangeStream({ caller: this.#caller, store });
  }

  /** Ends the tails, and fails running calls with CLIENT_CLOSED. */
  close(): void {
    this.#caller.close();
  }
}
