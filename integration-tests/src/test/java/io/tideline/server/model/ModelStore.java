package io.tideline.server.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.HeadResult;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.InitialPartitions;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.model.Node.Answer;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.awaitility.Awaitility;

/** A store and what its timelines have. */
final class ModelStore {

  /** How long message keys are remembered. */
  static final long WINDOW_MILLIS = 600_000;

  /** What an entry takes beside its message, at most. */
  private static final int ENTRY_BYTES = 64;

  private final String name;
  private final IdentifierType type;
  private final Map<TimelineId, ModelTimeline> timelines = new LinkedHashMap<>();
  private StoreOptions options;
  private boolean split;

  /**
   * @param ids all timelines there will be, in order
   */
  ModelStore(String name, IdentifierType type, List<TimelineId> ids, StoreOptions options) {
    this.name = name;
    this.type = type;
    this.options = options;
    for (TimelineId id : ids) {
      String number = "t" + timelines.size();
      timelines.put(id, new ModelTimeline(number, id, options.getSequenceMode()));
    }
    alter(options);
  }

  void create(Node node, Random random) {
    CreateStoreRequest.Builder request =
        CreateStoreRequest.newBuilder()
            .setName(name)
            .addIdentifierSchema(IdentifierField.newBuilder().setName("name").setType(type))
            .setOptions(options)
            .setRequestId("create " + random.nextLong());
    if (random.nextBoolean()) {
      request.setInitialPartitions(InitialPartitions.newBuilder().addSplitPoints(last().id));
    }
    // The name of a store that was dropped is free when its data is deleted: some time after it
    // could
    // last be recovered.
    Awaitility.await()
        .pollInterval(Duration.ofMillis(50))
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> {
              var created = Answer.of(() -> node.stores().createStore(request.build()));
              return created.reason() == ErrorReason.ERROR_REASON_STORE_ALREADY_EXISTS
                  ? null
                  : created.due();
            },
            Objects::nonNull);
  }

  String name() {
    return name;
  }

  /** A partition was split, so there may be one for each timeline. */
  void noteSplit() {
    split = true;
  }

  boolean isSplit() {
    return split;
  }

  StoreOptions options() {
    return options;
  }

  void alter(StoreOptions altered) {
    options = altered;
    if (altered.getTtlMs() > 0) {
      timelines.values().forEach(timeline -> timeline.mayExpire = true);
    }
  }

  boolean isManual() {
    return options.getSequenceMode() == SequenceMode.SEQUENCE_MODE_MANUAL;
  }

  boolean isCapped() {
    return options.getRetentionMaxEntries() > 0 || options.getRetentionMaxBytes() > 0;
  }

  boolean isDense() {
    return options.getSequenceMode() == SequenceMode.SEQUENCE_MODE_DENSE;
  }

  /** In the order of their identifiers. */
  Collection<ModelTimeline> timelines() {
    return timelines.values();
  }

  ModelTimeline of(TimelineId timeline) {
    return Objects.requireNonNull(timelines.get(timeline), "no such timeline");
  }

  ModelTimeline any(Random random) {
    return List.copyOf(timelines.values()).get(random.nextInt(timelines.size()));
  }

  /** In the first partition. */
  ModelTimeline first() {
    return timelines.values().iterator().next();
  }

  /** In the last partition, which may be the first. */
  ModelTimeline last() {
    return List.copyOf(timelines.values()).getLast();
  }

  void expire(long now) {
    if (options.getTtlMs() > 0) {
      timelines.values().forEach(timeline -> timeline.expire(now - options.getTtlMs()));
    }
  }

  /** An entry whose id the store gave. */
  void addNext(ModelTimeline timeline, Entry.Builder entry, long now) {
    if (isDense()) {
      assertThat(entry.getSequenceId()).isEqualTo(timeline.last + 1);
    } else {
      assertThat(entry.getSequenceId()).isGreaterThan(timeline.last);
    }
    timeline.add(entry.setAppendTimeMs(now).build());
  }

  /** After a write: what the store does not keep is gone. */
  void keepNewest(Node node, ModelTimeline timeline) {
    long most = options.getRetentionMaxEntries();
    long mostBytes = options.getRetentionMaxBytes();
    if (isDense() && most > 0) {
      int beyond = timeline.messageIds.size() - (int) most;
      if (beyond > 0) {
        long through = timeline.messageIds.get(beyond - 1);
        timeline.wasCapped |= through > timeline.trimmedThrough;
        timeline.trim(through);
      }
      most = 0;
    }
    if (most > 0 || mostBytes > 0) {
      keepCounted(node, timeline, most, mostBytes);
    }
    timeline.changes.checkRemovals(node, this, timeline);
  }

  List<HeadResult> heads(Node node, List<ModelTimeline> of) {
    HeadsRequest request =
        HeadsRequest.newBuilder()
            .setStore(name)
            .addAllTimelines(of.stream().map(one -> one.id).toList())
            .build();
    return Node.whole(() -> node.timelines().heads(request).getResultsList(), HeadResult::getError);
  }

  /** Where messages or bytes are counted, up to an eighth more is kept. The head says how much. */
  private void keepCounted(Node node, ModelTimeline timeline, long most, long mostBytes) {
    TimelineHead head = heads(node, List.of(timeline)).getFirst().getHead();
    if (head.hasTrimmedThroughSequenceId()
        && head.getTrimmedThroughSequenceId() > timeline.trimmedThrough) {
      long through = head.getTrimmedThroughSequenceId();
      Map.Entry<Long, Entry> newestGone = timeline.messages().floorEntry(through);
      timeline.wasCapped = true;
      timeline.trim(through);
      if (newestGone != null) {
        long withIt = bytes(timeline) + bytes(newestGone.getValue());
        boolean tooMany = most > 0 && timeline.messages().size() >= most;
        boolean tooMuch =
            mostBytes > 0 && withIt + ENTRY_BYTES * (timeline.messages().size() + 1L) > mostBytes;
        assertThat(tooMany || tooMuch)
            .as("%d messages of %d bytes are kept", timeline.messages().size(), bytes(timeline))
            .isTrue();
      }
    }
    if (most > 0) {
      assertThat((long) timeline.messages().size())
          .as("messages kept")
          .isLessThanOrEqualTo(eighthMore(most));
    }
    if (mostBytes > 0 && timeline.messages().size() > 1) {
      assertThat(bytes(timeline)).as("bytes kept").isLessThanOrEqualTo(eighthMore(mostBytes));
    }
  }

  private static long eighthMore(long limit) {
    return limit + Math.max(1, limit / 8);
  }

  private static long bytes(ModelTimeline timeline) {
    return timeline.entries.values().stream().mapToLong(ModelStore::bytes).sum();
  }

  private static long bytes(Entry entry) {
    return entry.getMessage().getSerializedSize();
  }
}
