// The fields of a message or of meta. However large they are, only a bounded part is in the page.
import { html } from "lit";
import { Component } from "../../core/element.js";
import { bytes, count, counted } from "../../core/format.js";
import { hexadecimal } from "../../core/identifier.js";
import { userText } from "../../core/text.js";
import { step } from "./pager.js";

/** @import { MessageJson, ValueJson } from "#proto/types_pb.js" */

const FIELDS_AT_FIRST = 10;
const CHARS_AT_FIRST = 300;
const LINES_AT_FIRST = 5;
const PART_CHARS = 20_000;

/** @param {MessageJson | undefined} message */
export function content(message) {
  return html`<tl-fields .message=${message ?? {}}></tl-fields>`;
}

class Fields extends Component {
  /**
   * @override
   * @type {import("lit").PropertyDeclarations}
   */
  static properties = { message: { attribute: false }, isOpen: { state: true } };

  constructor() {
    super();
    /** @type {MessageJson} */
    this.message = {};
    this.isOpen = false;
  }

  /** @override */
  render() {
    const fields = Object.entries(this.message.fields ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
    if (!fields.length) return undefined;
    const rest = fields.length - FIELDS_AT_FIRST;
    return html`<dl>
        ${(this.isOpen ? fields : fields.slice(0, FIELDS_AT_FIRST)).map(
          ([name, value]) =>
            html`<div>
              <dt>${userText(name, 255)}</dt>
              <dd><tl-value .value=${value}></tl-value></dd>
            </div>`,
        )}
      </dl>
      ${rest > 0 ? toggle(this, this.isOpen ? "Show fewer fields" : `Show ${counted(rest, "more field")}`) : undefined}`;
  }
}

class Value extends Component {
  /**
   * @override
   * @type {import("lit").PropertyDeclarations}
   */
  static properties = { value: { attribute: false }, isOpen: { state: true }, start: { state: true } };

  constructor() {
    super();
    /** @type {ValueJson} */
    this.value = {};
    this.isOpen = false;
    this.start = 0;
  }

  /** @override */
  render() {
    const { type, text } = described(this.value, this.isOpen);
    const beginning = slice(text, 0, CHARS_AT_FIRST).split("\n", LINES_AT_FIRST).join("\n");
    const isCut = beginning.length < text.length;
    const shown = html`${userText(beginning, Infinity)}${isCut ? "…" : undefined}`;
    const size = type === "" ? ` (${count(text.length)} characters)` : "";
    return html`${this.isOpen ? this.#part(text) : type ? html`<code>${shown}</code>` : shown}
    ${type || !text ? html`<span class="type">${type || "empty string"}</span>` : undefined}
    ${isCut || this.isOpen ? toggle(this, this.isOpen ? "Show less" : `Show more${size}`) : undefined}`;
  }

  /** @param {string} text */
  #part(text) {
    const start = this.start < text.length ? this.start : 0;
    const end = Math.min(start + PART_CHARS, text.length);
    const move = (/** @type {number} */ to) =>
      to >= 0 && to < text.length
        ? () => {
            this.start = to;
            this.querySelector(".part")?.scrollTo(0, 0);
          }
        : undefined;
    return html`<div class="part" role="group" aria-label="Value" tabindex="0">
        ${userText(slice(text, start, end), Infinity)}
      </div>
      <div class="buttons" ?hidden=${text.length <= PART_CHARS}>
        ${step("Previous part", move(start - PART_CHARS))} ${step("Next part", move(end))}
        <span class="muted">Characters ${count(start + 1)} to ${count(end)} of ${count(text.length)}</span>
      </div>`;
  }
}

/**
 * @param {{isOpen: boolean}} owner
 * @param {string} label
 */
function toggle(owner, label) {
  const flip = () => (owner.isOpen = !owner.isOpen);
  return html`<button type="button" class="small" aria-expanded=${owner.isOpen} @click=${flip}>${label}</button>`;
}

/**
 * @param {ValueJson} value
 * @param {boolean} isWhole if not, bytes are converted only as far as they are shown
 * @returns {{type: string, text: string}} strings have no type, because most values are strings
 */
function described(value, isWhole) {
  const { stringValue, int64Value, doubleValue, boolValue, bytesValue, stringListValue, geoPointValue } = value;
  if (stringValue !== undefined) return { type: value.isJson ? "json" : "", text: stringValue };
  if (int64Value !== undefined) return { type: "int64", text: int64Value };
  if (doubleValue !== undefined) return { type: "double", text: String(doubleValue) };
  if (boolValue !== undefined) return { type: "bool", text: String(boolValue) };
  if (stringListValue) return { type: "list", text: JSON.stringify(stringListValue.values ?? []) };
  if (geoPointValue) return { type: "geo", text: `${geoPointValue.latitude ?? 0}, ${geoPointValue.longitude ?? 0}` };
  if (bytesValue === undefined) return { type: "unknown type", text: JSON.stringify(value) };
  const size = Math.floor(((bytesValue.length - (/=*$/.exec(bytesValue.slice(-2))?.[0].length ?? 0)) * 3) / 4);
  const text = hexadecimal(isWhole ? bytesValue : bytesValue.slice(0, 4 * CHARS_AT_FIRST));
  return { type: `bytes, ${bytes(size)}`, text };
}

/**
 * Cuts no surrogate pair.
 *
 * @param {string} text
 * @param {number} start
 * @param {number} end
 */
function slice(text, start, end) {
  const border = (/** @type {number} */ at) => ((text.codePointAt(at - 1) ?? 0) > 0xffff ? at - 1 : at);
  return text.slice(border(start), border(end));
}

customElements.define("tl-fields", Fields);
customElements.define("tl-value", Value);
