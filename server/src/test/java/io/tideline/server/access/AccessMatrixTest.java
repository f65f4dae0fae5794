package io.tideline.server.access;

import static io.tideline.proto.v1.Right.RIGHT_APPEND;
import static io.tideline.proto.v1.Right.RIGHT_EDIT;
import static io.tideline.proto.v1.Right.RIGHT_MANAGE;
import static io.tideline.proto.v1.Right.RIGHT_MONITOR;
import static io.tideline.proto.v1.Right.RIGHT_OPERATE;
import static io.tideline.proto.v1.Right.RIGHT_READ;
import static io.tideline.server.access.Callers.on;
import static io.tideline.server.access.Callers.service;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServiceResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.node.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Calls every method that a node serves, as every kind of caller, about his own and another store.
 * What happens must be the table in docs/security.md.
 */
final class AccessMatrixTest {
  /** There is no such store, so those who may do harm do none. */
  private static final String OWN = "own_store";

  private static final String OTHER = "other";
  private static final String STRANGER = "nobody";

  @TempDir private Path directory;

  @Test
  void s8EveryMethodAnswersEveryCallerAsTheDocsSay() throws Exception {
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(directory.resolve("data"), InstantSource.system())) {
      node.createStore(OTHER, SequenceMode.SEQUENCE_MODE_DENSE);
      Map<String, Channel> all = callers(callers, node);

      Map<String, Set<String>> methodsByRow = new TreeMap<>();
      for (MethodDescriptor<?, ?> method : served(node)) {
        MethodRule rule = MethodRule.of(method);
        List<String> cells = new ArrayList<>(List.of(needs(rule)));
        for (Map.Entry<String, Channel> caller : all.entrySet()) {
          cells.add(cell(method, rule, caller.getKey(), caller.getValue()));
        }
        methodsByRow
            .computeIfAbsent(String.join(" | ", cells), row -> new TreeSet<>())
            .add(name(method, rule));
      }

      List<String> table = new ArrayList<>();
      table.add("| methods | need | " + String.join(" | ", all.keySet()) + " |");
      methodsByRow.forEach(
          (row, methods) -> table.add("| " + String.join(" ", methods) + " | " + row + " |"));
      assertThat(documented()).containsExactlyInAnyOrderElementsOf(table);
    }
  }

  private static Map<String, Channel> callers(Callers callers, TestNode node) {
    Map<String, String> tokens = new LinkedHashMap<>();
    tokens.put("no grant", service(node, "none"));
    tokens.put("reader", service(node, "reader", on(OWN, RIGHT_READ)));
    tokens.put("writer", service(node, "writer", on("own_*", RIGHT_READ, RIGHT_APPEND)));
    tokens.put("editor", service(node, "editor", on(OWN, RIGHT_READ, RIGHT_APPEND, RIGHT_EDIT)));
    tokens.put(
        "owner",
        service(node, "owner", on(OWN, RIGHT_READ, RIGHT_APPEND, RIGHT_EDIT, RIGHT_MANAGE)));
    tokens.put("viewer", service(node, "viewer", on("", RIGHT_MONITOR)));
    tokens.put("operator", service(node, "operator", on("", RIGHT_MONITOR, RIGHT_OPERATE)));
    Map<String, Channel> all = new LinkedHashMap<>();
    all.put(STRANGER, callers.stranger(node));
    tokens.forEach((role, token) -> all.put(role, callers.bearer(node, token)));
    all.put("node", callers.certified(node, callers.certificates().node("node-2")));
    // The last, for it drops the other store.
    all.put("admin", node.channel());
    return all;
  }

  /** As the node itself lists them, so that no new service is overlooked. */
  private static List<MethodDescriptor<?, ?>> served(TestNode node) throws Exception {
    var reflection = ServerReflectionGrpc.newBlockingV2Stub(node.channel()).serverReflectionInfo();
    reflection.write(ServerReflectionRequest.newBuilder().setListServices("*").build());
    reflection.halfClose();
    List<MethodDescriptor<?, ?>> methods = new ArrayList<>();
    for (ServiceResponse service : reflection.read().getListServicesResponse().getServiceList()) {
      String type = "io." + service.getName().replace("tideline.", "tideline.proto.") + "Grpc";
      Object descriptor = Class.forName(type).getMethod("getServiceDescriptor").invoke(null);
      methods.addAll(((ServiceDescriptor) descriptor).getMethods());
    }
    return methods;
  }

  private static String needs(MethodRule rule) {
    return switch (rule.audience()) {
      case ANYBODY -> "nothing";
      case NODES -> "a node's certificate";
      case ACCOUNTS ->
          rule.need().name().substring("NEED_".length()).toLowerCase(Locale.ROOT).replace('_', ' ');
    };
  }

  private static String name(MethodDescriptor<?, ?> method, MethodRule rule) {
    if (rule.audience() == MethodRule.Audience.NODES) {
      return "`tideline.internal.v1`";
    }
    return switch (method.getServiceName()) {
      case HealthGrpc.SERVICE_NAME -> "health";
      case ServerReflectionGrpc.SERVICE_NAME -> "reflection";
      default -> method.getBareMethodName();
    };
  }

  private static String cell(
      MethodDescriptor<?, ?> method, MethodRule rule, String caller, Channel channel)
      throws Exception {
    Status.Code refusal =
        caller.equals(STRANGER) ? Status.Code.UNAUTHENTICATED : Status.Code.PERMISSION_DENIED;
    boolean mayOwn = call(method, rule, OWN, channel) != refusal;
    boolean mayOther =
        rule.isAboutAStore() ? call(method, rule, OTHER, channel) != refusal : mayOwn;
    return mayOther ? (mayOwn ? "yes" : "other") : mayOwn ? "own" : "–";
  }

  /** With a request that has nothing but the store; to nodes' methods with none at all. */
  private static Status.Code call(
      MethodDescriptor<?, ?> method, MethodRule rule, String store, Channel channel)
      throws Exception {
    CompletableFuture<Status.Code> answer = new CompletableFuture<>();
    ClientCall<byte[], byte[]> call =
        channel.newCall(
            method.toBuilder(PeerCalls.BYTES, PeerCalls.BYTES).build(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(byte[] reply) {
            answer.complete(Status.Code.OK);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            answer.complete(status.getCode());
          }
        },
        new Metadata());
    call.request(1);
    if (rule.audience() != MethodRule.Audience.NODES) {
      call.sendMessage(request(method, rule, store));
    }
    call.halfClose();
    Status.Code code = answer.get(30, TimeUnit.SECONDS);
    call.cancel("the answer is known", null);
    return code;
  }

  private static byte[] request(MethodDescriptor<?, ?> method, MethodRule rule, String store) {
    var marshaller = (MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller();
    Message.Builder request = ((Message) marshaller.getMessagePrototype()).toBuilder();
    if (rule.isAboutAStore()) {
      request.getDescriptorForType().getFields().stream()
          .filter(field -> field.getName().endsWith("store") || field.getName().equals("name"))
          .forEach(field -> request.setField(field, store));
    }
    return request.build().toByteArray();
  }

  private static List<String> documented() throws Exception {
    return Files.readAllLines(Path.of("..", "docs", "security.md")).stream()
        .dropWhile(line -> !line.startsWith("| methods |"))
        .takeWhile(line -> line.startsWith("|"))
        .filter(line -> !line.startsWith("| ---"))
        .toList();
  }
}
