package io.tideline.server.http;

import static io.tideline.proto.v1.IndexState.INDEX_STATE_READY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.Struct;
import com.google.protobuf.util.JsonFormat;
import io.grpc.CallOptions;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ClientCalls;
import io.tideline.proto.v1.DescribeIndexesRequest;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.IndexReplica;
import io.tideline.proto.v1.RemoveNodeRequest;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.http.Caller.Refusal;
import io.tideline.server.node.SampleDialogue;
import io.tideline.server.node.SampleRequests;
import io.tideline.server.node.TestNode;
import io.tideline.server.tls.CertifiedKey;
import io.tideline.server.tls.TestCertificates;
import java.io.DataInputStream;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * The same calls by gRPC, as JSON and in binary form, on a closed node. Each way has stores, an
 * account and an issuer of its own.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class SameAsGrpcTest {

  /** Hot timelines and operators come and go, so they are listed while there are none. */
  private static final String DIALOGUE =
      """
      ListHotTimelines {"limit":5,"allNodes":true}
      ListOperators {}
      ListJobs {"kind":"JOB_KIND_RESTORE","limit":5}
      GetHeatMap {"hotRangesOnly":true}
      ListEvents {"kinds":["CLUSTER_EVENT_KIND_START"],"limit":5}
      ListSlowCalls {"method":"none","limit":5}
      """
          + SampleRequests.OF_A_STORE
          + """
      GetNodeStatus {}
      ListNodes {}
      GetHealth {"lagMax":"5"}
      ListPartitions {$S,"allNodes":true}
      ListRanges {$S,$T}
      GetUsage {$S}
      DrainNode {"nodeId":"<GetNodeStatus.node_id>","undo":true}
      RemoveNode {"nodeId":"gone"}
      SetBalance {"enabled":true}
      SetHome {}
      FinalizeUpgrade {}
      ReloadConfig {}
      DescribeBackups {}
      ForgetBackupTarget {"target":"/no/such/target"}
      PlanCluster {}
      """
          + SampleRequests.OF_PARTITIONS
          + SampleRequests.OF_A_MESSENGER
          + SampleRequests.OF_ACCESS;

  /** Methods whose replies cannot be compared here, and why. Only their refusals are compared. */
  private static final Map<String, String> ONLY_REFUSED =
      Map.of(
          "CompactStore", "its reply tells how far it has come at that moment",
          "CreateBackup", "its first reply tells how far it has come at that moment",
          "GetTraffic", "its reply gains a step every ten seconds",
          "StartBackup", "needs a target",
          "Restore", "needs a backup",
          "TransferLeader", "needs a second replica",
          "MoveReplica", "needs a second node",
          "CancelJob", "needs a running job",
          "CancelMove", "needs a move");

  @TempDir private static Path directory;
  private static TestNode node;
  private static Caller http;

  @BeforeAll
  static void start() throws Exception {
    TestCertificates certificates = new TestCertificates(directory.resolve("certs"));
    CertifiedKey admin = CertifiedKey.read(certificates.account("admin"));
    node =
        TestNode.start(
            TestNode.config(directory.resolve("data"))
                .with("security.mode=enforce", "tls.directory=" + certificates.node("node-1")),
            InstantSource.system());
    http =
        new Caller(
            node,
            "https",
            HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(certificates.clientContext(admin)));
  }

  @AfterAll
  static void stop() {
    http.close();
    node.close();
  }

  @Test
  void h1EveryMethodThatCanSucceedIsInTheDialogue() {
    Set<String> compared = DIALOGUE.lines().map(line -> method(line).getName()).collect(toSet());

    assertThat(Contract.METHODS.stream().map(MethodDescriptor::getName))
        .filteredOn(name -> !compared.contains(name))
        .as("methods without a line in DIALOGUE")
        .containsExactlyInAnyOrderElementsOf(ONLY_REFUSED.keySet());
  }

  @Test
  void h1RepliesAreThoseOfGrpc() throws Exception {
    Way grpc = new Way("way_grpc");
    Map<Codec, Way> ways =
        Map.of(Codec.JSON, new Way("way_json"), Codec.PROTO, new Way("way_proto"));
    for (String line : DIALOGUE.lines().toList()) {
      MethodDescriptor method = method(line);
      String expected = grpc.heard(line, byGrpc(method, grpc.request(line)));
      for (Codec codec : Codec.values()) {
        Way way = requireNonNull(ways.get(codec));
        assertThat(way.heard(line, byHttp(method, way.request(line), codec)))
            .as("%s as %s", line, codec)
            .isEqualTo(expected);
      }
      if (line.contains("metaIndex")) {
        grpc.awaitIndexes();
        ways.values().forEach(Way::awaitIndexes);
      }
    }
  }

  /** First: it flushes and samples all partitions, and those of the dialogue come and go. */
  @Test
  @Order(1)
  void h1EveryMethodIsServedAndRefusesAsByGrpc() throws Exception {
    int refusals = 0;
    for (MethodDescriptor method : Contract.METHODS) {
      DynamicMessage empty = DynamicMessage.getDefaultInstance(method.getInputType());
      FieldDescriptor store = method.getInputType().findFieldByName("store");
      for (Message request :
          store == null
              ? List.of(empty)
              : List.of(empty, empty.toBuilder().setField(store, "nowhere").build())) {
        Object expected = byGrpc(method, request);
        for (Codec codec : Codec.values()) {
          Object answer = byHttp(method, request, codec);
          if (expected instanceof Refusal) {
            refusals++;
            assertThat(answer).as("%s as %s", method.getName(), codec).isEqualTo(expected);
          } else {
            assertThat(answer).as(method.getName()).isInstanceOf(Message.class);
          }
        }
      }
    }
    assertThat(refusals).isGreaterThan(2 * Contract.METHODS.size());
  }

  /** Else the dialogue would compare an empty reply. */
  @Test
  void removingAnUnknownNodeTellsThoseThatAreLeftThoughNoneEverJoined() {
    RemoveNodeRequest request = RemoveNodeRequest.newBuilder().setNodeId("gone").build();

    assertThat(node.admin().removeNode(request).getNodeIdsList()).containsExactly("node-1");
  }

  private static MethodDescriptor method(String line) {
    return Contract.method(line.substring(0, line.indexOf(' ')));
  }

  /** One of the three callers. */
  private static final class Way {
    private final String name;
    private final SampleDialogue dialogue;

    Way(String name) {
      this.name = name;
      this.dialogue = new SampleDialogue(name, List.of());
    }

    Message request(String line) throws Exception {
      return dialogue.request(line, method(line).getInputType());
    }

    /** Requires a success, and returns what must be the same in all ways. */
    String heard(String line, Object answer) {
      assertThat(answer).as("%s by %s", line, name).isInstanceOf(Message.class);
      return dialogue.heard(line, (Message) answer).replaceAll("way_(grpc|json|proto)", "NAME");
    }

    void awaitIndexes() {
      DescribeIndexesRequest request = DescribeIndexesRequest.newBuilder().setStore(name).build();
      await()
          .atMost(Caller.PATIENCE)
          .pollDelay(Duration.ZERO)
          .untilAsserted(
              () ->
                  assertThat(node.search().describeIndexes(request).getReplicasList())
                      .extracting(IndexReplica::getState)
                      .containsExactly(INDEX_STATE_READY, INDEX_STATE_READY));
    }
  }

  /** The first reply, or the {@link Refusal}. */
  private static Object byGrpc(MethodDescriptor method, Message request) throws Exception {
    var raw =
        io.grpc.MethodDescriptor.newBuilder(PeerCalls.BYTES, PeerCalls.BYTES)
            .setFullMethodName(Contract.path(method).substring(1))
            .setType(io.grpc.MethodDescriptor.MethodType.SERVER_STREAMING)
            .build();
    CallOptions options =
        CallOptions.DEFAULT.withDeadlineAfter(Caller.PATIENCE.toSeconds(), TimeUnit.SECONDS);
    try {
      return DynamicMessage.parseFrom(
          method.getOutputType(),
          ClientCalls.blockingServerStreamingCall(
                  node.channel(), raw, options, request.toByteArray())
              .next());
    } catch (StatusRuntimeException e) {
      return new Refusal(
          e.getStatus().getCode().name().toLowerCase(Locale.ROOT),
          e.getStatus().getDescription(),
          StatusProto.fromThrowable(e).getDetails(0).unpack(ErrorDetail.class));
    }
  }

  /** The same by the Connect protocol. */
  private static Object byHttp(MethodDescriptor method, Message request, Codec codec)
      throws Exception {
    byte[] body =
        codec == Codec.JSON
            ? JsonFormat.printer().print(request).getBytes(UTF_8)
            : request.toByteArray();
    boolean isStream = method.isServerStreaming();
    String type = isStream ? codec.streamType() : codec.unaryType();
    if (isStream) {
      body =
          ByteBuffer.allocate(5 + body.length).put((byte) 0).putInt(body.length).put(body).array();
    }
    HttpResponse<InputStream> response =
        http.send(
            http.to(Contract.path(method), "Content-Type", type)
                .POST(BodyPublishers.ofByteArray(body)),
            BodyHandlers.ofInputStream());
    byte[] reply;
    try (DataInputStream in = new DataInputStream(response.body())) {
      if (!isStream && response.statusCode() != 200) {
        return Refusal.of(new String(in.readAllBytes(), UTF_8));
      }
      assertThat(response.headers().firstValue("Content-Type")).hasValue(type);
      int flags = isStream ? in.readByte() : 0;
      reply = isStream ? in.readNBytes(in.readInt()) : in.readAllBytes();
      if (flags == 2) {
        Struct end = Caller.parse(new String(reply, UTF_8), Struct.newBuilder()).build();
        return Refusal.of(end.getFieldsOrThrow("error").getStructValue());
      }
    }
    DynamicMessage.Builder message = DynamicMessage.newBuilder(method.getOutputType());
    return codec == Codec.JSON
        ? Caller.parse(new String(reply, UTF_8), message).build()
        : message.mergeFrom(reply).build();
  }
}
