/**
 * The sends, the members and the TTL of conversations. It writes only to the conversation's
 * partition; delivery does the rest. Start at {@code Sends}, then read {@code MemberCalls}.
 */
@NullMarked
package io.tideline.server.service.messenger.member;

import org.jspecify.annotations.NullMarked;
