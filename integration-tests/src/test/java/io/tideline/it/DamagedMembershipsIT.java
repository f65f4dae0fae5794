package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.ClusterEvent;
import io.tideline.client.ClusterEventQuery;
import io.tideline.client.Conversation;
import io.tideline.client.DevicePosition;
import io.tideline.client.Filter;
import io.tideline.client.ListOptions;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.PartitionBacklog;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.PreviousRelease;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Membership records that an application has damaged on release 0.5.0, through the upgrade. */
@Tag("slow")
final class DamagedMembershipsIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  @TempDir private Path directory;

  @Test
  void theyOpenNothingAndAreRepairedAndReported() throws Exception {
    UpgradedNode node = new UpgradedNode(directory);
    node.runRelease(
        PreviousRelease.V0_5,
        "messenger create im",
        "meta put im_conversations team --field title=Hikers",
        "messenger join im team host deleted former widened",
        "messenger send im team host --field text=hello",
        "messenger leave im team former widened",
        "messenger send im team host --field text=secret --wait",
        "meta update im_memberships stranger,team --field muted:bool=true --create-if-absent",
        "meta put im_memberships former,team --field muted:bool=true",
        "meta update im_memberships widened,team --remove through",
        "meta delete im_memberships deleted,team");
    node.runUpgraded(DamagedMembershipsIT::repair);
  }

  private static void repair(TidelineClient client) {
    Messenger chat = client.messenger("im");
    client.stores().awaitIndexes(chat.store(), TIMEOUT);
    assertThat(chat.conversations("stranger")).isEmpty();
    for (String user : List.of("stranger", "former", "widened")) {
      assertThat(chat.search(user, "secret").hits()).isEmpty();
    }

    await()
        .atMost(TIMEOUT)
        .until(() -> chat.backlog().stream().allMatch(PartitionBacklog::isDelivered));

    assertThat(chat.sync("deleted", DevicePosition.START).events()).hasSize(2);
    assertThat(chat.unread("deleted").messages()).isEqualTo(2);
    assertThat(
            chat.conversations(
                "former", ListOptions.defaults().whereMember(Filter.exists("muted"))))
        .extracting(Conversation::meta)
        .containsExactly(Message.of("title", "Hikers"));
    Map.of("stranger", 0, "former", 1, "widened", 1)
        .forEach(
            (user, through) ->
                assertThat(
                        client.meta().get(record(user)).orElseThrow().fields().getLong("through"))
                    .as(user)
                    .hasValue(through));
    assertThat(client.admin().events(ClusterEventQuery.newest()).events())
        .extracting(ClusterEvent::text)
        .anyMatch(text -> text.contains("membership records that were deleted or overwritten"))
        .anyMatch(text -> text.contains("in 1 of users who are none"));
  }

  private static TimelineKey record(String user) {
    return TimelineKey.of("im_memberships", user, "team");
  }
}
