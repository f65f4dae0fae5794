// The frame of the console: the menu, the node's state, and the page that the address names.
import { html } from "lit";
import { ApiError, NO_ANSWER } from "../core/api.js";
import { Component } from "../core/element.js";
import { time } from "../core/format.js";
import { currentRoute, link } from "../core/router.js";
import { storedProof } from "../core/session.js";
import { prose, userText } from "../core/text.js";
import { signOut } from "./account.js";
import { HOME, PAGES } from "./pages.js";
import { isAnonymous, Presence } from "./presence.js";
import "./sign-in.js";

/** @import { Page } from "../core/element.js" */
/** @import { DescribeCallerResponseJson } from "#proto/access_pb.js" */

class App extends Component {
  #presence = new Presence(this);
  #route = currentRoute();

  /** @type {Page | undefined} */
  #page;

  /** On a node that also serves those who have not signed in. */
  #wantsToSignIn = false;

  /** Only a narrow screen folds the menu away. */
  #isMenuOpen = false;

  /** @override */
  connectedCallback() {
    super.connectedCallback();
    window.addEventListener("hashchange", () => {
      const before = this.#entry;
      this.#route = currentRoute();
      this.#wantsToSignIn = false;
      this.#showMenu(false);
      if (this.#entry === before) return;
      window.scrollTo(0, 0);
      this.#focusMain();
    });
  }

  get #entry() {
    return PAGES.find(({ path }) => path === this.#route.page) ?? HOME;
  }

  #focusMain = () => {
    this.querySelector("main")?.focus({ preventScroll: true });
  };

  /** @param {boolean} isOpen */
  #showMenu(isOpen) {
    this.#isMenuOpen = isOpen;
    this.requestUpdate();
  }

  #toggleMenu = () => {
    this.#showMenu(!this.#isMenuOpen);
  };

  /** The link of the page that is shown changes no address, and must close the menu too. */
  #leaveMenu = () => {
    if (!this.#isMenuOpen) return;
    this.#showMenu(false);
    this.#focusMain();
  };

  #askForToken = () => {
    this.#wantsToSignIn = true;
    this.#leaveMenu();
    this.requestUpdate();
  };

  #changeUser = () => {
    this.#wantsToSignIn = false;
    this.#showMenu(false);
    this.#presence.restart();
    this.#focusMain();
  };

  #signOut = () => {
    signOut().catch((/** @type {unknown} */ error) => {
      // The page has forgotten the session, and will tell of a node that does not answer.
      if (!(error instanceof ApiError)) throw error;
    });
    this.#changeUser();
  };

  /** @override */
  willUpdate() {
    const { state } = this.#presence;
    document.title = `${state.is === "signed-out" ? "Sign in" : this.#entry.title} · Tideline`;
    if (state.is !== "served") {
      // Its figures, and whatever the last user has revealed, go with it.
      this.#page = undefined;
      return;
    }
    if (!(this.#page instanceof this.#entry.Element) || this.#page.caller.name !== state.caller.name)
      this.#page = new this.#entry.Element();
    this.#page.params = this.#route.params;
    if (JSON.stringify(this.#page.caller) !== JSON.stringify(state.caller)) this.#page.caller = state.caller;
  }

  /** @override */
  render() {
    const { state } = this.#presence;
    return html`<header class="side">
        <button type="button" class="skip" @click=${this.#focusMain}>Skip to content</button>
        <a class="brand" href=${link(HOME.path)}><img src="icon.svg" alt="" width="26" height="26" />Tideline</a>
        <button type="button" class="menu" aria-expanded=${this.#isMenuOpen} @click=${this.#toggleMenu}>Menu</button>
        <nav aria-label="Pages" @click=${this.#leaveMenu}>
          ${PAGES.map(
            (entry) =>
              html`<a href=${link(entry.path)} aria-current=${entry === this.#entry ? "page" : "false"}
                >${entry.title}</a
              >`,
          )}
        </nav>
        <div class="identity">
          ${state.is === "served" ? identity(state.caller) : undefined}${this.#sessionButton()}
        </div>
      </header>
      <main tabindex="-1">${this.#content()}</main>`;
  }

  #sessionButton() {
    const { state } = this.#presence;
    if (storedProof()) return html`<button type="button" class="small" @click=${this.#signOut}>Sign out</button>`;
    const isOffered = state.is === "served" && state.caller.mode !== "ACCESS_MODE_OPEN" && isAnonymous(state);
    return isOffered && !this.#wantsToSignIn
      ? html`<button type="button" class="small" @click=${this.#askForToken}>Sign in</button>`
      : undefined;
  }

  #signInForm() {
    const { state, hasSessionEnded } = this.#presence;
    return html`<tl-sign-in
      .hasEnded=${hasSessionEnded}
      .isOptional=${state.is === "served"}
      @done=${this.#changeUser}
    ></tl-sign-in>`;
  }

  #content() {
    const { state, answeredMillis } = this.#presence;
    switch (state.is) {
      case "unknown":
        return html`<p class="loading" role="status" aria-busy="true">Loading…</p>`;
      case "served":
        return this.#wantsToSignIn ? this.#signInForm() : html`${modeWarning(state.caller)}${this.#page}`;
      case "signed-out":
        return this.#signInForm();
      case "gone":
        return gone(state.error, answeredMillis);
    }
  }
}

/** @param {DescribeCallerResponseJson} caller */
function identity(caller) {
  return html`<p>${userText(caller.nodeId)} · ${caller.version}</p>
    ${caller.mode === "ACCESS_MODE_OPEN" ? undefined : html`<p>${userText(caller.name)}</p>`}`;
}

/** @param {DescribeCallerResponseJson} caller */
function modeWarning({ mode }) {
  if (mode === "ACCESS_MODE_ENFORCE") return undefined;
  return html`<p class="mode">
    <strong>${mode === "ACCESS_MODE_OPEN" ? "This node is open." : "This node only observes permissions."}</strong>
    Whoever can reach it may read and change everything.
  </p>`;
}

/**
 * @param {ApiError} error
 * @param {number} answeredMillis
 */
function gone(error, answeredMillis) {
  if (error.code === "permission_denied") {
    return html`<div class="card alone stack" role="alert">
      <h1>The console cannot be used at this address</h1>
      <p>The node says: ${prose(error.message)}</p>
    </div>`;
  }
  const isSilent = error.code === NO_ANSWER;
  return html`<div class="card alone stack" role="alert">
    <h1>${isSilent ? "This node does not answer" : "This node does not serve the console now"}</h1>
    ${isSilent ? undefined : html`<p>It says: ${prose(error.message)}</p>`}
    ${answeredMillis ? html`<p>It last answered at ${time(answeredMillis)}, so its figures are hidden.</p>` : undefined}
    <p>
      The rest of the cluster may be well: open the console of another node, or run
      <code>tideline cluster health</code>. This page keeps trying.
    </p>
  </div>`;
}

customElements.define("tl-app", App);
