package io.tideline.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.AsyncTail;
import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.Tail;
import io.tideline.client.TailEvent;
import io.tideline.client.TailSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TlsOptions;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Java client's tails on a real node, while the tokens of their user end. */
final class UserTailsTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  @TempDir private Path directory;

  @Test
  void s16TailsGoOnWithTheSuppliersNextTokenAndGetEachIdOnce() throws Exception {
    AtomicLong aheadMillis = new AtomicLong();
    InstantSource clock = () -> InstantSource.system().instant().plusMillis(aheadMillis.get());
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(directory.resolve("data"), clock)) {
      node.createStore("talks", SequenceMode.SEQUENCE_MODE_DENSE);
      TestIssuer.createPairs(node, TestIssuer.MEMBERSHIPS, StoreOptions.getDefaultInstance());
      TestIssuer app = TestIssuer.create(node, "app", clock, TestIssuer.member("talks"));
      TestIssuer.join(node, "ana", "group", node.append("talks", "group", "before her time"), null);
      AtomicReference<String> token = new AtomicReference<>(app.token("ana"));
      TailSpec spec = TailSpec.builder("talks").fromFirst(Identifier.of("group")).build();
      List<Long> pulled = new ArrayList<>();
      List<Long> pushed = new CopyOnWriteArrayList<>();

      try (TidelineClient client =
              TidelineClient.builder()
                  .addresses(node.server().info().address().grpcAddress())
                  .tls(TlsOptions.trusting(callers.certificates().ca()))
                  .token(token::get)
                  .build();
          Tail tail = client.tail(spec);
          AsyncTail async =
              client.tailAsync(
                  spec, event -> CompletableFuture.completedFuture(pushed.addAll(ids(event))))) {
        for (int life = 0; life < 3; life++) {
          node.append("talks", "group", "one");
          long last = node.append("talks", "group", "two");
          while (!pulled.contains(last)) {
            pulled.addAll(ids(tail.next(PATIENCE).orElseThrow()));
          }
          await().atMost(PATIENCE).until(() -> pushed.contains(last));
          aheadMillis.addAndGet((TestIssuer.TTL_SECONDS + 60) * 1_000);
          if (life < 2) {
            token.set(app.token("ana"));
          }
        }
        node.append("talks", "group", "the supplier has no other token");

        assertThat(pulled)
            .isEqualTo(LongStream.rangeClosed(2, 7).boxed().toList())
            .isEqualTo(pushed);
        assertThatThrownBy(
                () -> {
                  while (true) {
                    assertThat(ids(tail.next(PATIENCE).orElseThrow())).isEmpty();
                  }
                })
            .isInstanceOfSatisfying(
                TidelineException.class,
                e -> assertThat(e.code()).isEqualTo(ErrorCode.CREDENTIAL_EXPIRED));
        assertThat(async.ended()).failsWithin(PATIENCE);
      }
    }
  }

  private static List<Long> ids(TailEvent event) {
    return event instanceof TailEvent.Entries news
        ? news.result().entries().stream().map(Entry::sequenceId).toList()
        : List.of();
  }
}
