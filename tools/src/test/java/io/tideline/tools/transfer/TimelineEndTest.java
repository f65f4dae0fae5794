package io.tideline.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.ChangeType;
import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.Message;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Test;

class TimelineEndTest {
  private static final Instant BEGAN = Instant.ofEpochSecond(1_000_000);

  private final List<Entry> entries = new ArrayList<>();
  private final TimelineEnd.Lines lines = new TimelineEnd.Lines();

  @Test
  void aKnownLineIsNotTakenForAnEqualOneThatIsDue() {
    known("ok");
    due("yes", "ok");
    written("ok");

    assertThat(count()).hasValue(0);
  }

  @Test
  void theWrittenOnesAreCountedWhateverOthersWrite() {
    known("a", "b");
    due("c", "d", "c");
    written("a", "somebody", "b", "c", "else");

    assertThat(count()).hasValue(1);
  }

  @Test
  void equalLinesAreCountedUnlessThereAreTooMany() {
    known("ok", "ok");
    due("ok", "ok");
    written("ok", "ok", "ok");
    assertThat(count()).hasValue(1);

    known("ok", "ok", "ok", "ok", "ok", "ok");
    written("ok", "ok", "ok", "ok", "ok", "ok");
    assertThat(count()).isEmpty();
  }

  @Test
  void nobodyCanTellIfTheNewestEntryWasRecalledOrDeleted() {
    known("a");
    due("b", "c");
    written("a", "b");
    Entry newest = entries.removeLast();
    assertThat(count(2)).as("deleted").isEmpty();
    entries.add(entry(newest.sequenceId(), Message.empty(), 1));
    assertThat(count()).as("recalled").isEmpty();
  }

  @Test
  void nobodyCanTellIfAllHasExpired() {
    due("a", "b");

    assertThat(count(2)).isEmpty();
    assertThat(count(0)).as("never written to").hasValue(0);
  }

  @Test
  void neverCountsALineThatIsNotThere() {
    long seed = Long.getLong("seed", 1);
    Random random = new Random(seed);
    int told = 0;
    for (int round = 0; round < 20_000; round++) {
      entries.clear();
      lines.known().clear();
      lines.due().clear();
      int texts = 1 + random.nextInt(5);
      int sure = random.nextInt(12);
      int count = random.nextInt(5);
      for (int i = 0; i < sure + 5; i++) {
        String text = "t" + random.nextInt(texts);
        if (i < sure) {
          known(text);
        } else {
          due(text);
        }
        if (i < sure + count) {
          written(text);
        }
        if (random.nextInt(3) == 0) {
          written("another's");
        }
      }
      OptionalInt found = count();
      assertThat(found.orElse(count)).as("-Dseed=" + seed + " round " + round).isEqualTo(count);
      told += found.isPresent() ? 1 : 0;
    }
    assertThat(told).as("-Dseed=" + seed).isGreaterThan(15_000);
  }

  private OptionalInt count() {
    return count(entries.size());
  }

  private OptionalInt count(long lastId) {
    TimelineHead head =
        new TimelineHead(
            TimelineKey.of("conversations", "c"),
            lastId,
            entries.isEmpty() ? lastId + 1 : 1,
            OptionalLong.empty(),
            lastId,
            0,
            BEGAN,
            true);
    return new TimelineEnd(lines, BEGAN, head, entries.reversed()).count();
  }

  private void known(String... texts) {
    for (String text : texts) {
      lines.addKnown(Message.of("text", text));
    }
  }

  private void due(String... texts) {
    for (String text : texts) {
      lines.due().add(Message.of("text", text));
    }
  }

  private void written(String... texts) {
    for (String text : texts) {
      entries.add(entry(entries.size() + 1L, Message.of("text", text), 0));
    }
  }

  private static Entry entry(long id, Message message, int revision) {
    return new Entry(
        id, BEGAN, EntryKind.MESSAGE, message, revision, revision > 0, 0, ChangeType.NONE);
  }
}
