package io.tideline.server.formats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Entry;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.RosterMember;
import io.tideline.client.RosterSpec;
import io.tideline.client.TidelineClient;
import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.it.harness.ReleasedCli;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.config.NodeConfig;
import io.tideline.tools.cli.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A small messenger as a release has written it, with its own nodes and commands. Its zip has the
 * directories of three killed nodes, their backup target, dumps, and a device's position.
 *
 * <p>A backup divides the writes. Those before it are in tables. Those after it are in the nodes'
 * logs and in the archived log, so a later version must apply them under the release's rules.
 */
record KeptMessenger(PreviousRelease release) {

  static final String BACKUPS = "backups";
  static final String DUMPS = "dumps";

  /** The files with Bob's position at the backup, and with the time of the stop. */
  static final String POSITION = "notes/position";

  static final String STOP_TIME = "notes/stop-time";

  /** Inboxes are not moved: the cluster rebuilds them. */
  static final List<String> DUMPED = List.of("chat_conversations", "chat_memberships");

  /** Every clone has all samples for ever. */
  private static final long ZIP_BYTES_MAX = 300 << 10;

  private static final Duration PATIENCE = Duration.ofMinutes(3);

  Path zip() {
    return Path.of("src/test/resources/upgrade/messengers", release + ".zip");
  }

  /** Returns a clock that goes on from the sample's time, so that nothing in it ever expires. */
  InstantSource unpack(Path directory) throws IOException {
    assertThat(Files.size(zip())).isLessThan(ZIP_BYTES_MAX);
    Archive.unpack(zip(), directory);
    Instant stop = Instant.parse(Files.readString(directory.resolve(STOP_TIME)));
    return Clock.offset(Clock.systemUTC(), Duration.between(Instant.now(), stop.plusSeconds(60)));
  }

  private boolean has(PreviousRelease features) {
    return release.compareTo(features) >= 0;
  }

  private List<String> beforeTheBackup() {
    return List.of(
        "messenger create chat",
        "messenger join chat team ana bob cy",
        "messenger send chat team ana --field text=one",
        "messenger send chat team bob --field text=two",
        "messenger leave chat team cy",
        "messenger send chat team ana --field text=three --wait",
        "meta put chat_conversations team --field name=Team",
        "cursor commit chat_conversations team 3 --reader bob",
        "messenger join chat pair ana zed",
        "messenger send chat pair zed --field text=secret --wait");
  }

  private List<String> afterTheBackup() {
    List<String> commands =
        new ArrayList<>(
            List.of(
                "messenger erase-user chat zed --with-messages --yes",
                "messenger ttl chat pair 30d",
                "messenger join chat team dan",
                "messenger join chat team eli --with-history",
                "messenger send chat team ana --field text=four --field seen=no",
                "messenger send chat team ana --field text=wrong",
                "timeline update chat_conversations team 1 --field text=uno",
                "timeline recall chat_conversations team 5"));
    if (has(PreviousRelease.V0_6)) {
      commands.add("messenger hide chat team bob 3");
      commands.add("messenger update-member chat team bob --field muted:bool=true");
      commands.add("messenger timer chat pair 1d");
    }
    if (has(PreviousRelease.V0_7)) {
      commands.add("messenger step chat team --ban cy --share ana role=admin");
      commands.add("messenger step chat team --share eli silenced:bool=true");
      commands.add("messenger rules chat --unless-member silenced:bool=true");
      commands.add("messenger step chat team --by bob --message 4 --react like");
      // Later versions refuse a step on another's message, but must apply this one from the log.
      commands.add("messenger step chat team --by bob --message 4 --set seen=yes --keep-earlier 1");
    }
    commands.add("messenger send chat team ana --field text=five --wait");
    return commands;
  }

  /** Of a cluster that has the messenger, by whatever way. */
  void assertWhole(TidelineClient client) {
    Messenger chat = client.messenger("chat");
    assertThat(chat.members("team")).containsExactly("ana", "bob", "dan", "eli");
    assertThat(texts(chat, "ana", "team")).isEqualTo("uno two three four recalled five");
    assertThat(texts(chat, "eli", "team")).isEqualTo("uno two three four recalled five");
    assertThat(texts(chat, "dan", "team")).isEqualTo("four recalled five");
    assertThat(texts(chat, "cy", "team")).isEqualTo("withheld two");
    assertThat(texts(chat, "bob", "team").replace("three ", ""))
        .isEqualTo("uno two four recalled five");
    assertThat(texts(chat, "bob", "team").contains("three")).isEqualTo(!has(PreviousRelease.V0_6));
    assertThat(chat.unread("bob").messages()).isEqualTo(2);
    assertThat(client.meta().get(chat.conversation("team")).orElseThrow().fields())
        .isEqualTo(Message.of("name", "Team"));
    var _ = client.stores().awaitIndexes(chat.store(), PATIENCE);
    assertThat(chat.search("ana", "three").hits()).hasSize(1);
    assertThat(chat.search("dan", "three").hits()).isEmpty();

    assertThat(chat.members("pair")).containsExactly("ana");
    assertThat(texts(chat, "ana", "pair")).isEqualTo("recalled");
    assertThat(chat.describe("pair").ttl()).contains(Duration.ofDays(30));
    if (has(PreviousRelease.V0_6)) {
      assertThat(chat.describe("pair").timer()).contains(Duration.ofDays(1));
      assertThat(member(chat, "bob").fields().getBoolean("muted")).contains(true);
    }
    if (has(PreviousRelease.V0_7)) {
      assertThat(member(chat, "ana").shared()).isEqualTo(Message.of("role", "admin"));
      assertThat(chat.roster("team", RosterSpec.banned()))
          .map(RosterMember::user)
          .containsExactly("cy");
      assertThatThrownBy(() -> chat.send("team", "eli", Message.of("text", "no")))
          .hasMessageContaining("rules");
      Entry four = client.get(chat.conversation("team"), 4).orElseThrow();
      assertThat(four.message().getString("seen")).contains("yes");
      assertThat(four.earlier()).hasSize(1);
      assertThat(four.reactions())
          .hasEntrySatisfying("like", like -> assertThat(like.latest()).containsExactly("bob"));
    }
  }

  private static RosterMember member(Messenger chat, String user) {
    for (RosterMember member : chat.roster("team")) {
      if (member.user().equals(user)) {
        return member;
      }
    }
    throw new AssertionError(user + " is no member");
  }

  private static String texts(Messenger chat, String user, String conversation) {
    return chat.history(user, conversation).entries().reversed().stream()
        .map(
            entry ->
                entry
                    .message()
                    .getString("text")
                    .orElse(entry.recalled() ? "recalled" : entry.isWithheld() ? "withheld" : "?"))
        .collect(Collectors.joining(" "));
  }

  /** Writes the zip. */
  void make(Path scratch) throws Exception {
    List<String> members =
        Nodes.members(3).stream().map(member -> member.replace("node-", "n")).toList();
    String endpoint = members.getFirst().replaceAll(".*=(.*):.*/", "$1:");
    Files.createDirectory(scratch.resolve(DUMPS));
    Files.createDirectory(scratch.resolve("notes"));
    List<ChildProcess> nodes = new ArrayList<>();
    try {
      for (String member : members) {
        nodes.add(start(member, members, scratch));
      }
      nodes.forEach(node -> node.awaitOutput("ready: gRPC", PATIENCE));
      try (TidelineClient client = TidelineClient.connect(endpoint)) {
        String version = release.name().substring(1).replace('_', '.');
        await().atMost(PATIENCE).until(() -> client.admin().versions().active().equals(version));
      }
      write(endpoint, scratch);
      nodes.forEach(ChildProcess::kill9);
    } finally {
      nodes.forEach(ChildProcess::close);
    }
    Files.writeString(scratch.resolve(STOP_TIME), Instant.now().toString());
    Files.createDirectories(zip().getParent());
    Archive.of(scratch, "n1", "n2", "n3", BACKUPS, DUMPS, "notes").writeTo(zip());
  }

  private void write(String endpoint, Path scratch) throws Exception {
    for (String command : beforeTheBackup()) {
      run(command, endpoint);
    }
    String page = run("messenger sync chat bob --output json", endpoint).lines().toList().getLast();
    Files.writeString(scratch.resolve(POSITION), Json.parseObject(page).path("position").asText());
    run("backup create", endpoint);
    for (String command : afterTheBackup()) {
      run(command, endpoint);
    }
    for (String store : DUMPED) {
      run("store dump " + store + " " + scratch.resolve(DUMPS).resolve(store + ".jsonl"), endpoint);
    }
    long millis = System.currentTimeMillis();
    String target = scratch.resolve(BACKUPS).toString();
    try (Repository repository = Repository.open(target, NodeConfig.defaults().targetSettings())) {
      await()
          .atMost(PATIENCE)
          .until(
              () ->
                  repository
                      .log()
                      .progress()
                      .filter(done -> done.getCompleteThroughMs() > millis)
                      .isPresent());
    }
  }

  private String run(String command, String endpoint) throws Exception {
    return ReleasedCli.run(release, command + " --timeout 2m --endpoint " + endpoint);
  }

  private ChildProcess start(String member, List<String> members, Path scratch) throws IOException {
    String[] parts = member.split("[=:/]", -1);
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(io.tideline.it.harness.NodeConfig.shortLived().jvmOptions());
    command.addAll(List.of("-cp", release.toolsJar().toString(), "io.tideline.tools.Main"));
    command.addAll(List.of("server", "--data", scratch.resolve(parts[0]).toString()));
    for (String setting :
        List.of(
            "node.id=" + parts[0],
            "cluster.members=" + String.join(",", members),
            "raft.port=" + parts[2],
            "grpc.port=" + parts[3],
            "http.port=0",
            "memory.off_heap_bytes=256MiB",
            "log.segment_bytes=1MiB",
            "disk.reserve_bytes=1MiB",
            "backup.target=" + scratch.resolve(BACKUPS),
            "backup.interval_ms=0",
            "backup.archive=true",
            "backup.archive_interval_ms=2s")) {
      command.addAll(List.of("--set", setting));
    }
    return ChildProcess.start(parts[0], command, Map.of(), scratch.resolve(parts[0] + ".log"));
  }
}
