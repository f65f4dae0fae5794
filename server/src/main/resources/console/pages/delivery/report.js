// Shows the verdict and the four steps.
import { html } from "lit";
import { relative, time } from "../../core/format.js";
import { identifierParam } from "../../core/identifier.js";
import { link } from "../../core/router.js";
import { prose, userText } from "../../core/text.js";
import { badge, card, table } from "../../core/widgets.js";

/** @import { CheckDeliveryRequestJson, CheckDeliveryResponseJson } from "#proto/delivery_pb.js" */
/** @import { DeliveryCursorJson, DeliveryStatusJson, DeliveryStepJson } from "#proto/delivery_pb.js" */
/** @import { TimelineIdJson } from "#proto/identifier_pb.js" */
/** @import { Tone } from "../../core/widgets.js" */

/** @typedef {{tone: Tone, mark: string, word: string}} Look */

/** @type {Look} */
const UNKNOWN = { tone: "warn", mark: "?", word: "Unknown" };

/** @type {Partial<Record<DeliveryStatusJson, Look>>} */
const LOOKS = {
  DELIVERY_STATUS_PASSED: { tone: "good", mark: "✓", word: "Yes" },
  DELIVERY_STATUS_WARNING: { tone: "warn", mark: "!", word: "Note" },
  DELIVERY_STATUS_FAILED: { tone: "bad", mark: "✕", word: "No" },
  DELIVERY_STATUS_SKIPPED: { tone: "plain", mark: "–", word: "Not checked" },
};

/**
 * @param {CheckDeliveryRequestJson} request
 * @param {CheckDeliveryResponseJson} report
 */
export function showReport(request, report) {
  const { store, timeline, user, membershipStore, inboxStore } = request;
  const { message = {}, membership = {}, inbox = {}, reading = {}, cursors = [] } = report;
  const record = { fields: [...(user?.fields ?? []), ...(timeline?.fields ?? [])] };
  return html`<section class="delivery-verdict ${lookOf(report).tone}" role="status" aria-label="Verdict">
      <h2>${prose(report.summary)}</h2>
      <p>${prose(report.advice)}</p>
    </section>
    ${card(
      "Steps",
      html`<ol class="delivery-steps">
        ${step("Is the message in the conversation?", message, [
          appended("Written", message),
          open("Open the conversation", store, timeline, { at: message.sequenceId }),
        ])}
        ${step("Does the user's membership include it?", membership, [
          appended(`Entry ${membership.sequenceId ?? ""} was written`, membership),
          open("Open the record", membershipStore, record, { view: "meta" }),
        ])}
        ${step("Is it in the user's inbox?", inbox, [
          appended("Arrived", inbox),
          open("Open the inbox", inboxStore, user, { at: inbox.sequenceId }),
        ])}
        ${step("Have the user's cursors reached it?", reading, [], cursors.length ? cursorTable(request, cursors) : "")}
      </ol>`,
    )}`;
}

/** @param {{status?: DeliveryStatusJson}} finding */
function lookOf({ status = "DELIVERY_STATUS_UNKNOWN" }) {
  return LOOKS[status] ?? UNKNOWN;
}

/**
 * @param {string} title
 * @param {DeliveryStepJson} found
 * @param {unknown[]} notes
 * @param {unknown} [more]
 */
function step(title, found, notes, more) {
  const { tone, mark, word } = lookOf(found);
  return html`<li>
    <span class="mark ${tone}" role="img" aria-label=${word}>${mark}</span>
    <div>
      <h3>${title}</h3>
      <p>${prose(found.summary)}</p>
      ${notes.some(Boolean) ? html`<p class="notes muted">${notes}</p>` : undefined} ${more}
    </div>
  </li>`;
}

/**
 * @param {string} what
 * @param {DeliveryStepJson} found
 */
function appended(what, { appendTimeMs }) {
  return appendTimeMs && html`<span>${what} ${time(appendTimeMs)} (${relative(appendTimeMs)})</span>`;
}

/**
 * @param {string} text
 * @param {string | undefined} store
 * @param {TimelineIdJson | undefined} timeline
 * @param {Record<string, string | undefined>} place
 */
function open(text, store, timeline, place) {
  const address = link("timelines", { store, id: identifierParam(timeline), ...place });
  return store && html`<a href=${address}>${text} in ${userText(store)}</a>`;
}

/**
 * @param {CheckDeliveryRequestJson} request
 * @param {DeliveryCursorJson[]} cursors
 */
function cursorTable({ store, timeline, inboxStore, user }, cursors) {
  const inConversation = link("timelines", { store, id: identifierParam(timeline), view: "cursors" });
  const inInbox = link("timelines", { store: inboxStore, id: identifierParam(user), view: "cursors" });
  return table({
    label: "Cursors",
    rows: cursors,
    key: (cursor) => JSON.stringify([cursor.inInbox, cursor.reader]),
    empty: "",
    columns: [
      { title: "Reader", cell: ({ reader }) => userText(reader) },
      { title: "Message", cell: reached },
      {
        title: "In",
        cell: (cursor) =>
          cursor.inInbox ? html`<a href=${inInbox}>inbox</a>` : html`<a href=${inConversation}>conversation</a>`,
      },
      { title: "At id", kind: "number", cell: ({ sequenceId = "0" }) => sequenceId },
      { title: "Last moved", cell: ({ updateTimeMs }) => time(updateTimeMs) },
    ],
  });
}

/** @param {DeliveryCursorJson} cursor */
function reached(cursor) {
  if (cursor.reached === undefined) return badge("plain", "Not known");
  return cursor.reached ? badge("good", "Reached") : badge("warn", "Behind");
}
