/**
 * Holds end users to the policy of their issuer. Its handlers narrow a request, pass it to the
 * handler for accounts, and cut the reply. No other handler knows this package.
 *
 * <p>Start reading at {@link io.tideline.server.service.user.UserGate}.
 *
 * <h2>Why the called node enforces the view</h2>
 *
 * <p><b>Context.</b> An end user may see only some id ranges of a timeline. Their read may be
 * forwarded to another node, or share work with other reads.
 *
 * <p><b>Choice.</b> The called node looks up the user's ranges, narrows the request, runs it as it
 * would for an account, and trims the reply ({@code UserGate}). A method serves end users only if
 * it has such a handler. Lower layers know nothing of tokens or policies.
 *
 * <ul>
 *   <li>A page lies within one range. Ids outside it are never read, because limits, filters and
 *       times could reveal them.
 *   <li>Earlier ranges count, so a user who returns to a group keeps their history.
 *   <li>With delivery, the ranges come from the roster, before and after the read.
 *   <li>Without it, only current memberships are cached, so joining takes effect at once.
 *   <li>An action is checked field by field ({@code UserFields}), and then runs as an account's
 *       request in the user's name. So a field that a request gains is closed to users.
 *   <li>A search runs in the user's name, within their ranges. It has no scores, which use the
 *       statistics of a whole partition.
 *   <li>Invalid signatures throttle the connection, not the whole address, which phones share.
 *   <li>Tokens use ES256 only, so that the catalog holds no shared secret.
 * </ul>
 *
 * <p><b>Alternatives.</b>
 *
 * <ul>
 *   <li><em>Passing the ranges down with the call:</em> any path that forgot them would show
 *       everything. Here, a forgotten method refuses.
 *   <li><em>Permissions in the token:</em> it would grow with the conversations, and leaving a
 *       group would take effect only at its expiry.
 *   <li><em>A webhook that checks each message:</em> every send would wait for another service. Who
 *       moderates sends through their own server.
 * </ul>
 *
 * <p><b>Consequences.</b> Replies about fully visible timelines go out unparsed; others are parsed
 * again. A timeline that the user has left costs a membership read at every call.
 *
 * <h2>What a member's plain reads return</h2>
 *
 * <ul>
 *   <li><b>Get:</b> NOT_RETAINED for a hidden id, ENTRY_NOT_FOUND for one after they left
 *   <li><b>Scan, Sync, Tail:</b> A page stays within one range. Passing hidden ids reports TRIMMED,
 *       unless a scan has no {@code from}; a backward scan may have more after that. CHANGE entries
 *       about hidden entries are omitted.
 *   <li><b>Latest, Heads:</b> The newest visible entry. {@code appended_count} is its id in DENSE
 *       stores, otherwise 0.
 *   <li><b>CountUnread:</b> Counts visible entries only.
 *   <li><b>ListConversations:</b> Visible messages only, and no newer meta once they have left.
 *       Listing by memberships also needs the rule {@code own} on the membership store.
 *   <li><b>GetMeta, BatchGetMeta, ListMeta, ListTimelines:</b> Refused once they have left. A
 *       listing needs the membership's fields as its prefix.
 * </ul>
 */
@NullMarked
package io.tideline.server.service.user;

import org.jspecify.annotations.NullMarked;
