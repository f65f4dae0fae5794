package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tideline.client.Filter;
import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.it.harness.ReleasedCli;
import io.tideline.tools.cli.Json;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The jars and commands of version 0.5.0, against today's nodes. */
@NullMarked
@Tag("slow")
final class ProgramsOf05IT {

  private static UnreadChats chats;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    // A first build can outlast the end user's token.
    var _ = PreviousRelease.V0_5.distribution();
    chats = new UnreadChats(directory);
    old("messenger create chat");
  }

  @AfterAll
  static void stop() {
    if (chats != null) {
      chats.close();
    }
  }

  @Test
  void itsMessengerDeliversOnlyToMembers() throws Exception {
    old("messenger join chat team ana bob");
    old("messenger send chat team ana --field text=before --wait");
    old("messenger leave chat team bob");
    old("messenger join chat team cem");
    old("messenger send chat team ana --field text=after --wait");

    assertThat(values("user", "messenger members chat team")).containsExactly("ana", "cem");
    assertThat(values("text", "messenger sync chat ana")).containsExactly("before", "after");
    assertThat(values("text", "messenger sync chat bob")).containsExactly("before");
    assertThat(values("text", "messenger sync chat cem")).containsExactly("after");
    assertThat(values("messages", "messenger unread chat cem")).containsExactly("1");
  }

  @ParameterizedTest
  @CsvSource({"update, dan", "put, eve"})
  @SuppressWarnings("deprecation") // It is the form of 0.5.
  void itsClientMutesByAMetaWrite(String write, String user) throws Exception {
    old("messenger join chat loud fay " + user);

    old("meta %s chat_memberships %s,loud --field muted:bool=true".formatted(write, user));

    assertThat(values("muted", "meta get chat_memberships " + user + ",loud"))
        .containsExactly("true");
    old("messenger send chat loud fay --field text=news --wait");
    assertThat(values("text", "messenger sync chat " + user)).endsWith("news");
    assertThat(chats.client().messenger("chat").conversations(user, Filter.equal("muted", true)))
        .hasSize(1);
  }

  @Test
  void itsClientCountsTheMessagesOfOthersForAnEndUser() throws Exception {
    String command = chats.asAna("cursor unread dense room --reader ana --not-from sender=ana");

    assertThat(ReleasedCli.run(PreviousRelease.V0_5, command)).contains("\"unread\":5,");
  }

  @ParameterizedTest
  @CsvSource({"lunch sender:bob, 5", "12:30, 0", "sendr:ana, 0"})
  void todaysSearchPrintsTheSame(String query, int total) throws Exception {
    String search = "search monotonic --total " + query;

    String printed = InProcessCli.run(0, chats.asAdmin(search));

    assertThat(printed).contains("\"total\":" + total);
    assertThat(printed.lines()).containsExactlyInAnyOrderElementsOf(old(search).lines().toList());
  }

  /** What the command prints under this key, at any depth. */
  private static List<String> values(String key, String command) throws Exception {
    return old(command)
        .lines()
        .flatMap(line -> Json.parseObject(line).findValues(key).stream())
        .map(JsonNode::asText)
        .toList();
  }

  private static String old(String command) throws Exception {
    return ReleasedCli.run(PreviousRelease.V0_5, chats.asAdmin(command));
  }
}
