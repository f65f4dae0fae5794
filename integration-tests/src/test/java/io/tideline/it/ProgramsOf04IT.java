package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.it.harness.ReleasedCli;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The jars and commands of version 0.4.0, against today's nodes. */
@Tag("long")
final class ProgramsOf04IT {

  private static UnreadChats chats;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    // A first build can outlast the end user's token.
    var _ = PreviousRelease.V0_4.distribution();
    chats = new UnreadChats(directory);
  }

  @AfterAll
  static void stop() {
    if (chats != null) {
      chats.close();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "dense, false",
    "dense, true",
    "monotonic, false",
    "monotonic, true",
    "manual, false"
  })
  void itsClientCountsTheMessagesOfOthers(String store, boolean isEndUser) throws Exception {
    String command = "cursor unread " + store + " room --reader ana --not-from sender=ana";

    assertThat(old(isEndUser ? chats.asAna(command) : chats.asAdmin(command)))
        .contains("\"unread\":5,\"unchecked\":0,");
  }

  @ParameterizedTest
  @CsvSource({
    "dense, false, 95",
    "dense, true, 95",
    "monotonic, false, 105",
    "monotonic, true, 105",
    "manual, false, 105"
  })
  void itsClientCountsEntriesWithoutAFilter(String store, boolean isEndUser, long count)
      throws Exception {
    String command = "cursor unread " + store + " room --reader ana";

    assertThat(old(isEndUser ? chats.asAna(command) : chats.asAdmin(command)))
        .contains("\"unread\":" + count + ",");
  }

  @ParameterizedTest
  @CsvSource({
    "lunch sender:bob, 5, false",
    "http://x, 0, false",
    "12:30, 0, false",
    "sendr:ana, 0, true"
  })
  void todaysSearchPrintsTheSame(String query, int total, boolean namesAField) throws Exception {
    String search = chats.asAdmin("search monotonic --total " + query);

    String printed = InProcessCli.run(0, search);

    assertThat(printed).contains("\"total\":" + total);
    assertThat(printed.lines()).containsExactlyInAnyOrderElementsOf(old(search).lines().toList());
    assertThat(printed.contains("is not indexed")).isEqualTo(namesAField);
  }

  private static String old(String command) throws Exception {
    return ReleasedCli.run(PreviousRelease.V0_4, command);
  }
}
