package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY_TAILS;
import static io.tideline.server.access.Callers.access;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.timelines;
import static io.tideline.server.access.TestIssuer.own;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Channel;
import io.grpc.Context;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.Grant;
import io.tideline.proto.v1.Right;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TailResponse;
import io.tideline.proto.v1.UserLimits;
import io.tideline.server.Transient;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How accounts and issuers share a node's room for tails. */
final class TailSharesTest {
  private static final String PAIRS = "pairs";

  private final List<Context.CancellableContext> opened = new CopyOnWriteArrayList<>();

  @Test
  void tailsOfAnAccountOrOfManyUsersLeaveRoomForOthers(@TempDir Path directory) throws Exception {
    InstantSource clock = InstantSource.system();
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(directory.resolve("data"), clock, "memory.call_bytes=8MiB")) {
      TestIssuer.createPairs(node, PAIRS, StoreOptions.getDefaultInstance());
      Grant read = Callers.on(PAIRS, Right.RIGHT_READ);
      Channel greedy = callers.bearer(node, Callers.service(node, "greedy", read));
      Channel modest = callers.bearer(node, Callers.service(node, "modest", read));
      TestIssuer app = TestIssuer.create(node, "app", clock, own(PAIRS));
      // So that one stands for many.
      UserLimits.Builder many =
          UserLimits.newBuilder().setTails(1_000).setBurst(1_000).setBytesPerSecond(100 << 20);
      var _ = access(node.channel()).alterIssuer(app.alter().setLimits(many).build());

      tailUntilRefused(greedy, "c");
      assertThat(openTail(modest, "c", 100).hasHeartbeat()).isTrue();
      assertThat(openTail(callers.bearer(node, app.token("c")), "c", 100).hasHeartbeat()).isTrue();

      tailUntilRefused(callers.bearer(node, app.token("d")), "d");
      assertThat(openTail(modest, "c", 100).hasHeartbeat()).isTrue();
      assertThat(openTail(callers.bearer(node, app.token("e")), "e", 1).hasHeartbeat())
          .as("a small tail of another user of that issuer")
          .isTrue();

      opened.forEach(Context.CancellableContext::close);
      await()
          .ignoreExceptionsMatching(
              Transient.reasons(
                  ErrorReason.ERROR_REASON_TOO_MANY_TAILS,
                  ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES))
          .until(() -> openTail(greedy, "c", 1_000).hasHeartbeat());
      opened.forEach(Context.CancellableContext::close);
    }
  }

  /** With ever smaller ones, down to some kilobytes. */
  private void tailUntilRefused(Channel channel, String user) {
    for (int timelines : List.of(1_000, 100, 10)) {
      assertRefused(
          ERROR_REASON_TOO_MANY_TAILS,
          () -> {
            for (int i = 0; i < 200; i++) {
              var _ = openTail(channel, user, timelines);
            }
          });
    }
  }

  /** Of absent timelines with long names; its first reply. It stays open. */
  private TailResponse openTail(Channel channel, String user, int timelines) {
    TailRequest.Builder request = TailRequest.newBuilder().setStore(PAIRS);
    for (int i = 0; i < timelines; i++) {
      request.addPositionsBuilder().setTimeline(TestIssuer.pair(user, i + "-".repeat(230)));
    }
    Context.CancellableContext reader = Context.current().withCancellation();
    opened.add(reader);
    Context before = reader.attach();
    try {
      return timelines(channel).tail(request.build()).next();
    } finally {
      reader.detach(before);
    }
  }
}
