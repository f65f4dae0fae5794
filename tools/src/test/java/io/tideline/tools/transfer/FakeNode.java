package io.tideline.tools.transfer;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendResult;
import io.tideline.client.ChangeType;
import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.Message;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/**
 * A node in memory: DENSE ids, message keys remembered until told. Acknowledges at once, or holds
 * acknowledgements back until told; can stop writing at the n-th append as a killed node would.
 */
final class FakeNode implements AppendSink, TimelineSource {
  final Map<TimelineKey, List<Message>> timelines = new HashMap<>();
  final Map<TimelineKey, Message> metas = new HashMap<>();
  final List<AppendItem> received = new ArrayList<>();
  private final Map<String, AppendResult> keys = new HashMap<>();
  private final Deque<Runnable> held = new ArrayDeque<>();
  private boolean holding;
  private long appendsLeft = Long.MAX_VALUE;
  private boolean killing;
  private final Map<TimelineKey, List<Instant>> appendTimes = new HashMap<>();
  private Instant now = Instant.ofEpochMilli(1_767_603_600_000L);
  private Predicate<TimelineKey> away = timeline -> false;

  /** Ends an importer as {@code kill -9} does: it tidies nothing up. */
  static final class Killed extends Error {
    private static final long serialVersionUID = 1L;
  }

  /** The next append throws {@link Killed}. */
  void killTheImporter() {
    killing = true;
  }

  /** From now on acknowledgements wait for {@link #release}. */
  void hold() {
    holding = true;
  }

  /** Acknowledges all that waits, the newest first: the order of answers promises nothing. */
  void release() {
    holding = false;
    while (!held.isEmpty()) {
      held.removeLast().run();
    }
  }

  int held() {
    return held.size();
  }

  /** Lets time pass, in which the node forgets all keys. */
  void passDedupWindow(Duration time) {
    now = now.plus(time);
    keys.clear();
  }

  /** Appends to these timelines fail, as if their partitions were away. */
  void lose(Predicate<TimelineKey> timelines) {
    away = timelines;
  }

  /** After that many more appends it answers with failures and writes nothing. */
  void dieAfter(long appends) {
    appendsLeft = appends;
  }

  @Override
  public CompletableFuture<AppendResult> append(AppendItem item) {
    if (killing) {
      killing = false;
      throw new Killed();
    }
    CompletableFuture<AppendResult> answer = new CompletableFuture<>();
    received.add(item);
    if (appendsLeft <= 0 || away.test(item.timeline())) {
      answer.completeExceptionally(new IllegalStateException("the node is away"));
      return answer;
    }
    appendsLeft--;
    AppendResult result = write(item);
    if (holding) {
      held.addLast(() -> answer.complete(result));
    } else {
      answer.complete(result);
    }
    return answer;
  }

  private AppendResult write(AppendItem item) {
    String key = item.timeline() + " " + item.messageKey().orElseThrow();
    AppendResult before = keys.get(key);
    if (before != null) {
      return new AppendResult(
          before.sequenceId(), before.previousSequenceId(), true, Instant.EPOCH, Instant.EPOCH);
    }
    List<Message> timeline =
        timelines.computeIfAbsent(item.timeline(), absent -> new ArrayList<>());
    timeline.add(item.message());
    List<Instant> times = appendTimes.computeIfAbsent(item.timeline(), absent -> new ArrayList<>());
    Instant time = item.appendTime().orElse(now);
    times.add(times.isEmpty() || time.isAfter(times.getLast()) ? time : times.getLast());
    AppendResult result =
        new AppendResult(
            timeline.size(), timeline.size() - 1L, false, Instant.EPOCH, Instant.EPOCH);
    keys.put(key, result);
    return result;
  }

  @Override
  public CompletableFuture<Void> putMeta(TimelineKey timeline, Message fields) {
    metas.put(timeline, fields);
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public long restoreEpoch(TimelineKey conversation) {
    return 0;
  }

  @Override
  public <T> Map<TimelineKey, T> read(
      List<TimelineKey> asked, BiFunction<TimelineHead, Iterable<Entry>, T> summary) {
    Map<TimelineKey, T> found = new HashMap<>();
    for (TimelineKey timeline : asked) {
      List<Entry> entries = new ArrayList<>();
      for (Message message : timelines.getOrDefault(timeline, List.of())) {
        Instant time = appendTimes.getOrDefault(timeline, List.of()).get(entries.size());
        entries.add(
            new Entry(
                entries.size() + 1L,
                time,
                EntryKind.MESSAGE,
                message,
                0,
                false,
                0,
                ChangeType.NONE));
      }
      if (!entries.isEmpty()) {
        int size = entries.size();
        TimelineHead head =
            new TimelineHead(
                timeline,
                size,
                1,
                OptionalLong.empty(),
                size,
                0,
                entries.getLast().appendTime(),
                true);
        found.put(timeline, summary.apply(head, entries.reversed()));
      }
    }
    return found;
  }
}
