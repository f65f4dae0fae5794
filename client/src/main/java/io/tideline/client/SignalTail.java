package io.tideline.client;

import io.tideline.proto.v1.ChangedSignals;
import io.tideline.proto.v1.SignalServiceGrpc;
import io.tideline.proto.v1.TailSignalsRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Follows the signals of some conversations: first each one's present signals, then again whenever
 * they change. Get it from {@link Messenger#signals}. It resumes by itself on any node.
 *
 * <p>Threading: safe for many threads, among which the events are shared out.
 */
public final class SignalTail implements AutoCloseable {
  private record Key(String user, String name) {}

  private final ClientClock clock;
  private final String store;
  private final ResumingStream<?, ?, ConversationSignals> stream;

  /** By conversation. Guarded by the stream. */
  private final Map<String, Map<Key, Signal>> known = new HashMap<>();

  SignalTail(ClientCore core, CallSettings settings, TailSignalsRequest request) {
    this.clock = core.caller().clock();
    this.store = request.getStore();
    this.stream =
        new ResumingStream<>(
            core,
            settings,
            store,
            SignalServiceGrpc.getTailSignalsMethod(),
            () -> request,
            reply -> reply.hasChanged() ? Optional.of(read(reply.getChanged())) : Optional.empty());
  }

  SignalTail begin() {
    stream.begin(null);
    return this;
  }

  /**
   * The next event, waited for at most so long. End a loop when {@link #isClosed}.
   *
   * @return empty if there was none in time, or the tail is closed
   * @throws TidelineException if the tail cannot go on. What passes is retried, and not told
   */
  public Optional<ConversationSignals> next(Duration timeout) throws InterruptedException {
    return stream.next(timeout);
  }

  /** Whether this tail or its client was closed. */
  public boolean isClosed() {
    return stream.isClosed();
  }

  /** Ends the stream; safe to call again. */
  @Override
  public void close() {
    stream.close();
  }

  private ConversationSignals read(ChangedSignals changed) {
    String conversation = WireNames.fromWire(changed.getTimeline());
    Map<Key, Signal> signals = known.computeIfAbsent(conversation, name -> new LinkedHashMap<>());
    if (changed.getReset()) {
      signals.clear();
    }
    for (io.tideline.proto.v1.Signal told : changed.getSignalsList()) {
      Key key = new Key(WireNames.fromWire(told.getUser()), told.getName());
      if (told.getEnded()) {
        signals.remove(key);
        continue;
      }
      String before = told.getAppends() ? Objects.requireNonNull(signals.get(key)).text() : "";
      Instant end = Instant.ofEpochMilli(clock.epochMillis() + told.getTtlMs());
      signals.put(key, new Signal(key.user(), key.name(), before + told.getText(), end));
    }
    return new ConversationSignals(
        conversation,
        List.copyOf(signals.values()),
        changed.hasError() ? MultiRead.failure(changed.getError(), store) : null);
  }
}
