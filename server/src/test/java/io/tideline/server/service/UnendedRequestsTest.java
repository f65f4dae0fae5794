package io.tideline.server.service;

import static io.tideline.server.service.search.Searches.metric;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.Transient;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A caller fills the memory for arriving requests with calls that he never ends. */
final class UnendedRequestsTest {

  private static final int CALLS = 8;

  @ParameterizedTest
  @ValueSource(strings = {"append", "tail"})
  void theyMakeRoomForOthersAndAreToldWhy(String method, @TempDir Path directory) throws Exception {
    try (TestNode node = TestNode.start(directory)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      int bytes =
          Math.toIntExact(metric(node, "tideline_calls_arriving_limit_bytes") / CALLS) - 100;
      String large = "x".repeat(bytes);
      CompletableFuture<Status> first = new CompletableFuture<>();
      for (int i = 0; i < CALLS; i++) {
        switch (method) {
          case "append" ->
              begin(
                  node,
                  TimelineServiceGrpc.getAppendMethod(),
                  AppendRequest.newBuilder().setStore(large).build(),
                  first);
          case "tail" ->
              begin(
                  node,
                  TimelineServiceGrpc.getTailMethod(),
                  TailRequest.newBuilder().setStore(large).build(),
                  first);
          default -> throw new IllegalArgumentException(method);
        }
      }
      await().until(() -> metric(node, "tideline_calls_arriving_bytes") > CALLS * bytes);

      // Does not fit beside them.
      String text = "y".repeat(100_000);
      assertThat(node.appendDespite(Transient.NO_LEADER.or(Transient.OVERLOAD), "im", "a", text))
          .isOne();
      // An honest caller looks the same while his call waits for a thread.
      assertThat(first.get(30, TimeUnit.SECONDS).getCode())
          .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    }
  }

  private static <Q, R> void begin(
      TestNode node, MethodDescriptor<Q, R> method, Q request, CompletableFuture<Status> end) {
    // Of a method with one request, gRPC would send that together with the end.
    ClientCall<Q, R> call =
        node.channel()
            .newCall(
                method.toBuilder().setType(MethodDescriptor.MethodType.BIDI_STREAMING).build(),
                CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    call.sendMessage(request);
  }
}
