import { html } from "lit";
import { call } from "../../core/api.js";
import { Page } from "../../core/element.js";
import { Query } from "../../core/query.js";
import { may } from "../../core/rights.js";
import { go } from "../../core/router.js";
import { plain, userText } from "../../core/text.js";
import { heading, notice } from "../../core/widgets.js";
import "./list.js";
import "./search.js";
import { tabs } from "./tabs.js";
import "./timeline.js";
import { Place } from "./view.js";

/** @import { StoreJson } from "#proto/store_pb.js" */

export class TimelinesPage extends Page {
  #stores = new Query(this, {
    load: async (signal) => (await call("StoreService", "ListStores", {}, { signal })).stores ?? [],
  });

  /**
   * Never in the address: a link must not reveal anything to whoever follows it.
   *
   * @type {StoreJson | undefined}
   */
  #revealed;

  /** Without one in the address, the first that the caller may read. */
  get #store() {
    const stores = this.#stores.value ?? [];
    const name = this.param("store");
    if (name) return stores.find((store) => store.name === name);
    return stores.find((store) => may(this.caller, "RIGHT_READ", store.name)) ?? stores[0];
  }

  /** @override */
  willUpdate() {
    if (this.#revealed !== this.#store) this.#revealed = undefined;
  }

  /** @override */
  render() {
    return html`${heading("Timelines", "Find a timeline, read it, follow it live, or search a store.", this.#controls())}
    ${this.#stores.render((stores) => this.#body(stores))}`;
  }

  #controls() {
    const stores = this.#stores.value ?? [];
    const store = this.#store;
    if (!stores.length) return undefined;
    const choose = (/** @type {Event} */ event) => {
      go("timelines", { store: /** @type {HTMLSelectElement} */ (event.target).value });
    };
    const toggle = () => {
      this.#revealed = this.#revealed ? undefined : store;
      this.requestUpdate();
    };
    const hasContent = this.param("id") !== "" || this.param("view") !== "" || this.#revealed !== undefined;
    return html`<div class="fields">
      <label class="field"
        >Store
        <select @change=${choose}>
          ${store ? undefined : html`<option value="" selected>Choose…</option>`}
          ${stores.map((one) => html`<option value=${one.name} .selected=${one === store}>${plain(one.name)}</option>`)}
        </select></label
      >
      <button
        type="button"
        class=${this.#revealed ? "" : "primary"}
        ?hidden=${!store || !hasContent || !may(this.caller, "RIGHT_READ", store.name)}
        @click=${toggle}
      >
        ${this.#revealed ? "Hide content" : "Show content"}
      </button>
    </div>`;
  }

  /** @param {StoreJson[]} stores */
  #body(stores) {
    const store = this.#store;
    if (!store) return notice("plain", html`<p>${this.#whyNoStore(stores)}</p>`);
    const place = new Place(store, this.params, this.#revealed !== undefined);
    const search = html`<tl-search .place=${place}></tl-search>`;
    const isAudited = place.isRevealed && this.caller.mode !== "ACCESS_MODE_OPEN";
    return html`${isAudited ? html`<p class="muted">The audit log records which content a person reads.</p>` : undefined}
    ${
      this.param("id")
        ? html`<tl-timeline class="stack" .place=${place}></tl-timeline>`
        : tabs(place, [
            {
              view: "",
              title: "Find",
              content: html`<tl-timeline-list .place=${place}></tl-timeline-list>`,
            },
            { view: "search", title: "Search messages", content: search },
            { view: "search-meta", title: "Search meta", content: search },
          ])
    }`;
  }

  /** @param {StoreJson[]} stores */
  #whyNoStore(stores) {
    const name = this.param("store");
    if (name)
      return html`There is no store “${userText(name)}”, or you have no permission on
      it.${stores.length ? " Choose another." : ""}`;
    return html`There is no store that you have a permission on. <code>tideline store create</code> makes one, and
      <code>tideline import</code> loads a chat log.`;
  }
}
