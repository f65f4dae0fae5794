package io.tideline.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.ChangeType;
import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.Message;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineKey;
import io.tideline.tools.chat.ChatMessage;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StoredConversationTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "its first entry was deleted, 0, 2, 2, true",
    "and then it was restored, 1800000000000, 2, 2, true",
    "the whole timeline was deleted, 1, 2, 2, false",
    "and then that was restored, 1800000000001, 2, 2, false",
    "it began after a restore, 1800000000000, 1800000000000001, 1, false",
  })
  void onlyARemovedBeginningKeepsAnEarlierMessageOut(
      String history, long epoch, long id, long appended, boolean isKeptOut) {
    Instant now = Instant.ofEpochMilli(9_000);
    Message message = ChatMapping.forConversation(new ChatMessage("c", "ana", 2_000, "second"));
    Entry entry = new Entry(id, now, EntryKind.MESSAGE, message, 0, false, 0, ChangeType.NONE);
    TimelineHead head =
        new TimelineHead(
            TimelineKey.of("chat", "c"), id, id, OptionalLong.empty(), appended, epoch, now, true);

    assertThat(
            new StoredConversation(
                    head, List.of(entry), EntryTimes.ofTheImport(true), () -> 1_800_000_000_000L)
                .takeGap(1_000))
        .as(history)
        .isEqualTo(isKeptOut);
  }
}
