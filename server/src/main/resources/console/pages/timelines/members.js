// The members of a conversation, and its banned users.

import { html } from "lit";
import { call } from "../../core/api.js";
import { identifierText } from "../../core/identifier.js";
import { Query } from "../../core/query.js";
import { userText } from "../../core/text.js";
import { card, table } from "../../core/widgets.js";
import { content } from "./content.js";
import { pager } from "./pager.js";
import { View } from "./view.js";

/** @import { RosterMemberJson } from "#proto/members_pb.js" */

const MEMBER_ROWS = 25;

class MembersView extends View {
  #page = new Query(this, {
    key: () => [this.place.key("page", "banned"), this.place.isRevealed],
    load: async (signal) => {
      const { store, timeline, isRevealed } = this.place;
      const request = { store, timeline, limit: MEMBER_ROWS, pageToken: this.place.param("page") };
      if (isRevealed) return call("MemberService", "QueryMembers", { ...request, banned: this.#isOfBans }, { signal });
      // The fields of members are content, so they must not leave the node.
      const { users = [], nextPageToken } = await call("MemberService", "ListMembers", request, { signal });
      return { members: users.map((user) => ({ user })), nextPageToken };
    },
  });

  get #isOfBans() {
    return this.place.isRevealed && this.place.param("banned") !== "";
  }

  /** @override */
  render() {
    const { place } = this;
    const other = place.link({ view: "members", banned: this.#isOfBans ? "" : "1" });
    return card(
      this.#isOfBans ? "Banned users" : "Members",
      html`${this.#page.render(({ members = [] }) => this.#table(members))}
      ${pager(place, this.#page.value?.nextPageToken)}`,
      place.isRevealed
        ? html`<a href=${other}>${this.#isOfBans ? "Members" : "Banned users"}</a>`
        : html`<span class="muted">Fields and bans are hidden until you press “Show content”.</span>`,
    );
  }

  /** @param {RosterMemberJson[]} members */
  #table(members) {
    const nameOf = (/** @type {RosterMemberJson} */ { user }) => identifierText({ fields: user ? [user] : [] });
    /** @type {import("../../core/widgets.js").Column<RosterMemberJson>[]} */
    const details = [
      { title: "Has read up to", kind: "number", cell: ({ cursorSequenceId = "0" }) => cursorSequenceId },
      { title: "Shared fields", kind: "wide", cell: ({ shared }) => content(shared) },
      { title: "Own fields", kind: "wide", cell: ({ fields }) => content(fields) },
    ];
    return table({
      label: "Members",
      rows: members,
      key: nameOf,
      columns: [
        { title: "User", cell: (member) => userText(nameOf(member)) },
        ...(this.place.isRevealed ? details : []),
      ],
      empty: this.#page.value?.nextPageToken ? "This page has none, but the next may have." : "There are none.",
    });
  }
}

customElements.define("tl-members", MembersView);
