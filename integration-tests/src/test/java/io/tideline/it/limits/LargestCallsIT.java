package io.tideline.it.limits;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.Refusal;
import io.tideline.it.harness.ServerProcess;
import io.tideline.proto.v1.AccessServiceGrpc;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.BackupServiceGrpc;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.RestoreServiceGrpc;
import io.tideline.proto.v1.SearchServiceGrpc;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.proto.v1.TimelineServiceGrpc;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * No caller can stop a node: each method is called with the largest request that it allows, alone
 * and by many at once, on a heap of 512 MiB. Each call is answered, or refused by name, and others
 * are served meanwhile.
 */
@Tag("slow")
class LargestCallsIT {

  private static final List<ServiceDescriptor> SERVICES =
      List.of(
          StoreServiceGrpc.getServiceDescriptor(),
          TimelineServiceGrpc.getServiceDescriptor(),
          MetaServiceGrpc.getServiceDescriptor(),
          CursorServiceGrpc.getServiceDescriptor(),
          ErasureServiceGrpc.getServiceDescriptor(),
          HistoryServiceGrpc.getServiceDescriptor(),
          BackupServiceGrpc.getServiceDescriptor(),
          RestoreServiceGrpc.getServiceDescriptor(),
          SearchServiceGrpc.getServiceDescriptor(),
          AccessServiceGrpc.getServiceDescriptor(),
          AdminServiceGrpc.getServiceDescriptor());

  private static final boolean FULL = "full".equals(System.getProperty("tideline.scale"));

  /** Their requests are all in this process's memory too. */
  private static final int AT_ONCE = FULL ? 64 : 16;

  private static final int LARGE_TIMELINES = FULL ? 700 : 60;
  private static final int FILTERED_ROWS = FULL ? 1_000 : 20;

  /** For an answer to each of the many: they take turns. */
  private static final int DEADLINE_SECONDS = 30;

  /**
   * At the full size no more than a second. The small size also runs on machines that do other
   * things as well: there it tells a busy node from one that serves nobody else.
   */
  private static final long OTHERS_P99_MILLIS_MAX = FULL ? 1_000 : 5_000;

  @RegisterExtension final Nodes nodes = new Nodes();

  private ServerProcess node;

  /** How a call ended. */
  private record Outcome(String text, boolean isExhausted) {}

  @BeforeEach
  void startNode() {
    node = nodes.start(NodeConfig.defaults());
    LargestRequests.prepare(node.wire(), LARGE_TIMELINES, FILTERED_ROWS);
  }

  @Test
  void everyCallIsAnsweredOrRefusedByNameAndOthersAreServed() throws Exception {
    LargestRequests requests = LargestRequests.create();
    Map<String, Long> slow = new TreeMap<>();
    try (OtherCaller others = new OtherCaller(node)) {
      for (ServiceDescriptor service : SERVICES) {
        for (MethodDescriptor<?, ?> method : service.getMethods()) {
          if (!method.getType().clientSendsOneMessage()) {
            continue; // It carries calls of the other methods.
          }
          Message request = requests.of(method.getFullMethodName());
          assertThat(alone(method, request))
              .as(method.getFullMethodName())
              .matches(outcome -> !outcome.isExhausted(), "there is room for it");
          var _ = others.p99Millis();
          long start = System.nanoTime();
          Map<String, Integer> outcomes = new TreeMap<>();
          for (Outcome outcome : call(method, request, AT_ONCE)) {
            outcomes.merge(outcome.text(), 1, Integer::sum);
          }
          Optional<Message> projected = FULL ? LargestRequests.idsOnly(request) : Optional.empty();
          if (projected.isPresent()) {
            for (Outcome outcome : call(method, projected.get(), AT_ONCE)) {
              outcomes.merge("ids only: " + outcome.text(), 1, Integer::sum);
            }
          }
          long p99 = others.p99Millis();
          System.out.printf(
              "%-40s %,6d ms, others' p99 %,5d ms: %s%n",
              method.getFullMethodName(), (System.nanoTime() - start) / 1_000_000, p99, outcomes);
          if (p99 > OTHERS_P99_MILLIS_MAX) {
            slow.put(method.getFullMethodName(), p99);
          }
          assertThat(node.isAlive()).as("after %s", method.getFullMethodName()).isTrue();
          assertThat(others.problem()).as("after %s", method.getFullMethodName()).isEmpty();
        }
      }
    }
    assertThat(slow).as("p99 of others in ms, by what was called meanwhile").isEmpty();
    assertThat(node.log()).doesNotContain("OutOfMemoryError").doesNotContain("defect of this");
  }

  @EnabledIfSystemProperty(named = "tideline.scale", matches = "full")
  @Test
  void searchesThatPassManyLongNamesAreAnsweredOrRefusedByName() throws Exception {
    LargestSearches.prepareLongNames(node.wire());
    for (Message request : LargestSearches.overLongNames()) {
      var _ = call(SearchServiceGrpc.getSearchMessagesMethod(), request, AT_ONCE);
      assertThat(node.isAlive()).as("after %s", request).isTrue();
    }
    assertThat(node.log()).doesNotContain("OutOfMemoryError").doesNotContain("defect of this");
  }

  /** How one such call ends, once there is room: what was written before is still on its way. */
  private Outcome alone(MethodDescriptor<?, ?> method, Message request) throws Exception {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(DEADLINE_SECONDS);
    Outcome outcome = call(method, request, 1).getFirst();
    while (outcome.isExhausted() && System.nanoTime() < end) {
      outcome = call(method, request, 1).getFirst();
    }
    return outcome;
  }

  private List<Outcome> call(MethodDescriptor<?, ?> method, Message request, int count)
      throws Exception {
    List<ClientCall<Message, Integer>> calls = new ArrayList<>();
    List<CompletableFuture<Outcome>> outcomes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ClientCall<Message, Integer> call =
          node.wire()
              .channel()
              .newCall(
                  sizes(method),
                  CallOptions.DEFAULT.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS));
      calls.add(call);
      outcomes.add(begin(call, request));
    }
    List<Outcome> ended = new ArrayList<>();
    for (CompletableFuture<Outcome> outcome : outcomes) {
      ended.add(outcome.get(2 * DEADLINE_SECONDS, TimeUnit.SECONDS));
    }
    // A tail does not end by itself.
    calls.forEach(call -> call.cancel("answered", null));
    return ended;
  }

  private static CompletableFuture<Outcome> begin(
      ClientCall<Message, Integer> call, Message request) {
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(Integer size) {
            outcome.complete(new Outcome("answered", false));
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            try {
              outcome.complete(refused(status, trailers));
            } catch (AssertionError e) {
              outcome.completeExceptionally(e);
            }
          }
        },
        new Metadata());
    call.sendMessage(request);
    call.halfClose();
    call.request(1);
    return outcome;
  }

  private static Outcome refused(Status status, Metadata trailers) {
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return new Outcome("deadline", false);
    }
    Refusal refusal = Refusal.of(new StatusRuntimeException(status, trailers));
    assertThat(refusal.reason()).isNotEqualTo(ErrorReason.ERROR_REASON_INTERNAL);
    return new Outcome(
        refusal.reason().name().substring("ERROR_REASON_".length()),
        refusal.code() == Status.Code.RESOURCE_EXHAUSTED);
  }

  /** The method as one whose replies are only measured. */
  private static MethodDescriptor<Message, Integer> sizes(MethodDescriptor<?, ?> method) {
    return MethodDescriptor.<Message, Integer>newBuilder()
        .setType(method.getType())
        .setFullMethodName(method.getFullMethodName())
        .setRequestMarshaller(
            new MethodDescriptor.Marshaller<>() {
              @Override
              public InputStream stream(Message request) {
                return new ByteArrayInputStream(request.toByteArray());
              }

              @Override
              public Message parse(InputStream stream) {
                throw new UnsupportedOperationException("a client does not read requests");
              }
            })
        .setResponseMarshaller(
            new MethodDescriptor.Marshaller<>() {
              @Override
              public InputStream stream(Integer reply) {
                throw new UnsupportedOperationException("a client does not send replies");
              }

              @Override
              public Integer parse(InputStream stream) {
                try {
                  return stream.readAllBytes().length;
                } catch (IOException e) {
                  throw new UncheckedIOException(e);
                }
              }
            })
        .build();
  }
}
