package io.tideline.tools.demo;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendResult;
import io.tideline.client.ConversationChange;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.TimelineKey;
import io.tideline.tools.transfer.AppendSink;
import io.tideline.tools.transfer.ChatMapping;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Sends each message in its sender's name. Concurrent sends have no order, so each waits for the
 * one before it in its conversation.
 *
 * <p>Not thread-safe.
 */
final class OrderedSends implements AppendSink {
  private final Messenger chat;
  private final Map<TimelineKey, CompletableFuture<?>> lastSends = new HashMap<>();

  OrderedSends(Messenger chat) {
    this.chat = chat;
  }

  @Override
  public CompletableFuture<AppendResult> append(AppendItem item) {
    String conversation = ChatMapping.name(item.timeline());
    String sender = item.message().getString("sender").orElseThrow();
    String key = item.messageKey().orElseThrow();
    CompletableFuture<AppendResult> sent =
        lastSends
            .getOrDefault(item.timeline(), CompletableFuture.completedFuture(null))
            .thenCompose(_ -> chat.sendAsync(conversation, sender, item.message(), key));
    lastSends.put(item.timeline(), sent);
    return sent;
  }

  @Override
  public CompletableFuture<Void> putMeta(TimelineKey timeline, Message fields) {
    return chat.changeAsync(
            ChatMapping.name(timeline), ConversationChange.builder().meta(fields).build())
        .thenAccept(_ -> {});
  }
}
