import { html } from "lit";
import { call } from "../../core/api.js";
import { Page } from "../../core/element.js";
import { Query } from "../../core/query.js";
import { may } from "../../core/rights.js";
import { link } from "../../core/router.js";
import { plain } from "../../core/text.js";
import { card, heading, notice, submitted } from "../../core/widgets.js";
import { backlogTable, loadBacklog } from "./backlog.js";
import { hasUsualStore, ID_FIELD, NONE, question, rivalMessengers } from "./question.js";
import { showReport } from "./report.js";

/** @import { StoreJson } from "#proto/store_pb.js" */

const EVERY_MS = 5_000;
const SETTINGS = ["store", "memberships", "inbox", "fields", "idField", "reader"];

export class DeliveryPage extends Page {
  #stores = new Query(this, { load: (signal) => this.#readableStores(signal) });

  #check = new Query(this, {
    key: () => (this.#isAsked && this.#stores.value?.length ? this.params.toString() : null),
    load: async (signal) => {
      const request = await question(this.params, this.#stores.value ?? [], signal);
      return { request, report: await call("TimelineService", "CheckDelivery", request, { signal }) };
    },
  });

  #backlogs = new Query(this, {
    key: () => this.#delivering.length || null,
    load: (signal) => Promise.all(this.#delivering.map((store) => loadBacklog(store, signal))),
    everyMs: EVERY_MS,
  });

  get #delivering() {
    return (this.#stores.value ?? []).filter(({ options }) => options?.delivery);
  }

  get #isAsked() {
    return this.param("user") !== "" && this.param("conversation") !== "";
  }

  /** @param {AbortSignal} signal */
  async #readableStores(signal) {
    const { stores = [] } = await call("StoreService", "ListStores", {}, { signal });
    return stores.filter(({ name }) => may(this.caller, "RIGHT_READ", name));
  }

  /** @override */
  render() {
    return html`${heading("Delivery", "Why does this user not see that message?")}
    ${this.#stores.render((stores) => (stores.length ? this.#content(stores) : this.#noStores()))}`;
  }

  #noStores() {
    const why = may(this.caller, "RIGHT_READ")
      ? html`There are no stores yet. <code>tideline im</code> and <code>tideline import</code> write chat to check.`
      : "This page needs the permission to read the stores of conversations, memberships and inboxes. Ask an administrator for it.";
    return notice("plain", html`<p>${why}</p>`);
  }

  /** @param {StoreJson[]} stores */
  #content(stores) {
    return html`${card("Who and what", this.#form(stores))}
    ${
      this.#isAsked
        ? this.#check.render(({ request, report }) => showReport(request, report))
        : html`<p class="empty">
            Name a user and a conversation. The check follows the message through the conversation, the membership, the
            inbox and the cursors. It shows no content.
          </p>`
    }
    ${this.#delivering.length ? card("Backlog", this.#backlogs.render(backlogTable)) : undefined}`;
  }

  /** @param {StoreJson[]} stores */
  #form(stores) {
    const submit = submitted((values) => {
      const address = link("delivery", values);
      if (address === location.hash) this.#check.reload();
      else location.hash = address;
    });
    const rivals = rivalMessengers(stores);
    const settings = SETTINGS.filter((name) => name !== "store" || !rivals.length);
    const isOpen = !hasUsualStore(stores) || settings.some((name) => this.param(name));
    const chooser = this.#select(
      "store",
      rivals.length ? "Messenger" : "Store of conversations",
      [...new Set([...rivals, ...stores])],
      false,
      rivals.length > 0,
    );
    return html`<form class="stack delivery" @submit=${submit}>
      <div class="fields">
        ${rivals.length ? chooser : undefined} ${this.#input("user", "User", "", true)}
        ${this.#input("conversation", "Conversation", "", true)} ${this.#input("id", "Message id", "the newest")}
        <button class="primary">Check</button>
      </div>
      <details ?open=${isOpen}>
        <summary>Stores and fields</summary>
        <div class="fields">
          ${rivals.length ? undefined : chooser} ${this.#select("memberships", "Store of memberships", stores, true)}
          ${this.#select("inbox", "Store of inboxes", stores, true)}
          ${this.#input("reader", "Name of the cursors", "the user")}
        </div>
        <p class="muted">
          “Automatic” finds stores with delivery, and those of <code>tideline im</code>, <code>demo</code> and
          <code>import</code>. An inbox entry refers to its original by these fields:
        </p>
        <div class="fields">
          ${this.#input("fields", "Fields that name its conversation", "as in the identifier")}
          ${this.#input("idField", "Field with the original's id", ID_FIELD)}
        </div>
      </details>
    </form>`;
  }

  /**
   * @param {string} name
   * @param {string} label
   * @param {string} placeholder
   */
  #input(name, label, placeholder, isRequired = false) {
    return html`<label class="field"
      >${label}
      <input
        name=${name}
        placeholder=${placeholder}
        ?required=${isRequired}
        autocomplete="off"
        autocapitalize="off"
        spellcheck="false"
        .value=${this.param(name)}
    /></label>`;
  }

  /**
   * @param {string} name
   * @param {string} label
   * @param {StoreJson[]} stores
   * @param {boolean} isOptional
   */
  #select(name, label, stores, isOptional, mustChoose = false) {
    const option = (/** @type {string} */ value, /** @type {string} */ text) =>
      html`<option value=${value} .selected=${value === this.param(name)}>${text}</option>`;
    return html`<label class="field"
      >${label}
      <select name=${name} ?required=${mustChoose}>
        ${option("", mustChoose ? "Choose…" : "Automatic")} ${isOptional ? option(NONE, "None") : undefined}
        ${stores.map((store) => option(store.name ?? "", plain(store.name)))}
      </select></label
    >`;
  }
}
