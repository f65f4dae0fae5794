package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.ClusterEvent;
import io.tideline.client.ClusterEventQuery;
import io.tideline.client.Conversation;
import io.tideline.client.DevicePosition;
import io.tideline.client.Filter;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MetaUpdate;
import io.tideline.client.PartitionBacklog;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.tools.Main;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Membership records that an application has damaged on release 0.5.0, through the upgrade. */
@Tag("slow")
final class DamagedMembershipsIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Message MUTED = Message.builder().put("muted", true).build();

  @TempDir private Path directory;

  private final List<NodePorts> ports = NodePorts.free(1);

  @Test
  void theyOpenNothingAndAreRepairedAndReported() throws IOException {
    JavaLaunch current =
        JavaLaunch.likeThisProcess(Main.class.getName(), "384m").withQuickCompiler();
    String jar = PreviousRelease.V0_5.toolsJar().toString();
    run(
        "old",
        new JavaLaunch(current.java(), current.jvmOptions(), jar, current.mainClass()),
        true,
        DamagedMembershipsIT::damage);
    run("new", current, false, DamagedMembershipsIT::repair);
  }

  private static void damage(TidelineClient client) {
    Messenger chat = client.messenger("im").createStores();
    client.meta().put(chat.conversation("team"), Message.of("title", "Hikers"));
    chat.join("team", "host", "deleted", "former", "widened");
    chat.send("team", "host", Message.of("text", "hello"));
    chat.leave("team", "former", "widened");
    chat.send("team", "host", Message.of("text", "secret"));
    await()
        .atMost(TIMEOUT)
        .until(() -> chat.backlog().stream().allMatch(PartitionBacklog::isDelivered));

    client
        .meta()
        .update(record("stranger"), MetaUpdate.builder().setAll(MUTED).createIfAbsent().build());
    client.meta().put(record("former"), MUTED);
    client.meta().update(record("widened"), MetaUpdate.builder().remove("through").build());
    client.meta().delete(record("deleted"));
    assertThat(chat.search("stranger", "secret").hits()).hasSize(1);
  }

  private static void repair(TidelineClient client) {
    Messenger chat = client.messenger("im");
    client.stores().awaitIndexes(chat.store(), TIMEOUT);
    assertThat(client.admin().versions().active()).isEqualTo("0.5");
    assertThat(chat.conversations("stranger")).isEmpty();
    for (String user : List.of("stranger", "former", "widened")) {
      assertThat(chat.search(user, "secret").hits()).isEmpty();
    }

    client.admin().finalizeUpgrade();
    await()
        .atMost(TIMEOUT)
        .until(() -> chat.backlog().stream().allMatch(PartitionBacklog::isDelivered));

    assertThat(chat.sync("deleted", DevicePosition.START).events()).hasSize(2);
    assertThat(chat.unread("deleted").messages()).isEqualTo(2);
    assertThat(chat.conversations("former", Filter.exists("muted")))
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

  private void run(
      String name, JavaLaunch program, boolean finalizes, Consumer<TidelineClient> application) {
    List<String> arguments =
        new ArrayList<>(List.of("server", "--data", directory.resolve("data").toString()));
    List<String> settings =
        new ArrayList<>(LocalCluster.place(0, LocalCluster.Hosts.loopback(1), ports));
    settings.addAll(
        List.of(
            "memory.off_heap_bytes=256MiB",
            "log.segment_bytes=4MiB",
            "disk.reserve_bytes=1MiB",
            "cluster.auto_finalize=" + finalizes));
    settings.forEach(setting -> arguments.addAll(List.of("--set", setting)));
    try (ChildProcess node =
        ChildProcess.start(
            name, program.command(arguments), Map.of(), directory.resolve(name + ".log"))) {
      node.awaitOutput("ready: gRPC", TIMEOUT);
      try (TidelineClient client =
          TidelineClient.builder().addresses("127.0.0.1:" + ports.getFirst().grpc()).build()) {
        application.accept(client);
      }
      node.terminate();
      assertThat(node.awaitExit(TIMEOUT)).as(node.output()).isZero();
    }
  }

  private static TimelineKey record(String user) {
    return TimelineKey.of("im_memberships", user, "team");
  }
}
