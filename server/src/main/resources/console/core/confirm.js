import { html, render } from "lit";
import { ApiError, NO_ANSWER } from "./api.js";
import { prose } from "./text.js";
import { failure, submitted } from "./widgets.js";

/** After these, the node may have made the change all the same. */
const UNKNOWN_OUTCOMES = [NO_ANSWER, "deadline_exceeded", "canceled", "unknown", "internal"];

/**
 * Asks before a change, and makes it. The dialog stays open with the error if the change fails.
 *
 * @template T
 * @param {object} spec
 * @param {string} spec.title
 * @param {unknown} spec.body what will happen, and fields with names
 * @param {string} spec.action the text of the button
 * @param {(values: Record<string, string>) => Promise<T>} spec.run
 * @returns {Promise<T | undefined>} undefined if the user declines
 */
export function confirm({ title, body, action, run }) {
  const dialog = document.body.appendChild(document.createElement("dialog"));
  dialog.setAttribute("aria-label", title);
  /** @type {Promise<T | undefined>} */
  let outcome = Promise.resolve(undefined);

  /** @param {Record<string, string>} values */
  async function attempt(values) {
    show(true);
    try {
      const result = await run(values);
      dialog.close();
      return result;
    } catch (error) {
      show(false, error instanceof ApiError && UNKNOWN_OUTCOMES.includes(error.code) ? doubt(error) : failure(error));
      // The user has closed it meanwhile, and must still hear of the failure.
      if (!dialog.open) document.body.appendChild(dialog).showModal();
      return undefined;
    }
  }

  /**
   * @param {boolean} isBusy
   * @param {unknown} [problem]
   */
  function show(isBusy, problem) {
    const submit = submitted((values) => {
      if (!isBusy) outcome = attempt(values);
    });
    const close = () => {
      dialog.close();
    };
    const form = html`<form class="stack" @submit=${submit}>
      <h2>${title}</h2>
      ${body} ${problem}
      <div class="buttons">
        <button type="button" @click=${close}>${isBusy ? "Close" : "Cancel"}</button>
        <button class="primary" aria-disabled=${isBusy}>${isBusy ? "Working…" : action}</button>
      </div>
    </form>`;
    render(form, dialog);
  }

  show(false);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener("close", () => {
      dialog.remove();
      resolve(outcome);
    });
  });
}

/** @param {ApiError} error */
function doubt(error) {
  return html`<div class="notice warn" role="alert">
    <p><strong>The outcome is unknown:</strong> ${prose(error.message)}</p>
    <p>The change may have been made, or may still happen. Check that before you repeat it.</p>
  </div>`;
}
