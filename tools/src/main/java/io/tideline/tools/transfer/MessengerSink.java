package io.tideline.tools.transfer;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendResult;
import io.tideline.client.Message;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import io.tideline.tools.formats.Fields;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Gives messages their {@link MessengerFields} as they are appended. An edit afterwards would add a
 * CHANGE entry of today, and no later import could then keep its own times.
 *
 * <p>Reactions in sets are taken out, because {@link ReactionImport} writes records for them.
 *
 * <p>A reply waits until its root has an id. One whose root this run has not written is left to
 * {@link StoredFields}. Not thread-safe.
 */
final class MessengerSink implements AppendSink {
  private final AppendSink sink;
  private final ImportOptions options;
  private final Outline outline;
  private final int messageBytesMax;
  private final Map<Outline.Root, CompletableFuture<Long>> rootIds = new HashMap<>();

  /**
   * @param messageBytesMax what the node allows a message, 0 if that is not known
   */
  MessengerSink(AppendSink sink, ImportOptions options, Outline outline, int messageBytesMax) {
    this.sink = sink;
    this.options = options;
    this.outline = outline;
    this.messageBytesMax = messageBytesMax;
  }

  @Override
  public CompletableFuture<AppendResult> append(AppendItem item) {
    String conversation = ChatMapping.name(item.timeline());
    Message message = item.message();
    Map<String, Value> fields = new LinkedHashMap<>(message.fields());
    fields.keySet().removeAll(MessengerFields.sets(message).keySet());
    try {
      MessengerFields.sourceThread(message)
          .ifPresent(id -> link(fields, new Outline.Root(conversation, id)));
    } catch (CompletionException rootFailed) {
      if (rootFailed.getCause() instanceof TimeoutException) {
        throw ChatWriter.unacknowledged(options.retryFor());
      }
      return CompletableFuture.failedFuture(rootFailed);
    }
    Optional<Outline.Root> root =
        MessengerFields.sourceId(message)
            .map(id -> new Outline.Root(conversation, id))
            .filter(self -> outline.repliesTo(self) > 0);
    root.ifPresent(
        self -> fields.putIfAbsent(MessengerFields.REPLIES, Value.of(outline.repliesTo(self))));
    CompletableFuture<AppendResult> result =
        sink.append(fields.equals(message.fields()) ? item : with(item, Message.of(fields)));
    root.ifPresent(self -> rootIds.put(self, result.thenApply(AppendResult::sequenceId)));
    return result;
  }

  private void link(Map<String, Value> reply, Outline.Root root) {
    reply.remove(Fields.THREAD);
    reply.put(MessengerFields.SOURCE_THREAD, Value.of(root.sourceId()));
    CompletableFuture<Long> written = rootIds.get(root);
    long id =
        written == null
            ? 0
            : written.orTimeout(options.retryFor().toMillis(), TimeUnit.MILLISECONDS).join();
    if (id > 0) {
      reply.put(Fields.THREAD, Value.of(id));
    }
  }

  /** A message that has no room for the fields stays as it is; {@link StoredFields} reports it. */
  private AppendItem with(AppendItem item, Message message) {
    if (messageBytesMax > 0 && message.encodedBytes() > messageBytesMax) {
      return item;
    }
    AppendItem keyed =
        AppendItem.of(item.timeline(), message).withMessageKey(item.messageKey().orElseThrow());
    return item.appendTime().map(keyed::withAppendTime).orElse(keyed);
  }

  @Override
  public CompletableFuture<Void> putMeta(TimelineKey timeline, Message fields) {
    return sink.putMeta(timeline, fields);
  }
}
