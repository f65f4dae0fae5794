// The table of entries, for browsing and for the live tail.
import { html } from "lit";
import { count, counted, time } from "../../core/format.js";
import { identifierText } from "../../core/identifier.js";
import { userText } from "../../core/text.js";
import { badge, table } from "../../core/widgets.js";
import { content } from "./content.js";
import { idOf } from "./slice.js";

/** @import { Place } from "./view.js" */
/** @import { EntryJson } from "#proto/types_pb.js" */

/**
 * @param {Place} place
 * @param {readonly EntryJson[]} entries
 * @param {bigint} [marked]
 */
export function entryTable(place, entries, marked) {
  if (!entries.length) return undefined;
  return html`<div class="entries">
    ${table({
      label: "Entries",
      rows: entries,
      key: idOf,
      isCurrent: (entry) => idOf(entry) === marked,
      columns: [
        { title: "Id", kind: "number", cell: (entry) => idOf(entry).toString() },
        { title: "Appended", cell: (entry) => time(entry.appendTimeMs) },
        { title: "Entry", kind: "wide", cell: (entry) => body(place, entry) },
      ],
      empty: "",
    })}
  </div>`;
}

/**
 * @param {Place} place
 * @param {EntryJson} entry
 */
function body(place, { kind, changeType, targetSequenceId = "0", recalled, revision, message, reactions, earlier }) {
  if (kind === "ENTRY_KIND_CHANGE") {
    const what = changeType?.replace("CHANGE_TYPE_", "").toLowerCase();
    return html`${badge("plain", "Change")}
      <a href=${place.link({ at: targetSequenceId })}>Entry ${targetSequenceId}</a> was ${what}.`;
  }
  if (recalled && !message?.fields)
    return html`${badge("bad", "Recalled")} <span class="muted">Its content is gone.</span>`;
  // Reactions and counters raise the revision too, so it does not say that the text was edited.
  const updated = revision ? badge("plain", `Revision ${revision}`) : undefined;
  return html`${recalled ? badge("bad", "Recalled") : updated}
  ${place.isRevealed ? content(message) : html`<span class="muted">Content hidden</span>`} ${reactionList(reactions)}
  ${editHistory(earlier)}`;
}

/** @param {EntryJson["reactions"]} reactions */
function reactionList(reactions = []) {
  if (!reactions.length) return undefined;
  return html`<ul aria-label="Reactions">
    ${reactions.map(({ kind, count: total, latest = [] }) => {
      const names = latest.map(({ user }) => identifierText({ fields: user ? [user] : [] })).join(", ");
      return html`<li>${userText(kind)} × ${count(total)} <span class="muted">${userText(names)}</span></li>`;
    })}
  </ul>`;
}

/** @param {EntryJson["earlier"]} versions */
function editHistory(versions = []) {
  if (!versions.length) return undefined;
  return html`<details>
    <summary>${counted(versions.length, "earlier version")}</summary>
    ${versions.map(
      ({ editTimeMs, fields }) =>
        html`<p class="muted">Until ${time(editTimeMs)}:</p>
          ${content(fields)}`,
    )}
  </details>`;
}
