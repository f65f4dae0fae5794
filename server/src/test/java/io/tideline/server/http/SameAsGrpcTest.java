package io.tideline.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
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
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.http.Caller.Refusal;
import io.tideline.server.node.TestNode;
import java.io.DataInputStream;
import java.io.InputStream;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The same calls by gRPC, as JSON and in binary form, each way on a store of its own. */
final class SameAsGrpcTest {

  /** A store's life. $S is the store, $T a timeline of it, $M a message. */
  private static final String DIALOGUE =
      """
      CreateStore {"name":$N,"identifierSchema":[{"name":"c","type":"IDENTIFIER_TYPE_STRING"}],"options":{"messageIndex":{"fields":[{"name":"n","type":"INDEX_FIELD_TYPE_LONG"}]},"metaIndex":{"fields":[{"name":"n","type":"INDEX_FIELD_TYPE_LONG"}]}}}
      DescribeStore {"name":$N}
      Append {$S,$T,"message":$M,"messageKey":"k"}
      Append {$S,$T,"message":$M,"messageKey":"k"}
      BatchAppend {$S,"items":[{$T,"message":$M},{$T,"message":$M},{$T,"message":$M,"expectedLastSequenceId":99}]}
      Update {$S,$T,"sequenceId":1,"setFields":{"more":{"boolValue":false}},"announce":true}
      Recall {$S,$T,"sequenceId":2}
      Get {$S,$T,"sequenceId":1}
      Scan {$S,$T,"direction":"SCAN_DIRECTION_BACKWARD"}
      Scan {$S,$T,"limit":1,"projection":{"fieldNames":["text"]}}
      Latest {$S,"timelines":[$I]}
      Heads {$S,"timelines":[$I]}
      ListTimelines {$S}
      Sync {$S,"positions":[{$T,"afterSequenceId":1}]}
      BatchRead {$S,"reads":[{"scan":{$S,$T}},{"sync":{$S,"positions":[{$T}]}}]}
      Tail {$S,"positions":[{$T}]}
      PutMeta {$S,$T,"fields":$M}
      UpdateMeta {$S,$T,"removeFields":["text"]}
      GetMeta {$S,$T}
      ListMeta {$S}
      SearchMessages {$S}
      SearchMeta {$S}
      Aggregate {$S,"metrics":[{"function":"METRIC_FUNCTION_MAX","field":"n"}]}
      FanOut {"messageKey":"f","message":$M,"inboxStore":$N,"inboxes":[$I]}
      AlterStore {"name":$N,"options":{"ttlMs":86400000},"updateFields":["ttl_ms"]}
      CommitCursors {$S,"cursors":[{$T,"reader":"ana","sequenceId":1}]}
      GetCursors {$S,"reader":"ana","timelines":[$I]}
      ListCursors {$S,$T}
      CountUnread {$S,"reader":"ana","timelines":[$I]}
      Delete {$S,$T,"sequenceId":3}
      Trim {$S,$T,"throughSequenceId":1}
      DeleteMeta {$S,$T}
      DeleteTimeline {$S,$T}
      DropStore {"name":$N}
      """;

  private static final String MESSAGE =
      """
      {"fields":{"text":{"stringValue":"天气 \\"😀\\"\\n"},"n":{"int64Value":"-9007199254740993"},
      "b":{"bytesValue":"AP8="},"at":{"geoPointValue":{"latitude":0.1}}}}
      """;

  /** Fields that differ from store to store, or from moment to moment. */
  private static final String FLEETING = ".*(_ms|_token|store_id|partition_id|_micros)";

  @TempDir private static Path directory;
  private static TestNode node;
  private static Caller http;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory);
    http = new Caller(node);
  }

  @AfterAll
  static void stop() {
    http.close();
    node.close();
  }

  @Test
  void h1RepliesAreThoseOfGrpc() throws Exception {
    for (String line : DIALOGUE.lines().toList()) {
      MethodDescriptor method = Contract.method(line.substring(0, line.indexOf(' ')));
      Object expected = byGrpc(method, request(method, line, "store_grpc"));
      assertThat(expected).as(line).isInstanceOf(Message.class);
      for (Codec codec : Codec.values()) {
        String store = "store_" + codec.name().toLowerCase(Locale.ROOT);
        Object answer = byHttp(method, request(method, line, store), codec);
        assertThat(answer).as(line).isInstanceOf(Message.class);
        assertThat(lasting((Message) answer).toString().replace(store, "store_grpc"))
            .as("%s as %s", line, codec)
            .isEqualTo(lasting((Message) expected).toString());
      }
      if (method.getName().equals("CreateStore")) {
        List.of("store_grpc", "store_json", "store_proto").forEach(SameAsGrpcTest::awaitIndexes);
      }
    }
  }

  @Test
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

  private static void awaitIndexes(String store) {
    for (String name : List.of("SearchMessages", "SearchMeta")) {
      MethodDescriptor search = Contract.method(name);
      await()
          .atMost(Caller.PATIENCE)
          .pollDelay(Duration.ZERO)
          .until(() -> byGrpc(search, request(search, " {$S}", store)) instanceof Message);
    }
  }

  private static Message request(MethodDescriptor method, String line, String store)
      throws Exception {
    String json =
        line.substring(line.indexOf(' '))
            .replace("$S", "\"store\":$N")
            .replace("$N", "\"" + store + "\"")
            .replace("$T", "\"timeline\":$I")
            .replace("$I", Caller.timeline("c"))
            .replace("$M", MESSAGE);
    return Caller.parse(json, DynamicMessage.newBuilder(method.getInputType())).build();
  }

  private static Message lasting(Message message) {
    Message.Builder kept = message.toBuilder().clear();
    for (Map.Entry<FieldDescriptor, Object> set : message.getAllFields().entrySet()) {
      FieldDescriptor field = set.getKey();
      if (set.getValue() instanceof List<?> values) {
        values.forEach(v -> kept.addRepeatedField(field, v instanceof Message m ? lasting(m) : v));
      } else if (!field.getName().matches(FLEETING)) {
        kept.setField(field, set.getValue() instanceof Message m ? lasting(m) : set.getValue());
      }
    }
    return kept.build();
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
