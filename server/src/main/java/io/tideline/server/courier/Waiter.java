package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;

/**
 * A call that waits for a conversation.
 *
 * @param isForMembers whether only membership records count
 * @param done false if the courier has forgotten the conversation, or the caller has given up
 */
record Waiter(
    long partitionId,
    ByteString conversation,
    Progress wanted,
    boolean isForMembers,
    CompletableFuture<Boolean> done) {}
