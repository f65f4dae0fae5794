import { LitElement } from "lit";

/** @import { DescribeCallerResponseJson } from "#proto/access_pb.js" */

/** Renders into the document, where the style sheets and the ids of labels apply. */
export class Component extends LitElement {
  /** @override */
  createRenderRoot() {
    return this;
  }
}

/** The address holds what a page shows, so that it can be reloaded and sent to a colleague. */
export class Page extends Component {
  /**
   * @override
   * @type {import("lit").PropertyDeclarations}
   */
  static properties = { params: { attribute: false }, caller: { attribute: false } };

  constructor() {
    super();
    this.params = new URLSearchParams();
    /** @type {DescribeCallerResponseJson} */
    this.caller = {};
  }

  /**
   * @param {string} name
   * @returns {string} empty if the address lacks it
   */
  param(name) {
    return this.params.get(name) ?? "";
  }
}
