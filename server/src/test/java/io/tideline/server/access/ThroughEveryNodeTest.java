package io.tideline.server.access;

import static io.tideline.proto.v1.Right.RIGHT_APPEND;
import static io.tideline.proto.v1.Right.RIGHT_EDIT;
import static io.tideline.proto.v1.Right.RIGHT_MANAGE;
import static io.tideline.proto.v1.Right.RIGHT_MONITOR;
import static io.tideline.proto.v1.Right.RIGHT_READ;
import static io.tideline.server.access.Callers.on;
import static io.tideline.server.node.SampleDialogue.methodOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Message;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.tideline.proto.v1.BatchReadResponse;
import io.tideline.proto.v1.DescribeBackupsResponse;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.DescribeStoreResponse;
import io.tideline.proto.v1.DrainNodeRequest;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.Grant;
import io.tideline.proto.v1.ListStoresRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SyncResponse;
import io.tideline.server.node.SampleDialogue;
import io.tideline.server.node.SampleRequests;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every public method has the same outcome through a node with all replicas, with none, and with
 * some. Each kind of caller holds the same dialogue with each of those nodes, on stores of its own.
 */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ThroughEveryNodeTest {

  private enum Role {
    ADMIN,
    /** All rights on the dialogue's stores, and none on the cluster. */
    OWNER,
    /** May write but not read, so replies must leave out what another node has put in. */
    WRITER,
    END_USER
  }

  private static final List<String> SPLIT_POINTS = List.of("h", "p", "w");

  /** Calls about several partitions: $Q and $Z are identifiers in other ones than $I. */
  private static final String ACROSS_PARTITIONS =
      """
      BatchAppend {$S,"items":[{"timeline":$Q,"message":$M},{"timeline":$Z,"message":$M}]}
      FanOut {"messageKey":"g","message":$M,"conversation":{$S,"timeline":$Z},"inboxStore":$N,"inboxes":[$I,$Q]}
      BatchPutMeta {$S,"items":[{"timeline":$Q,"fields":$M},{"timeline":$Z,"fields":$M}]}
      CommitCursors {$S,"cursors":[{"timeline":$Q,"reader":"bob","sequenceId":1},{"timeline":$Z,"reader":"bob","sequenceId":1}]}
      UpdateMeta {$S,"timeline":$Z,"operations":{"likes":{"increment":{"int64Value":2}}}}
      Update {$S,"timeline":$Z,"sequenceId":1,"operations":{"likes":{"increment":{"int64Value":2}}}}
      Sync {$S,"positions":[{"timeline":$Q},{"timeline":$Z}]}
      Latest {$S,"timelines":[$Q,$Z]}
      BatchGetMeta {$S,"timelines":[$Q,$Z]}
      CountUnread {$S,"reader":"bob","timelines":[$Q,$Z]}
      ListTimelines {$S}
      ListMeta {$S}
      SearchMeta {$S,"page":{"exactTotal":true}}
      Aggregate {$S,"metrics":[{"function":"METRIC_FUNCTION_COUNT","field":"n"}]}
      RemoveCursors {$S,"reader":"bob","timelines":[$Q,$Z]}
      EstimateRemoval {"name":$N,"options":{"retentionMaxEntries":1}}
      Multiplex {"calls":[{"id":1,"append":{$S,"timeline":$Z,"message":$M}}]}
      Multiplex {"calls":[{"id":1,"scan":{$S,"timeline":$Z}}]}
      """
          .replace("$Q", SampleDialogue.timeline("q"))
          .replace("$Z", SampleDialogue.timeline("z"));

  /**
   * $U comes back, and makes the calls on timelines that a member may make. UpdateMember follows
   * SyncInbox: no call awaits its notice, which adds a STATE to a sync that it meets.
   */
  private static final String AFTER_THE_ERASURE =
      """
      ListMembers {$D,$T}
      ListUserConversations {$D,"user":$U}
      ChangeMembers {$D,$T,"join":[$U],"message":$M}
      ChangeMembers {$D,$T,"join":[{"stringValue":"ian"},{"stringValue":"zoe"}],"message":$M}
      Get {$D,$T,"sequenceId":<ChangeMembers.sequence_id>}
      Scan {$D,$T}
      Latest {$D,"timelines":[$I]}
      Heads {$D,"timelines":[$I]}
      Sync {$D,"positions":[{$T}]}
      Tail {$D,"positions":[{$T,"afterSequenceId":<ChangeMembers.sequence_id>}]}
      GetMeta {$D,$T}
      BatchGetMeta {$D,"timelines":[$I]}
      ListMeta {"store":"$P_of","prefix":[$U]}
      ListTimelines {"store":"$P_in","prefix":[$U]}
      ListConversations {$D,"memberships":{"store":"$P_of","prefix":[$U]},"reader":"ana"}
      CommitCursors {$D,"cursors":[{$T,"reader":"ana","sequenceId":<ChangeMembers.sequence_id>}]}
      SetCursors {$D,"cursors":[{$T,"reader":"ana","sequenceId":<ChangeMembers.sequence_id>}],"requestId":"s"}
      GetCursors {$D,"reader":"ana","timelines":[$I]}
      ListCursors {$D,$T}
      TailCursors {$D,"timelines":[$I]}
      SendSignal {$D,$T,"user":$U,"name":"here","text":"x"}
      SendSignal {$D,$T,"user":$U,"name":"here","clear":true}
      SearchMessages {$D,"user":$U}
      Append {$D,$T,"memberMessage":{"sender":$U,"message":{"fields":{"text":$V}}}}
      ChangeConversation {$D,$T,"guard":{"user":$U},"message":{"fields":{"text":$V}}}
      CountUnread {$D,"reader":"ana","timelines":[$I]}
      DescribeStore {"name":"$P_chat"}
      ReadHistory {$D,$T,"user":{"stringValue":"guest"},"asVisitor":true}
      ReadMemberExtras {"store":"$P_of","timelines":[{"fields":[$U,{"stringValue":"z"}]}]}
      SyncInbox {$D,"user":$U,"withState":true,"messageFilter":{"exists":"thread"}}
      UpdateMember {$D,$T,"user":$U,"operations":{"muted":{"set":$V}}}
      ChangeMembers {$D,$T,"remove":[$U]}
      ForgetConversation {$D,$T,"user":$U}
      AlterConsumer {$D,"consumer":"mail","create":"CHANGE_START_NOW"}
      RestoreConversation {$D,$T,"step":"STEP_FREEZE","preparedTimeMs":4102444800000}
      RestoreConversation {$D,$T,"step":"STEP_FINISH"}
      DropStore {"name":"$P_chat"}
      DropStore {"name":"$P_in"}
      DropStore {"name":"$P_of"}
      """;

  /** $Y is a node without the replica. Nothing here gives a drained node a replica. */
  private static final String OF_THE_CLUSTER =
      """
      CreateStore {"name":"$P_one","identifierSchema":[{"name":"c","type":"IDENTIFIER_TYPE_STRING"}],"options":{"replicas":1}}
      Append {"store":"$P_one",$T,"message":$M}
      CancelMove {"partitionId":<CreateStore.partitions.0.partition_id>}
      MoveReplica {"partitionId":<CreateStore.partitions.0.partition_id>,"fromNodeId":"<CreateStore.partitions.0.replicas.0.node_id>","toNodeId":"$Y"}
      DescribeStore {"name":$O}
      TransferLeader {"partitionId":<DescribeStore.partitions.0.partition_id>}
      CompactStore {"store":$O}
      CreateBackup {}
      Restore {"store":$O,"newName":"$P_restored"}
      Get {"store":"$P_restored",$T,"sequenceId":-7}
      ListJobs {"kind":"JOB_KIND_RESTORE","limit":1}
      CancelJob {"jobId":"<ListJobs.jobs.0.job_id>"}
      StartBackup {}
      DescribeBackups {}
      ForgetBackupTarget {"target":"/no/such/target"}
      ListPartitions {"store":$O,"allNodes":true}
      ListRanges {"store":$O,$T}
      GetUsage {"store":$O}
      GetHeatMap {"store":$O}
      ListHotTimelines {"allNodes":true}
      ListOperators {}
      ListEvents {}
      ListSlowCalls {}
      GetNodeStatus {}
      GetHealth {}
      GetTraffic {}
      ListNodes {}
      PlanCluster {}
      DrainNode {"nodeId":"n1","undo":true}
      RemoveNode {"nodeId":"gone"}
      SetBalance {}
      SetHome {}
      FinalizeUpgrade {}
      ReloadConfig {}
      """;

  private static final List<String> OF_STORES =
      String.join(
              "",
              SampleRequests.OF_A_STORE,
              ACROSS_PARTITIONS,
              SampleRequests.OF_PARTITIONS,
              SampleRequests.OF_A_MESSENGER,
              AFTER_THE_ERASURE,
              SampleRequests.OF_ACCESS)
          .lines()
          .toList();

  private static final List<String> DIALOGUE =
      Stream.concat(OF_STORES.stream(), OF_THE_CLUSTER.lines()).toList();

  /** The only samples that fail for the administrator: there is nothing left to cancel. */
  private static final Map<String, ErrorReason> REFUSED =
      Map.of(
          "CancelMove",
          ErrorReason.ERROR_REASON_OUT_OF_RANGE,
          "CancelJob",
          ErrorReason.ERROR_REASON_CONDITION_FAILED);

  /** Their replies tell where replicas are, or of other dialogues. Only their success counts. */
  private static final Set<String> OF_THE_MOMENT =
      Set.of("CreateStore", "DescribeStore", "DescribeIndexes", "ListStores");

  private static final Map<String, MethodDescriptor<?, ?>> METHODS = new TreeMap<>();

  /** What each role has heard through the node with all replicas. */
  private static final Map<Role, List<String>> EXPECTED = new EnumMap<>(Role.class);

  @TempDir private static Path directory;
  private static Callers callers;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    callers = new Callers(directory);
    String target = "backup.target=" + directory.resolve("backups");
    cluster =
        TestCluster.startSecure(directory, 5, callers.certificates(), Callers.LONG_WAITS, target)
            .manual();
    Visitor.served(cluster.node(0)).stream()
        .filter(method -> method.getFullMethodName().startsWith("tideline.v1."))
        .forEach(method -> assertThat(METHODS.put(method.getBareMethodName(), method)).isNull());
    drainTheLastTwo(false);
  }

  @AfterAll
  static void stop() {
    callers.close();
    cluster.close();
  }

  private static void drainTheLastTwo(boolean undo) {
    for (String node : List.of("n4", "n5")) {
      var request = DrainNodeRequest.newBuilder().setNodeId(node).setUndo(undo).build();
      var _ = cluster.node(0).admin().drainNode(request);
    }
  }

  @Test
  @Order(1)
  void everyPublicMethodHasASample() {
    assertThat(DIALOGUE.stream().map(SampleDialogue::methodOf)).containsAll(METHODS.keySet());
  }

  @Test
  @Order(2)
  void aNodeWithoutReplicasAnswersAsOneWithAll() throws Exception {
    EXPECTED.putAll(holdDialogues(0));
    assertSucceededWith(Role.OWNER, MethodRule::isAboutAStore);
    assertSucceededWith(Role.END_USER, MethodRule::isForUsers);
    Map<Role, List<String>> heard = holdDialogues(4);

    assertThat(replicasOf("n5")).isZero();
    assertSameAsExpected(heard);
  }

  @Test
  @Order(3)
  void soDoesANodeWithSomeReplicas() throws Exception {
    drainTheLastTwo(true);
    Map<Role, List<String>> heard = holdDialogues(3);

    assertThat(replicasOf("n4")).isPositive();
    assertSameAsExpected(heard);
  }

  private static long replicasOf(String node) {
    return cluster
        .node(0)
        .stores()
        .listStores(ListStoresRequest.getDefaultInstance())
        .getStoresList()
        .stream()
        .map(store -> DescribeStoreRequest.newBuilder().setName(store.getName()).build())
        .flatMap(
            request -> cluster.node(0).stores().describeStore(request).getPartitionsList().stream())
        .flatMap(partition -> partition.getReplicasList().stream())
        .filter(replica -> replica.getNodeId().equals(node))
        .count();
  }

  /** Else only refusals would be compared. */
  private static void assertSucceededWith(Role role, Predicate<MethodRule> allowed) {
    assertThat(
            IntStream.range(0, DIALOGUE.size())
                .filter(i -> !EXPECTED.get(role).get(i).startsWith("ERROR_REASON_"))
                .mapToObj(i -> methodOf(DIALOGUE.get(i))))
        .containsAll(
            METHODS.keySet().stream()
                .filter(method -> allowed.test(MethodRule.of(METHODS.get(method))))
                .toList());
  }

  private static void assertSameAsExpected(Map<Role, List<String>> heard) {
    List<String> differences = new ArrayList<>();
    for (Role role : Role.values()) {
      for (int i = 0; i < DIALOGUE.size(); i++) {
        String expected = EXPECTED.get(role).get(i);
        if (!heard.get(role).get(i).equals(expected)) {
          differences.add(
              "%s, %s:%n%s%ninstead of%n%s"
                  .formatted(role, DIALOGUE.get(i), heard.get(role).get(i), expected));
        }
      }
    }
    assertThat(differences).isEmpty();
  }

  private static Map<Role, List<String>> holdDialogues(int node) throws Exception {
    List<Client> clients =
        Stream.of(Role.values()).map(role -> new Client(role, cluster.node(node), node)).toList();
    // Side by side, for they mostly wait.
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Future<?> held : clients.stream().map(one -> threads.submit(one::useStores)).toList()) {
        held.get();
      }
    }
    Map<Role, List<String>> heard = new EnumMap<>(Role.class);
    for (Client client : clients) {
      client.operate();
      heard.put(client.role, client.heard);
    }
    return heard;
  }

  /** One role at one node. */
  private static final class Client {
    private final Role role;
    private final TestNode node;
    private final String name;
    private final SampleDialogue dialogue;
    private final Channel channel;
    private final List<String> heard = new ArrayList<>();

    Client(Role role, TestNode node, int number) {
      this.role = role;
      this.node = node;
      this.name = "via" + number + "role" + role.ordinal();
      this.dialogue = new SampleDialogue(name, SPLIT_POINTS);
      this.channel =
          switch (role) {
            case ADMIN -> node.channel();
            case OWNER ->
                account(on(name + "*", RIGHT_READ, RIGHT_APPEND, RIGHT_EDIT, RIGHT_MANAGE));
            case WRITER -> account(on(name + "*", RIGHT_APPEND, RIGHT_EDIT), on("", RIGHT_MONITOR));
            case END_USER -> callers.bearer(node, issuer().token("ana"));
          };
    }

    private Channel account(Grant... grants) {
      return callers.bearer(node, Callers.service(node, name + "_app", grants));
    }

    private TestIssuer issuer() {
      return TestIssuer.create(
          node,
          name + "_app",
          InstantSource.system(),
          TestIssuer.own(name + "_in"),
          TestIssuer.own(name + "_of"),
          TestIssuer.member(name + "_chat").toBuilder()
              .setMembershipStore(name + "_of")
              .setReadCursors(true)
              .addAllActions(TestIssuer.ACTIONS)
              .build());
    }

    /** What the role may not do, the administrator does, so that the next line finds it done. */
    void useStores() {
      for (String line : OF_STORES) {
        if (!hear(line)) {
          var _ = dialogue.heard(line, call(node.channel(), line));
        }
        if (line.contains("$D") && line.contains("$T")) {
          var _ = call(node.channel(), "AwaitDelivery {$D,$T}");
        }
      }
    }

    void operate() {
      for (String line : OF_THE_CLUSTER.lines().toList()) {
        var _ = hear(role == Role.ADMIN ? withAnotherNode(line) : methodOf(line) + " {}");
      }
      await("the started backup has ended")
          .until(
              () ->
                  !((DescribeBackupsResponse) call(node.channel(), "DescribeBackups {}"))
                      .hasRunning());
    }

    private String withAnotherNode(String line) {
      if (!line.contains("$Y")) {
        return line;
      }
      var store = (DescribeStoreResponse) call(channel, "DescribeStore {\"name\":\"$P_one\"}");
      return line.replace(
          "$Y", store.getPartitions(0).getReplicas(0).getNodeId().equals("n1") ? "n2" : "n1");
    }

    /** Notes a line's outcome, and returns whether it is a success. */
    private boolean hear(String line) {
      MethodRule rule = MethodRule.of(METHODS.get(methodOf(line)));
      try {
        String reply = dialogue.heard(line, call(channel, line));
        boolean lasts = rule.isAboutAStore() && !OF_THE_MOMENT.contains(methodOf(line));
        // After an erasure or a restore, epochs and ids follow the clock.
        heard.add(lasts ? reply.replaceAll("\\b\\d{13}(\\d{3})?\\b", "TIME$1") : "OK");
        return true;
      } catch (StatusRuntimeException e) {
        ErrorReason reason = Callers.detail(e).getReason();
        if (role == Role.ADMIN && reason != REFUSED.get(methodOf(line))) {
          throw new AssertionError(line + " by " + name, e);
        }
        heard.add(reason + ": " + (role == Role.ADMIN ? "" : e.getMessage().replace(name, "NAME")));
        return false;
      }
    }

    private Message call(Channel through, String line) {
      Message reply = dialogue.call(through, METHODS.get(methodOf(line)), line);
      return reply instanceof BatchReadResponse batch ? completed(batch, through) : reply;
    }

    /** A batch may hand back reads, which its caller then makes alone. */
    private Message completed(BatchReadResponse batch, Channel through) {
      BatchReadResponse.Builder all = batch.toBuilder();
      if (!all.getResults(0).hasScan()) {
        all.getResultsBuilder(0).setScan((ScanResponse) call(through, "Scan {$S,$T}"));
      }
      if (!all.getResults(1).hasSync()) {
        all.getResultsBuilder(1)
            .setSync((SyncResponse) call(through, "Sync {$S,\"positions\":[{$T}]}"));
      }
      return all.build();
    }
  }
}
