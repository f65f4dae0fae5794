package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.it.harness.ReleasedCli;
import io.tideline.tools.cli.Json;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The jars and commands of version 0.6.0, against today's nodes. */
@Tag("slow")
final class ProgramsOf06IT {

  private static UnreadChats chats;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    // A first build can outlast the end user's token.
    var _ = PreviousRelease.V0_6.distribution();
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
  void itsMessengerKeepsADevicesState() throws Exception {
    old("messenger join chat team ana bob");
    old("messenger send chat team ana --field text=hidden");
    old("messenger send chat team ana --field text=shown --wait");
    old("messenger hide chat team bob 1");
    old("messenger update-member chat team bob --field muted:bool=true");

    assertThat(values("text", "messenger sync chat bob --state")).containsOnly("shown");
    assertThat(values("muted", "messenger roster chat team")).containsExactly("true");
    assertThat(values("unread", "messenger list chat bob")).containsExactly("1");
  }

  @Test
  void itsClientErasesAUserAndReadsHealth() throws Exception {
    old("messenger join chat club cem dan");

    old("messenger erase-user chat cem --yes");

    assertThat(values("user", "messenger members chat club")).containsExactly("dan");
    assertThat(values("nodes_alive", "cluster health")).containsExactly("1");
  }

  @Test
  void itsClientCountsTheMessagesOfOthersForAnEndUser() throws Exception {
    String command = chats.asAna("cursor unread dense room --reader ana --not-from sender=ana");

    assertThat(ReleasedCli.run(PreviousRelease.V0_6, command)).contains("\"unread\":5,");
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
    return ReleasedCli.run(PreviousRelease.V0_6, chats.asAdmin(command));
  }
}
