package io.tideline.server.node;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Iterators;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.stub.ClientCalls;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.Transient;
import io.tideline.server.cluster.PeerCalls;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** One caller's way through lines of {@link SampleRequests}, with stores and names of its own. */
public final class SampleDialogue {

  private static final String MESSAGE =
      """
      {"fields":{"text":{"stringValue":"天气 \\"😀\\"\\n"},"n":{"int64Value":"-9007199254740993"},
      "b":{"bytesValue":"AP8="},"at":{"geoPointValue":{"latitude":0.1}}}}
      """;

  /** As in a string of JSON. */
  private static final String PUBLIC_KEY =
      """
      -----BEGIN PUBLIC KEY-----
      MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE6IutlOvn3hQsJio6X5xY5jFOR/kv
      YWQQetSX8KBuKeIqrpY5mZyXboFU41MgWcXAyaXuj5wFd5/NsDJoSPKEoQ==
      -----END PUBLIC KEY-----
      """
          .replace("\n", "\\n");

  /** Fields that differ from way to way, or from moment to moment. */
  private static final Pattern FLEETING =
      Pattern.compile(
          "(?!ttl_).*(_ms|_micros|token|token_id|secret|access_key_id|store_id|partition_id)"
              + "|(disk_|free_|log_|memtable_|table_)?bytes|(table_)?files"
              + "|applied_index|flushed_index|backlog|load|scrub|warnings"
              + "|member_version|position|(delivery|stream|lease)_id");

  private static final Pattern EARLIER_FIELD = Pattern.compile("<(\\w+)\\.([\\w.]+)>");

  /** Ends only what hangs. */
  private static final long DEADLINE_SECONDS = 120;

  private static final Predicate<Throwable> NOT_YET =
      Transient.NO_LEADER.or(
          Transient.reasons(
              ErrorReason.ERROR_REASON_INDEX_REBUILDING,
              ErrorReason.ERROR_REASON_ERASURE_RUNNING,
              ErrorReason.ERROR_REASON_DELIVERY_BACKLOG));

  private final String name;
  private final List<String> splitPoints;
  private final Map<String, Message> lastReplies = new HashMap<>();

  /**
   * @param name begins the names of all that it creates
   * @param splitPoints of its stores, by their first field
   */
  public SampleDialogue(String name, List<String> splitPoints) {
    this.name = name;
    this.splitPoints = splitPoints;
  }

  /** The name of a line's method. */
  public static String methodOf(String line) {
    return line.substring(0, line.indexOf(' '));
  }

  /** An identifier of one string, as JSON. */
  public static String timeline(String name) {
    return "{\"fields\":[{\"stringValue\":\"" + name + "\"}]}";
  }

  public Message request(String line, Descriptor type) throws InvalidProtocolBufferException {
    String json =
        EARLIER_FIELD
            .matcher(line.substring(line.indexOf(' ')))
            .replaceAll(found -> earlier(found.group(1), found.group(2)))
            .replace("$D", "\"store\":\"$P_chat\"")
            .replace("$P", name)
            .replace("$U", "{\"stringValue\":\"ana\"}")
            .replace("$S", "\"store\":$N")
            .replace("$N", "\"" + name + "\"")
            .replace("$O", "\"" + name + "_other\"")
            .replace("$T", "\"timeline\":$I")
            .replace("$I", timeline("c"))
            .replace("$V", "{\"stringValue\":\"x\"}")
            .replace("$K", "\"" + PUBLIC_KEY + "\"")
            .replace("$X", partitions(""))
            .replace("$W", partitions(",{\"stringValue\":\"c\"}"))
            .replace("$M", MESSAGE);
    DynamicMessage.Builder request = DynamicMessage.newBuilder(type);
    JsonFormat.parser().merge(json, request);
    return request.build();
  }

  /**
   * Calls by gRPC, and again while it is told to wait. Of a tail it returns the first reply, and of
   * a job the last.
   */
  public Message call(Channel channel, MethodDescriptor<?, ?> method, String line) {
    return await(line)
        .atMost(Duration.ofSeconds(DEADLINE_SECONDS))
        .pollDelay(Duration.ZERO)
        .pollInSameThread()
        .ignoreExceptionsMatching(NOT_YET)
        .until(() -> callOnce(channel, method, line), Objects::nonNull);
  }

  private Message callOnce(Channel channel, MethodDescriptor<?, ?> method, String line)
      throws Exception {
    var proto =
        ((ProtoMethodDescriptorSupplier) method.getSchemaDescriptor()).getMethodDescriptor();
    byte[] request = request(line, proto.getInputType()).toByteArray();
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
    var raw = method.toBuilder(PeerCalls.BYTES, PeerCalls.BYTES).build();
    try (Context.CancellableContext context = Context.current().withCancellation()) {
      Iterator<byte[]> replies =
          context.call(
              () -> ClientCalls.blockingServerStreamingCall(channel, raw, options, request));
      byte[] reply =
          proto.getName().startsWith("Tail") ? replies.next() : Iterators.getLast(replies);
      return (Message) method.parseResponse(new ByteArrayInputStream(reply));
    }
  }

  /** Keeps a line's reply for later lines. Returns what another dialogue must have heard too. */
  public String heard(String line, Message reply) {
    lastReplies.put(methodOf(line), reply);
    return lasting(reply).toString().replace(name, "NAME");
  }

  private String partitions(String furtherFields) {
    return splitPoints.stream()
        .map(point -> timeline(point).replace("]", furtherFields + "]"))
        .collect(Collectors.joining(",", "\"initialPartitions\":{\"splitPoints\":[", "]}"));
  }

  private String earlier(String method, String path) {
    Object value = requireNonNull(lastReplies.get(method), method);
    for (String step : path.split("\\.", -1)) {
      value =
          value instanceof Message message
              ? message.getField(message.getDescriptorForType().findFieldByName(step))
              : ((List<?>) value).get(Integer.parseInt(step));
    }
    return value.toString();
  }

  private static Message lasting(Message message) {
    if (message.getDescriptorForType().getOptions().getMapEntry()
        && FLEETING
            .matcher(message.getAllFields().values().iterator().next().toString())
            .matches()) {
      return message.getDefaultInstanceForType();
    }
    Message.Builder kept = message.toBuilder().clear();
    for (Map.Entry<FieldDescriptor, Object> set : message.getAllFields().entrySet()) {
      FieldDescriptor field = set.getKey();
      if (FLEETING.matcher(field.getName()).matches()) {
        continue;
      }
      if (set.getValue() instanceof List<?> values) {
        values.forEach(v -> kept.addRepeatedField(field, v instanceof Message m ? lasting(m) : v));
      } else {
        kept.setField(field, set.getValue() instanceof Message m ? lasting(m) : set.getValue());
      }
    }
    return kept.build();
  }
}
