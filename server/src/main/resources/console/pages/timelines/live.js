import { html } from "lit";
import { ApiError, call } from "../../core/api.js";
import { counted, time } from "../../core/format.js";
import { stream } from "../../core/stream.js";
import { prose } from "../../core/text.js";
import { badge, failure, notice } from "../../core/widgets.js";
import { entryTable } from "./rows.js";
import { ROWS, idOf, readNewest } from "./slice.js";

/** @import { ReactiveController, ReactiveControllerHost } from "lit" */
/** @import { Place } from "./view.js" */
/** @import { EntryJson } from "#proto/types_pb.js" */

/** @typedef {{is: "opening" | "live"} | {is: "broken", why: string, sinceMillis: number} | {is: "refused", error: unknown}} State */

const HEARTBEAT_MS = 5_000;
const HEARTBEATS_PER_CHECK = 3;
const SILENCE_MAX_MS = 12_000;
const RENDER_EVERY_MS = 250;
const REOPEN_EVERY_MS = 1_000;
const RETRY_EVERY_MS = 3_000;
const KEPT_CHARS_MAX = 8 << 20;

/** Trying again does not help with these. */
const FINAL_CODES = ["permission_denied", "unauthenticated", "not_found", "invalid_argument"];

/**
 * Keeps the newest entries of a timeline current, while its host is in the page and the tab is visible.
 *
 * Each opening reads the newest entries and tails from there. So no backlog is ever read, and opening again answers a
 * break, a flood, an edit and a restore alike.
 *
 * @implements {ReactiveController}
 */
export class LiveTail {
  #host;
  #place;
  #key = "";
  #running = new AbortController();
  #renderTimer = 0;
  /** @type {State} */
  #state = { is: "opening" };
  /** @type {{entry: EntryJson, chars: number}[]} newest first */
  #rows = [];

  /**
   * @param {ReactiveControllerHost} host
   * @param {() => Place | undefined} place undefined for no tail
   */
  constructor(host, place) {
    this.#host = host;
    this.#place = place;
    host.addController(this);
  }

  hostConnected() {
    document.addEventListener("visibilitychange", this.#restart);
    this.#host.requestUpdate();
  }

  hostUpdate() {
    const place = this.#place();
    const key = place ? JSON.stringify([place.key(), place.isRevealed]) : "";
    if (key === this.#key) return;
    this.#key = key;
    this.#restart();
  }

  hostDisconnected() {
    document.removeEventListener("visibilitychange", this.#restart);
    this.#running.abort();
    this.#key = "";
  }

  render() {
    const place = this.#place();
    const state = this.#state;
    if (!place) return undefined;
    if (state.is === "refused") return failure(state.error, this.#restart);
    if (state.is === "opening") return html`<p class="loading" role="status" aria-busy="true">Loading…</p>`;
    const status =
      state.is === "broken"
        ? notice(
            "warn",
            html`<p><strong>Not live</strong> since ${time(state.sinceMillis)}. ${prose(state.why)} Trying again.</p>`,
          )
        : html`<p class="muted">
            ${badge("good", "Live")} New entries appear at the top. The page keeps the newest
            ${counted(ROWS, "entry", "entries")} at most.
          </p>`;
    const entries = this.#rows.map(({ entry }) => entry);
    return html`<div role="status">${status}</div>
      ${entryTable(place, entries)}`;
  }

  #restart = () => {
    this.#running.abort();
    this.#running = new AbortController();
    this.#rows = [];
    this.#show({ is: "opening" });
    const place = this.#place();
    if (place && !document.hidden) void this.#run(place, this.#running.signal);
  };

  /**
   * @param {Place} place
   * @param {AbortSignal} signal
   */
  async #run(place, signal) {
    for (;;) {
      let nextMillis = performance.now() + REOPEN_EVERY_MS;
      try {
        signal.throwIfAborted();
        await this.#follow(place, signal);
      } catch (error) {
        if (signal.aborted) return;
        if (!(error instanceof ApiError) || FINAL_CODES.includes(error.code)) {
          this.#rows = [];
          this.#show({ is: "refused", error });
          return;
        }
        this.#break(error.message);
        nextMillis = performance.now() + RETRY_EVERY_MS;
      }
      await new Promise((resolve) => setTimeout(resolve, nextMillis - performance.now()));
    }
  }

  /**
   * Returns when the newest entries have to be read again.
   *
   * @param {Place} place
   * @param {AbortSignal} signal
   */
  async #follow(place, signal) {
    const { store, timeline, projection } = place;
    const newest = await readNewest(place, signal);
    signal.throwIfAborted();
    const { timelineExists, lastSequenceId = "0", epoch } = newest.coverage;
    this.#rows = [];
    this.#add(newest.entries);
    const positions = [{ timeline, afterSequenceId: timelineExists ? lastSequenceId : undefined }];
    const request = { store, positions, projection, heartbeatIntervalMs: HEARTBEAT_MS };
    let heartbeats = 0;
    for await (const event of stream("TimelineService", "Tail", request, { signal, silenceMaxMs: SILENCE_MAX_MS })) {
      signal.throwIfAborted();
      const { entries = [], coverage = event.heartbeat?.coverages?.[0] ?? {} } = event.entries ?? {};
      if (coverage.status === "COVERAGE_STATUS_ERROR") {
        this.#break("The timeline cannot be read at the moment; the page Health says why.");
        continue;
      }
      this.#show({ is: "live" });
      if (coverage.epoch !== epoch || coverage.rewound || (coverage.hasMore && entries.length)) return;
      this.#add(entries.slice(-ROWS).reverse());
      const first = BigInt(coverage.firstRetainedSequenceId ?? 0);
      if (coverage.timelineExists) this.#rows = this.#rows.filter(({ entry }) => idOf(entry) >= first);
      if (entries.some((entry) => entry.kind === "ENTRY_KIND_CHANGE")) return;
      // A node notices that a quiet partition is away only when it reads there. This call then fails.
      if (event.heartbeat && ++heartbeats % HEARTBEATS_PER_CHECK === 0) {
        await call("TimelineService", "Heads", { store, timelines: [timeline] }, { signal });
      }
    }
  }

  /** @param {EntryJson[]} entries newest first */
  #add(entries) {
    const rows = [...entries.map((entry) => ({ entry, chars: JSON.stringify(entry).length })), ...this.#rows];
    let chars = 0;
    this.#rows = rows.filter((row, i) => (chars += row.chars) <= KEPT_CHARS_MAX || i === 0).slice(0, ROWS);
    this.#show(this.#state);
  }

  /** @param {string} why */
  #break(why) {
    this.#show({ is: "broken", why, sinceMillis: this.#state.is === "broken" ? this.#state.sinceMillis : Date.now() });
  }

  /** @param {State} state */
  #show(state) {
    if (state.is !== this.#state.is) this.#host.requestUpdate();
    this.#state = state;
    if (this.#renderTimer) return;
    this.#renderTimer = window.setTimeout(() => {
      this.#renderTimer = 0;
      if (this.#place() && !this.#running.signal.aborted) this.#host.requestUpdate();
    }, RENDER_EVERY_MS);
  }
}
