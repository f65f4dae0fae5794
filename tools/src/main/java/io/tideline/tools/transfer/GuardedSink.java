package io.tideline.tools.transfer;

import com.google.common.collect.Iterables;
import com.google.common.collect.Streams;
import io.tideline.client.AppendItem;
import io.tideline.client.AppendResult;
import io.tideline.client.ErrorCode;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerRules;
import io.tideline.client.RosterSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.tools.cli.Humans;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Leaves out the messages that a messenger's bans and rules refuse. Those hold in an import whose
 * messages do not keep their own times, since they pass for messages of today.
 *
 * <p>A batch ends at its first refusal. So where one is possible, a conversation's messages are
 * sent one after another. Not thread-safe.
 */
final class GuardedSink implements AppendSink {
  /** As for a key that is taken: nothing was added, and the id is unknown. */
  private static final AppendResult NOT_ADDED =
      new AppendResult(0, 0, true, Instant.EPOCH, Instant.EPOCH);

  private final AppendSink sink;
  private final TidelineClient client;
  private final Messenger chat;
  private final Map<TimelineKey, Boolean> areGuarded = new HashMap<>();
  private final Map<TimelineKey, CompletableFuture<AppendResult>> lastSent = new HashMap<>();
  private final AtomicLong refused = new AtomicLong();

  GuardedSink(AppendSink sink, TidelineClient client, String conversations) {
    this.sink = sink;
    this.client = client;
    this.chat = client.messengerOn(conversations);
  }

  @Override
  public CompletableFuture<AppendResult> append(AppendItem item) {
    TimelineKey timeline = item.timeline();
    if (areGuarded.computeIfAbsent(timeline, this::isGuarded)) {
      CompletableFuture<AppendResult> result =
          lastSent
              .getOrDefault(timeline, CompletableFuture.completedFuture(NOT_ADDED))
              .thenCompose(_ -> client.appendAsync(item).exceptionallyCompose(this::orLeftOut));
      lastSent.put(timeline, result);
      return result;
    }
    return sink.append(item);
  }

  private boolean isGuarded(TimelineKey conversation) {
    try {
      return !chat.rules().equals(MessengerRules.none())
          || !Iterables.isEmpty(chat.roster(ChatMapping.name(conversation), RosterSpec.banned()))
          || Streams.stream(
                  client
                      .history()
                      .conversations(chat.store())
                      .expiries(conversation.identifier().values()))
              .anyMatch(one -> one.erasedBans().length > 0);
    } catch (TidelineException denied) {
      if (denied.code() != ErrorCode.PERMISSION_DENIED) {
        throw denied;
      }
      return true;
    }
  }

  private CompletableFuture<AppendResult> orLeftOut(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause instanceof TidelineException told
        && (told.code() == ErrorCode.CONDITION_FAILED
            || told.code() == ErrorCode.MESSAGE_KEY_REUSED)) {
      refused.addAndGet(told.code() == ErrorCode.CONDITION_FAILED ? 1 : 0);
      return CompletableFuture.completedFuture(NOT_ADDED);
    }
    return CompletableFuture.failedFuture(failure);
  }

  @Override
  public CompletableFuture<Void> putMeta(TimelineKey timeline, Message fields) {
    return sink.putMeta(timeline, fields);
  }

  Optional<String> warning() {
    return refused.get() == 0
        ? Optional.empty()
        : Optional.of(
            "warning: messages left out, because the messenger's bans or rules refuse their senders: %s. The summary counts them as there already. Messages that keep their own times are not refused."
                .formatted(Humans.count(refused.get())));
  }
}
