package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CREDENTIAL_EXPIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNAUTHENTICATED;
import static io.tideline.server.access.Callers.access;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.scan;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.tideline.proto.v1.Right;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The clock of a closed node on its own was wrong for one change of the catalog. */
final class WrongClockAccessTest {
  private static final String INBOXES = "inboxes";
  private static final long HOUR_MILLIS = Duration.ofHours(1).toMillis();
  private static final long MONTH_MILLIS = Duration.ofDays(31).toMillis();

  private final AtomicLong ahead = new AtomicLong();
  private final InstantSource clock =
      () -> InstantSource.system().instant().plusMillis(ahead.get());

  @Test
  void tokensAndRevocationsGoByTheClockThatWasSetRight(@TempDir Path directory) throws Exception {
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(directory.resolve("data"), clock)) {
      node.createStore(INBOXES, SequenceMode.SEQUENCE_MODE_DENSE);
      TestIssuer app = TestIssuer.create(node, "app", clock, TestIssuer.own(INBOXES));
      ahead.set(MONTH_MILLIS);
      var _ = Callers.service(node, "reader", Callers.on(INBOXES, Right.RIGHT_READ));
      ahead.set(0);

      String ofAnHour = Callers.token(node, "reader", HOUR_MILLIS);
      String stolen = app.token("c");
      var _ = access(node.channel()).revokeUser(app.revoking("c"));
      // A later revocation by a clock that is behind takes nothing back.
      ahead.set(-HOUR_MILLIS);
      var _ = access(node.channel()).revokeUser(app.revoking("c"));
      ahead.set(0);
      assertRefused(
          ERROR_REASON_UNAUTHENTICATED, () -> scan(callers.bearer(node, stolen), INBOXES));
      assertThat(scan(callers.bearer(node, ofAnHour), INBOXES)).isZero();

      ahead.set(2 * HOUR_MILLIS);
      assertAll(
          () ->
              assertRefused(
                  ERROR_REASON_CREDENTIAL_EXPIRED,
                  () -> scan(callers.bearer(node, ofAnHour), INBOXES)),
          () -> assertThat(scan(callers.bearer(node, app.token("c")), INBOXES)).isZero());
    }
  }

  @Test
  void revocationsByAClockThatWasAheadLockNobodyElseOut(@TempDir Path directory) throws Exception {
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(directory.resolve("data"), clock)) {
      node.createStore(INBOXES, SequenceMode.SEQUENCE_MODE_DENSE);
      TestIssuer app = TestIssuer.create(node, "app", clock, TestIssuer.own(INBOXES));
      String stolen = app.token("a");
      for (String user : List.of("a", "b")) {
        ahead.addAndGet(MONTH_MILLIS);
        var _ = access(node.channel()).revokeUser(app.revoking(user));
      }
      ahead.set(0);

      assertThat(scan(callers.bearer(node, app.token("c")), INBOXES)).isZero();
      assertRefused(
          ERROR_REASON_UNAUTHENTICATED, () -> scan(callers.bearer(node, stolen), INBOXES));
    }
  }
}
