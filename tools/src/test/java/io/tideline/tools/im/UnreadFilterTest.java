package io.tideline.tools.im;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.AppendItem;
import io.tideline.client.ConversationRange;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Membership;
import io.tideline.client.Message;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.Unread;
import io.tideline.client.UnreadFilter;
import io.tideline.client.UnreadResult;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the client counts as unread, against a real node. */
@SuppressWarnings("deprecation") // It must keep working.
class UnreadFilterTest {

  private static final UnreadFilter OF_OTHERS = UnreadFilter.messages().notFrom("sender", "ana");

  @TempDir static Path directory;
  private static ImNode node;
  private static TidelineClient client;

  @BeforeAll
  static void start() throws Exception {
    node = new ImNode(directory, Duration.ofDays(1));
    client = node.client;
    for (SequenceMode mode :
        List.of(SequenceMode.DENSE, SequenceMode.MONOTONIC, SequenceMode.MANUAL)) {
      client
          .stores()
          .create(
              StoreSpec.builder(mode.name().toLowerCase(Locale.ROOT))
                  .identifierField("name", IdentifierType.STRING)
                  .sequenceMode(mode)
                  .build());
    }
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void whatIsReadGoneOrFromOutsideTheMembershipDoesNotCount() {
    TimelineKey chat = TimelineKey.of("dense", "mixed");
    write(chat, "bob", 12);
    client.cursors().commit(chat, "ana", 2);
    client.trim(chat, 4);
    client.delete(chat, 6, true);
    Membership hers = Membership.of(new ConversationRange(0, 8), ConversationRange.after(10));

    assertThat(unread(chat, OF_OTHERS)).isEqualTo(new Unread(7, 13, 2, 0));
    assertThat(unread(chat, OF_OTHERS.within(Map.of(chat.identifier(), hers))))
        .isEqualTo(new Unread(5, 13, 2, 0));
  }

  @Test
  void idsBelowOneCount() {
    TimelineKey chat = TimelineKey.of("manual", "own ids");
    for (long id = -1; id <= 1; id++) {
      client.put(chat, id, Message.of("sender", "bob"));
    }

    assertThat(unread(chat, OF_OTHERS).count()).isEqualTo(3);
  }

  @Test
  void theEndOfALongBacklogCountsUnchecked() {
    TimelineKey busy = TimelineKey.of("dense", "busy");
    write(busy, "bob", 150);
    write(busy, "ana", 5);
    TimelineKey own = TimelineKey.of("dense", "own");
    write(own, "ana", 1_000);
    write(own, "ana", 20);

    assertThat(unread(busy, OF_OTHERS)).isEqualTo(new Unread(155, 155, 0, 55));
    assertThat(unread(own, OF_OTHERS)).isEqualTo(new Unread(20, 1_020, 0, 20));
  }

  @Test
  void aBacklogWithIdsFarApartIsCountedByItsEntriesAndSaysWhenItIsCapped() {
    TimelineKey busy = TimelineKey.of("monotonic", "busy");
    write(busy, "bob", 150);
    assertThat(unread(busy, OF_OTHERS))
        .extracting(Unread::count, Unread::atLeast, Unread::isCapped)
        .containsExactly(150L, 100L, true);
    assertThat(unfiltered(busy))
        .extracting(Unread::count, Unread::atLeast, Unread::isCapped)
        .containsExactly(150L, 150L, false);

    write(busy, "bob", 1_000);
    assertThat(unfiltered(busy))
        .extracting(Unread::atLeast, Unread::isCapped)
        .containsExactly(1_000L, true);
  }

  @Test
  void aCursorAtZeroHasConsumedThatId() {
    TimelineKey chat = TimelineKey.of("manual", "through zero");
    for (long id = -1; id <= 1; id++) {
      client.put(chat, 100 * id, Message.of("sender", "bob"));
    }
    client.cursors().commit(chat, "ana", 0);

    assertThat(unread(chat, OF_OTHERS)).isEqualTo(new Unread(1, 100, 0, 0));
  }

  @Test
  void timelinesThatNeedSeveralCallsAreCountedInTheOrderAskedAlsoWithIdsFarApart() {
    List<Identifier> chats = IntStream.range(0, 60).mapToObj(i -> Identifier.of("c" + i)).toList();
    for (int i = 1; i < chats.size(); i++) {
      write(new TimelineKey("monotonic", chats.get(i)), "bob", i);
      write(new TimelineKey("monotonic", chats.get(i)), "ana", 3);
    }

    assertThat(client.cursors().unread("monotonic", "ana", chats, OF_OTHERS))
        .map(UnreadResult::orThrow)
        .map(unread -> (int) unread.count())
        .isEqualTo(IntStream.range(0, chats.size()).boxed().toList());
  }

  private static void write(TimelineKey timeline, String sender, int count) {
    AppendItem item = AppendItem.of(timeline, Message.of("sender", sender));
    assertThat(client.appendAll(Collections.nCopies(count, item)))
        .allMatch(outcome -> outcome.error() == null);
  }

  private static Unread unfiltered(TimelineKey timeline) {
    return client
        .cursors()
        .unread(timeline.store(), "ana", List.of(timeline.identifier()))
        .getFirst()
        .orThrow();
  }

  private static Unread unread(TimelineKey timeline, UnreadFilter filter) {
    return client
        .cursors()
        .unread(timeline.store(), "ana", List.of(timeline.identifier()), filter)
        .getFirst()
        .orThrow();
  }
}
