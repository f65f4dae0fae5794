import { Component } from "../../core/element.js";
import { parseIdentifier } from "../../core/identifier.js";
import { link } from "../../core/router.js";

/** @import { Params } from "../../core/router.js" */
/** @import { StoreJson } from "#proto/store_pb.js" */

/** What the parts of the page share: a store, the address, and whether the user has asked for content. */
export class Place {
  /**
   * @param {StoreJson} store
   * @param {URLSearchParams} params
   * @param {boolean} isRevealed
   */
  constructor(store, params, isRevealed) {
    this.store = store.name ?? "";
    this.schema = store.identifierSchema ?? [];
    this.options = store.options ?? {};
    this.params = params;
    this.isRevealed = isRevealed;
  }

  /** @param {string} name */
  param(name) {
    return this.params.get(name) ?? "";
  }

  /** The one that the address names. Throws if it does not fit the store. */
  get timeline() {
    return parseIdentifier(this.param("id"), this.schema);
  }

  /** Every read of messages or meta passes it, so that hidden content does not leave the node. */
  get projection() {
    return this.isRevealed ? {} : { idsOnly: true };
  }

  get isManual() {
    return this.options.sequenceMode === "SEQUENCE_MODE_MANUAL";
  }

  get isDense() {
    return !this.isManual && this.options.sequenceMode !== "SEQUENCE_MODE_MONOTONIC";
  }

  /**
   * An address in the same store, and in the same timeline unless the parameters name another.
   *
   * @param {Params} [params]
   */
  link(params) {
    return link("timelines", { store: this.store, id: this.param("id"), ...params });
  }

  /**
   * For a Query that depends on the timeline and on these parameters.
   *
   * @param {string[]} names
   */
  key(...names) {
    return [this.store, ...["id", ...names].map((name) => this.param(name))];
  }
}

export class View extends Component {
  /**
   * @override
   * @type {import("lit").PropertyDeclarations}
   */
  static properties = { place: { attribute: false } };

  constructor() {
    super();
    this.place = new Place({}, new URLSearchParams(), false);
  }

  /**
   * Loads anew if the address is the present one.
   *
   * @param {string} address
   * @param {{reload: () => void}} query
   */
  open(address, query) {
    if (new URL(address, location.href).href === location.href) query.reload();
    else location.hash = address;
  }
}
