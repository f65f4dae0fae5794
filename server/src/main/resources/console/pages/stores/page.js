// Shows all stores, or one with its partitions. The address has store, and page, partition or id; or node.
import { html } from "lit";
import { ApiError, call } from "../../core/api.js";
import { Page } from "../../core/element.js";
import { counted } from "../../core/format.js";
import { Query } from "../../core/query.js";
import { may } from "../../core/rights.js";
import { link } from "../../core/router.js";
import { plain, userText } from "../../core/text.js";
import { card, failure, heading, notice } from "../../core/widgets.js";
import { Actions } from "./actions.js";
import { rangeBar } from "./bar.js";
import { planned, running } from "./changes.js";
import { consumerTable } from "./consumers.js";
import { nodeTable } from "./nodes.js";
import { hotTimelines, partitionCard } from "./partition.js";
import { finder, loadRanges, pager, rangeTable } from "./ranges.js";
import { storeFacts, storeTable } from "./stores.js";

/** @import { RangeJson } from "#proto/ranges_pb.js" */

const EVERY_MS = 5_000;

/** For what seldom changes, or takes the node a look at every partition. */
const SELDOM_MS = 15_000;

export class StoresPage extends Page {
  #ranges = new Query(this, {
    key: () => (this.#monitors && (this.param("store") || this.param("partition")) ? this.params.toString() : null),
    load: (signal) => loadRanges(this.params, signal),
    everyMs: EVERY_MS,
  });

  #stores = new Query(this, {
    key: () => (this.#store ? null : ""),
    load: (signal) => call("StoreService", "ListStores", {}, { signal }),
    everyMs: EVERY_MS,
  });

  #described = new Query(this, {
    key: () => this.#store || null,
    load: (signal) => call("StoreService", "DescribeStore", { name: this.#store, withoutPartitions: true }, { signal }),
    everyMs: SELDOM_MS,
  });

  #consumers = new Query(this, {
    key: () => (this.#hasChanges ? this.#store : null),
    load: (signal) => call("ConsumerService", "ListConsumers", { store: this.#store }, { signal }),
    everyMs: EVERY_MS,
  });

  #usage = new Query(this, {
    key: () => (this.#monitors ? this.#store : null),
    load: (signal) => call("AdminService", "GetUsage", { store: this.#store }, { signal }),
    everyMs: EVERY_MS,
  });

  #nodes = new Query(this, {
    key: () => this.#monitors || null,
    load: (signal) => call("AdminService", "ListNodes", {}, { signal }),
    everyMs: SELDOM_MS,
  });

  #operators = new Query(this, {
    key: () => this.#monitors || null,
    load: (signal) => call("AdminService", "ListOperators", {}, { signal }),
    everyMs: EVERY_MS,
  });

  #plan = new Query(this, {
    key: () => (this.#monitors && !this.#store) || null,
    load: (signal) => call("AdminService", "PlanCluster", {}, { signal }),
    everyMs: SELDOM_MS,
  });

  #hot = new Query(this, {
    key: () => (may(this.caller, "RIGHT_READ", this.#store) ? this.#selected?.partitionId : null),
    load: (signal) => {
      const request = { partitionId: this.#selected?.partitionId ?? "", allNodes: true };
      return call("AdminService", "ListHotTimelines", request, { signal });
    },
    everyMs: EVERY_MS,
  });

  /** @type {{text: unknown, tone: "good" | "warn", address: string} | undefined} what the last change did, until the user moves on */
  #outcome;

  #actions = new Actions((text, tone = "good") => {
    this.#outcome = { text, tone, address: location.hash };
    for (const query of [this.#ranges, this.#described, this.#usage, this.#nodes, this.#operators, this.#plan]) {
      query.reload();
    }
    this.requestUpdate();
  });

  /** The store and the partition that last got the focus. */
  #focused = "";

  get #monitors() {
    return may(this.caller, "RIGHT_MONITOR");
  }

  /** @returns {boolean} */
  get #hasChanges() {
    const store = this.#described.value?.store;
    return store?.name === this.#store && store.options?.changes !== undefined;
  }

  get #permitted() {
    return may(this.caller, "RIGHT_OPERATE") ? this.#actions : undefined;
  }

  /** @returns {string} empty for all stores */
  get #store() {
    return this.param("store") || (this.#ranges.value?.store ?? "");
  }

  /** @returns {RangeJson | undefined} */
  get #selected() {
    const page = this.#ranges.value;
    return page?.ranges?.find((range) => range.partitionId === page.foundPartitionId);
  }

  /** @override */
  render() {
    if (this.#outcome?.address !== location.hash) this.#outcome = undefined;
    const store = this.#store;
    const head = store
      ? heading(`Store ${plain(store, 64)}`, "Where its timelines are, and how busy.", this.#links())
      : heading("Stores", "What the cluster holds, and on which nodes.");
    return html`${head}
      <div class="outcome" role="status">
        ${this.#outcome ? notice(this.#outcome.tone, html`<p>${this.#outcome.text}</p>`) : ""}
      </div>
      ${store ? this.#oneStore() : this.#allStores()}
      ${this.#monitors ? undefined : notice("plain", "Partitions, sizes and nodes need the permission monitor.")}`;
  }

  /**
   * A link that was followed is gone, and the partition that it opens may be out of sight.
   *
   * @override
   */
  updated() {
    if (this.#store && !this.#ranges.value) return;
    const shown = `${this.#store} ${this.#selected?.partitionId ?? ""}`.trim();
    if (shown === this.#focused || document.querySelector("dialog[open]")) return;
    this.#focused = shown;
    if (this.contains(document.activeElement) && !this.#selected) return;
    window.scrollTo(0, 0);
    const target = /** @type {HTMLElement | null} */ (this.querySelector(".partition") ?? this.closest("main"));
    target?.focus({ preventScroll: true });
  }

  #links() {
    return html`<div class="fields">
      <a href=${link("stores")}>All stores</a>
      <a href=${link("timelines", { store: this.#store })}>Timelines</a>
      <a href=${link("heat", { store: this.#store })}>Heat map</a>
    </div>`;
  }

  #allStores() {
    const usage = this.#usage.value;
    const stores = card(
      "All stores",
      this.#stores.render((reply) => storeTable(reply.stores ?? [], usage)),
    );
    if (!this.#monitors) return stores;
    const nodes = card("Nodes", this.#nodeTable());
    const changes = html`${this.#running()} ${this.#plan.render(planned)}`;
    return html`${this.#ranges.render(() => this.#missing())} ${this.param("node") ? [nodes, stores] : [stores, nodes]}
    ${card("Splits, merges and moves", changes)}`;
  }

  #oneStore() {
    const store = this.#store;
    const absence = [this.#described.error, this.#usage.error, this.#ranges.error].find(isNoStore);
    if (absence) return failure(absence);
    const about = [
      card(
        "Schema and options",
        this.#described.render((reply) => storeFacts(reply, this.#usage.value)),
      ),
      this.#hasChanges
        ? card(
            "Consumers",
            this.#consumers.render(({ consumers = [] }) => consumerTable(store, consumers)),
          )
        : undefined,
    ];
    if (!this.#monitors) return about;
    const page = this.#ranges.value;
    const ranges = html`${this.#usage.render((usage) => rangeBar(store, usage, page))}
    ${this.#ranges.render(rangeTable)} ${pager(store, page, this.#described.value?.partitionCount)}`;
    return html`${this.#missing()} ${this.#partition()}
    ${card("Partitions", ranges, finder(store, this.param("id"), this.#described.value?.store))} ${about}
    ${card("This store on each node", this.#nodeTable())} ${card("Splits, merges and moves", this.#running())}`;
  }

  #partition() {
    const range = this.#selected;
    if (!range) return undefined;
    const store = this.#store;
    const hot = may(this.caller, "RIGHT_READ", store)
      ? this.#hot.render(hotTimelines)
      : html`<p class="empty">
          Identifiers are personal data. To see them, you need the permission read on this store.
        </p>`;
    return partitionCard({
      range,
      hot,
      store: this.#described.value?.store,
      timeline: this.param("id"),
      nodes: this.#nodes.value?.nodes,
      actions: this.#permitted,
      close: link("stores", { store, page: (this.#ranges.value?.page ?? 0) + 1 }),
    });
  }

  #missing() {
    const page = this.#ranges.value;
    if (!page?.isMissing) return undefined;
    const id = userText(this.param("partition"));
    const text = page.foundPartitionId
      ? html`Partition ${id} was split or merged. Partition ${page.foundPartitionId} now has the start of its range.`
      : html`There is no partition ${id}${this.#store ? " in this store" : ""}. Splits and merges give new ids.`;
    return notice("warn", html`<p>${text}</p>`);
  }

  #nodeTable() {
    const store = this.#store;
    return this.#usage.render((usage) =>
      this.#nodes.render(({ nodes = [] }) =>
        // A drain concerns all stores.
        nodeTable(nodes, usage, this.param("node"), store ? undefined : this.#permitted),
      ),
    );
  }

  #running() {
    return this.#operators.render(({ operators = [] }) => {
      const own = operators.filter(({ store }) => !this.#store || !store || store === this.#store);
      const others = operators.length - own.length;
      return html`${running(own, this.#permitted)}
      ${others ? html`<p><a href=${link("stores")}>${counted(others, "change")} in other stores</a></p>` : undefined}`;
    });
  }
}

/** @param {unknown} error */
function isNoStore(error) {
  const reason = error instanceof ApiError ? error.detail.reason : undefined;
  return reason === "ERROR_REASON_STORE_NOT_FOUND" || reason === "ERROR_REASON_INVALID_NAME";
}
