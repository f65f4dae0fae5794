/**
 * DeliveryService: waits for the courier of a conversation's leader, and asks what is left. Start
 * at {@code BacklogCalls}.
 */
@NullMarked
package io.tideline.server.service.messenger.backlog;

import org.jspecify.annotations.NullMarked;
