import { html } from "lit";
import { ApiError } from "../core/api.js";
import { Component } from "../core/element.js";
import { prose } from "../core/text.js";
import { notice, submitted } from "../core/widgets.js";
import { signIn } from "./account.js";

const TOKEN = /^tl_[0-9a-f]{84}$/;

/** The form that takes a token. Sends "done" when the user has signed in, or has given up. */
class SignInForm extends Component {
  /**
   * @override
   * @type {import("lit").PropertyDeclarations}
   */
  static properties = { hasEnded: { attribute: false }, isOptional: { attribute: false } };

  #problem = "";
  #isBusy = false;

  constructor() {
    super();
    this.hasEnded = false;
    this.isOptional = false;
  }

  /** @override */
  firstUpdated() {
    this.querySelector("input")?.focus();
  }

  /** @param {string} token */
  async #submit(token) {
    if (this.#isBusy) return;
    this.#problem = TOKEN.test(token) ? "" : "that is not a whole token. A token is tl_ and 84 letters and digits";
    this.#isBusy = !this.#problem;
    this.requestUpdate();
    if (this.#problem) return;
    try {
      await signIn(token);
      this.#done();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.#problem = error.message;
    } finally {
      this.#isBusy = false;
      this.requestUpdate();
    }
  }

  #done = () => this.dispatchEvent(new Event("done"));

  /** @override */
  render() {
    if (location.protocol !== "https:") return needsTls();
    return html`<form
      class="card alone sign-in"
      @submit=${submitted(({ token = "" }) => void this.#submit(token.trim()))}
    >
      <h1>Sign in</h1>
      ${this.hasEnded ? notice("warn", "Your session has ended. Sign in again to go on where you were.") : undefined}
      <p class="muted">You get the permissions of your account, on this node and for 12 hours at most.</p>
      <label class="field">
        Token
        <input
          name="token"
          type="password"
          required
          autocomplete="off"
          placeholder="tl_…"
          aria-invalid=${this.#problem ? "true" : "false"}
          aria-describedby="sign-in-problem"
        />
      </label>
      <div id="sign-in-problem" role="alert" class=${this.#problem ? "notice bad" : "unseen"}>
        ${this.#problem ? html`<p><strong>Not signed in:</strong> ${prose(this.#problem)}</p>` : undefined}
      </div>
      <div class="buttons">
        <button class="primary" aria-disabled=${this.#isBusy ? "true" : "false"}>Sign in</button>
        ${this.isOptional ? html`<button type="button" @click=${this.#done}>Cancel</button>` : undefined}
      </div>
      <h2>No token yet?</h2>
      <p class="muted">An administrator makes an account and its token with these commands:</p>
      <div class="commands">
        <code>tideline account create NAME viewer</code><code>tideline token create NAME</code>
      </div>
      <p class="muted">A viewer sees the cluster but no messages. An <code>admin</code> may do everything.</p>
    </form>`;
  }
}

/** A node that is being secured also answers in plain text, where a token could be read on its way. */
function needsTls() {
  return html`<div class="card alone sign-in">
    <h1>Sign in</h1>
    <p>This connection is not encrypted, so the console does not ask for your token here.</p>
    <p><a href=${location.href.replace(/^http:/, "https:")}>Open this page with HTTPS</a></p>
  </div>`;
}

customElements.define("tl-sign-in", SignInForm);
