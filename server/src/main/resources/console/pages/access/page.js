import { html } from "lit";
import { call } from "../../core/api.js";
import { Page } from "../../core/element.js";
import { Query } from "../../core/query.js";
import { may } from "../../core/rights.js";
import { userText } from "../../core/text.js";
import { card, facts, heading } from "../../core/widgets.js";
import { accountsView } from "./accounts.js";
import { ownRights } from "./grants.js";
import { issuersView } from "./issuers.js";
import { howToSecure, modeBadge, modesView, offencesView } from "./modes.js";

/** Seldom, because each call that needs the right secure gets a line in the audit log. */
const POLL_MS = 60_000;

export class AccessPage extends Page {
  #key = () => (may(this.caller, "RIGHT_SECURE") ? "" : null);

  #check = new Query(this, {
    key: this.#key,
    load: (signal) => call("AccessService", "CheckAccess", {}, { signal }),
    everyMs: POLL_MS,
  });

  #accounts = new Query(this, {
    key: this.#key,
    load: (signal) => call("AccessService", "ListAccounts", {}, { signal }),
    everyMs: POLL_MS,
  });

  #issuers = new Query(this, {
    key: this.#key,
    load: (signal) => call("AccessService", "ListIssuers", {}, { signal }),
    everyMs: POLL_MS,
  });

  /** @override */
  render() {
    return html`${heading("Access", "Who may call this cluster, and what they may do.")}
    ${this.caller.mode === "ACCESS_MODE_OPEN" ? card("Secure this cluster", howToSecure()) : this.#own()}
    ${may(this.caller, "RIGHT_SECURE") ? this.#everybody() : card("Accounts, issuers and modes", whyNoMore())}`;
  }

  #own() {
    const { name, nodeId, mode, grants = [] } = this.caller;
    return card(
      "You",
      html`${facts([
        ["Account", userText(name)],
        ["Node", userText(nodeId)],
        ["Its mode", modeBadge(mode)],
      ])}
      ${ownRights(grants)}`,
    );
  }

  #everybody() {
    const nodes = this.#check.value?.nodes ?? [];
    const observes = nodes.some((node) => node.mode === "ACCESS_MODE_OBSERVE");
    return html`${card("Modes", this.#check.render(modesView))}
    ${observes ? card("What would be refused", offencesView(nodes)) : undefined}
    ${card(
      "Accounts",
      this.#accounts.render(({ accounts = [] }) =>
        accountsView(accounts, this.param("account"), this.#accounts.reload),
      ),
    )}
    ${card(
      "Issuers of tokens for end users",
      this.#issuers.render(({ issuers = [] }) => issuersView(issuers)),
    )}`;
  }
}

function whyNoMore() {
  return html`<p>
      Only an account with the permission <code>secure</code> sees these. That permission can grant all others, so few
      have it.
    </p>
    <p class="muted">
      If you need another permission, an administrator can give it with <code>tideline account grant</code>.
    </p>`;
}
