/**
 * Lists timelines by their last message. It knows which ids count in a timeline, but nothing of
 * issuers or policies.
 *
 * <p>Start reading at {@link io.tideline.server.service.conversation.ConversationCalls}.
 */
@NullMarked
package io.tideline.server.service.conversation;

import org.jspecify.annotations.NullMarked;
