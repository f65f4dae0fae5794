package io.tideline.it.copy;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.AppendItem;
import io.tideline.client.Cursor;
import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.EntryUpdate;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.Page;
import io.tideline.client.ScanSpec;
import io.tideline.client.SequenceMode;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineKey;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/**
 * Writes of every kind to a store whose identifier is a group (int64) and a name (string), and the
 * comparison with a copy. It uses only calls that version 0.1 has, and lists no timelines.
 */
final class Traffic {

  private final TidelineClient source;
  private final String store;
  private final SequenceMode mode;
  private final SplittableRandom random;
  private final List<Identifier> timelines = new ArrayList<>();

  Traffic(TidelineClient source, String store, SequenceMode mode, SplittableRandom random) {
    this.source = source;
    this.store = store;
    this.mode = mode;
    this.random = random;
  }

  /** Begins some more timelines, and writes to all. */
  void write(int steps) {
    for (long group = -1; group <= 1; group++) {
      timelines.add(Identifier.of(group, "房间\u0001" + timelines.size()));
      timelines.add(Identifier.of(group, "room-" + timelines.size()));
    }
    for (int step = 0; step < steps; step++) {
      step(new TimelineKey(store, timelines.get(random.nextInt(timelines.size()))));
    }
    Identifier onlyMeta = Identifier.of(7L, "profile-" + timelines.size());
    var _ = source.meta().put(new TimelineKey(store, onlyMeta), message());
    timelines.add(onlyMeta);
  }

  /** Begins a timeline of several pages, and more timelines than a page of heads has. */
  void writeMany() {
    Identifier large = Identifier.of(0L, "large");
    List<Identifier> small =
        IntStream.range(0, 110).mapToObj(n -> Identifier.of(2L, "small-" + n)).toList();
    List<Identifier> targets = new ArrayList<>(small);
    IntStream.range(0, 2_100).forEach(_ -> targets.add(large));
    targets.stream()
        .map(id -> AppendItem.of(new TimelineKey(store, id), message()))
        .gather(Gatherers.windowFixed(1_000))
        .flatMap(batch -> source.appendAll(batch).stream())
        .forEach(outcome -> assertThat(outcome.orThrow().sequenceId()).isPositive());
    timelines.add(large);
    timelines.addAll(small);
  }

  private void step(TimelineKey timeline) {
    int kind = random.nextInt(40);
    List<Entry> editable =
        kind < 20
            ? List.of()
            : source.scanPage(ScanSpec.of(timeline)).entries().stream()
                .filter(entry -> entry.kind() != EntryKind.CHANGE && !entry.recalled())
                .toList();
    if (editable.isEmpty()) {
      add(timeline);
      return;
    }
    long id = editable.get(random.nextInt(editable.size())).sequenceId();
    boolean announce = mode != SequenceMode.MANUAL && random.nextBoolean();
    EntryUpdate.Builder edit = EntryUpdate.builder().set("edit", random.nextLong());
    Object _ =
        switch (kind) {
          case 20, 21, 22, 23 ->
              source.update(timeline, id, (announce ? edit.announced() : edit).build());
          case 24, 25 -> source.recall(timeline, id, announce);
          case 26, 27, 28 -> source.delete(timeline, id, announce);
          case 29 -> source.trim(timeline, editable.getFirst().sequenceId());
          case 30 -> source.deleteTimeline(timeline);
          case 31, 32, 33 -> source.meta().put(timeline, message());
          case 34 -> source.meta().delete(timeline);
          default -> source.cursors().commit(timeline, "reader-" + random.nextInt(3), id);
        };
  }

  private void add(TimelineKey timeline) {
    if (mode == SequenceMode.MANUAL) {
      long lowest = source.head(timeline).trimmedThroughSequenceId().orElse(0) + 1;
      var _ = source.putOrReplace(timeline, lowest + random.nextInt(30), message());
    } else {
      var _ = source.append(timeline, message());
    }
  }

  private Message message() {
    return Message.builder()
        .put("text", "héllo " + random.nextInt())
        .put("number", random.nextLong())
        .put("raw", new byte[] {0, (byte) random.nextInt()})
        .build();
  }

  /**
   * @param isCountExact false where the source leaves a put below the last id out of its count
   */
  void assertSameIn(TidelineClient target, String copy, boolean isCountExact) {
    for (Identifier timeline : timelines) {
      TimelineKey original = new TimelineKey(store, timeline);
      TimelineKey copied = new TimelineKey(copy, timeline);
      assertThat(answers(target, copied)).as("%s", copied).isEqualTo(answers(source, original));
      long count = source.head(original).appendedCount();
      assertThat(target.head(copied).appendedCount())
          .as("count of %s", copied)
          .isBetween(count, isCountExact ? count : Long.MAX_VALUE);
    }
  }

  /** The next id of each timeline follows the source's last. */
  void assertNumberingGoesOnIn(TidelineClient target, String copy) {
    for (Identifier timeline : timelines.subList(0, 6)) {
      long last = source.head(new TimelineKey(store, timeline)).lastSequenceId();
      TimelineKey copied = new TimelineKey(copy, timeline);
      switch (mode) {
        case DENSE -> assertThat(target.append(copied, message()).sequenceId()).isEqualTo(last + 1);
        case MONOTONIC ->
            assertThat(target.append(copied, message()).sequenceId()).isGreaterThan(last);
        case MANUAL ->
            assertThat(target.put(copied, last + 1, message()).lastSequenceId())
                .isEqualTo(last + 1);
      }
    }
  }

  /** Without the store's name, and without the fields that version 0.1 lacks. */
  private List<Object> answers(TidelineClient client, TimelineKey timeline) {
    List<Object> answers = new ArrayList<>();
    TimelineHead head = client.head(timeline);
    answers.add(
        List.of(
            head.exists(),
            head.lastSequenceId(),
            head.firstRetainedSequenceId(),
            head.trimmedThroughSequenceId(),
            head.epoch(),
            head.lastAppendTime()));
    Page first = client.scanPage(ScanSpec.builder(timeline).from(1).build());
    answers.add(List.of(first.coverage().status(), first.coverage().nextSequenceId()));
    client.scan(ScanSpec.builder(timeline).pageSize(1_000).build()).forEach(answers::add);
    answers.add(
        client.meta().get(timeline).map(m -> List.of(m.fields(), m.revision(), m.updateTime())));
    for (Cursor cursor : client.cursors().list(timeline)) {
      answers.add(List.of(cursor.reader(), cursor.sequenceId(), cursor.updateTime()));
    }
    return answers;
  }
}
