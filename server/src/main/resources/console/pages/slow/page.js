import { html } from "lit";
import { repeat } from "lit/directives/repeat.js";
import { call } from "../../core/api.js";
import { Page } from "../../core/element.js";
import { counted, duration, time } from "../../core/format.js";
import { Query } from "../../core/query.js";
import { go, link } from "../../core/router.js";
import { plain } from "../../core/text.js";
import { card, heading, notice, submitted } from "../../core/widgets.js";
import { row } from "./row.js";

/** @import { ListSlowCallsResponseJson, SlowLogNodeJson } from "#proto/slow_log_pb.js" */

const LIMIT = 100;

const FILTERS = [
  { name: "store", title: "Store", example: "" },
  { name: "method", title: "Method", example: "Append" },
  { name: "trace", title: "Trace id", example: "32 hexadecimal digits" },
];

export class SlowPage extends Page {
  /** It does not poll: new calls would push away the one that is being read. */
  #calls = new Query(this, {
    key: () => this.#request,
    load: async (signal) => ({
      reply: await call("AdminService", "ListSlowCalls", this.#request, {
        signal,
      }),
      loadedMillis: Date.now(),
    }),
  });

  get #request() {
    return {
      store: this.param("store").trim(),
      method: this.param("method").trim(),
      traceId: this.param("trace").trim(),
      durationMsMin: this.param("least") || "0",
      slowestFirst: this.#isSlowestFirst,
      limit: LIMIT,
    };
  }

  get #isSlowestFirst() {
    return this.param("order") === "slowest";
  }

  get #isFiltered() {
    return [...FILTERS.map(({ name }) => name), "least"].some((name) => this.param(name));
  }

  /** @override */
  render() {
    return html`${heading("Slow calls", "Which calls took long, and where their time went.")} ${this.#filters()}
    ${this.#calls.render(({ reply, loadedMillis }) => this.#view(reply, loadedMillis))}`;
  }

  #filters() {
    const apply = submitted((values) => {
      go("slow", values);
      this.#calls.reload();
    });
    return html`<form class="fields" role="search" @submit=${apply}>
      ${FILTERS.map(
        ({ name, title, example }) =>
          html`<div class="field">
            <label for="slow-${name}">${title}</label>
            <input id="slow-${name}" name=${name} placeholder=${example} .value=${this.param(name)} />
          </div>`,
      )}
      <div class="field">
        <label for="slow-least">At least (ms)</label>
        <input id="slow-least" name="least" type="number" min="0" max="1000000000" .value=${this.param("least")} />
      </div>
      <div class="field">
        <label for="slow-order">Order</label>
        <select id="slow-order" name="order" @change=${submitForm}>
          <option value="" .selected=${!this.#isSlowestFirst}>Newest first</option>
          <option value="slowest" .selected=${this.#isSlowestFirst}>Slowest first</option>
        </select>
      </div>
      <button>Filter</button>
    </form>`;
  }

  /**
   * @param {ListSlowCallsResponseJson} reply
   * @param {number} loadedMillis
   */
  #view(reply, loadedMillis) {
    const { calls = [], hasMore, nodes = [] } = reply;
    const silent = plain(reply.silentNodeIds?.join(", ") ?? "");
    const warning = html`<p><strong>No answer from ${silent}.</strong> The calls served there are missing.</p>`;
    const scaleMillis = Math.max(...calls.map(({ durationMs = 0 }) => Number(durationMs)));
    const list = html`<div>
        ${repeat(
          calls,
          (one) => JSON.stringify([one.nodeId, one.number, one.timeMs]),
          (one) => row(one, scaleMillis),
        )}
      </div>
      <p class="muted">${hasMore ? "There are more calls; filter to find them." : ""} ${thresholds(nodes)}</p>`;
    const empty = this.#isFiltered
      ? html`No slow call matches. <a href=${link("slow")}>Show all</a>.`
      : "No call has been slow since the nodes started.";
    const title = hasMore
      ? `The ${calls.length} ${this.#isSlowestFirst ? "slowest" : "newest"} calls`
      : counted(calls.length, "call");
    return html`${silent && notice("warn", warning)}
    ${card(
      html`${title} <span class="slow-loaded muted">as of ${time(loadedMillis)}</span>`,
      calls.length ? list : html`<p class="empty">${empty} ${thresholds(nodes)}</p>`,
      html`<button type="button" class="small" @click=${this.#calls.reload}>Refresh</button>`,
    )}`;
  }
}

/** @param {SlowLogNodeJson[]} nodes */
function thresholds(nodes) {
  const distinct = (/** @type {"readMs" | "writeMs"} */ field) =>
    [...new Set(nodes.map((node) => duration(node[field])))].join(" or ");
  return html`A read counts as slow from ${distinct("readMs")} (<code>slow_log.read_ms</code>), and a write from
  ${distinct("writeMs")} (<code>slow_log.write_ms</code>).`;
}

/** @param {Event} event */
function submitForm(event) {
  if (event.currentTarget instanceof HTMLSelectElement) event.currentTarget.form?.requestSubmit();
}
