package io.tideline.server.service.tail;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.tideline.manager.AccessImage;
import io.tideline.proto.internal.v1.AccessRecord;
import io.tideline.proto.v1.AccessMode;
import io.tideline.server.access.AuditLog;
import io.tideline.server.access.Doorkeeper;
import io.tideline.server.access.Permit;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When the rights of idle tails are checked, on a timer that the test runs. */
final class TailRightsTest {

  /** What the documentation promises for the end of a tail that has lost its right. */
  private static final Duration PROMISED = Duration.ofSeconds(1);

  private final List<String> checkedStores = new ArrayList<>();
  private AccessImage accounts = AccessImage.EMPTY;
  private Runnable tick;
  private Duration period;

  @Test
  void theFirstTickAfterAChangeOfAccountsChecksIdleTails(@TempDir Path directory) throws Exception {
    InstantSource clock = InstantSource.system();
    try (AuditLog audit = AuditLog.open(directory, Duration.ofDays(1), clock, clock, () -> 0)) {
      var cluster =
          new Doorkeeper.Cluster("cluster", () -> accounts, _ -> {}, _ -> false, Optional::empty);
      TailRights rights =
          new TailRights(
              new Doorkeeper(AccessMode.ACCESS_MODE_ENFORCE, cluster, clock, () -> 0, audit, 0));
      rights.lookBy(new Tails.Threads(manualTimer(), Runnable::run, clock));
      var _ = rights.watch(idleTail(), recordingPermit(), "im");
      tick.run();
      checkedStores.clear();

      tick.run();
      assertThat(checkedStores).as("without a change").isEmpty();

      accounts = AccessImage.of(List.of(), AccessRecord.getDefaultInstance());
      tick.run();
      assertThat(checkedStores).containsExactly("im");
      assertThat(period).isLessThan(PROMISED);
    }
  }

  /** Notes the one task that is scheduled with a fixed delay, and runs nothing. */
  private ScheduledExecutorService manualTimer() {
    return Reflection.newProxy(
        ScheduledExecutorService.class,
        (_, method, arguments) -> {
          assertThat(method.getName()).isEqualTo("scheduleWithFixedDelay");
          tick = (Runnable) arguments[0];
          period = Duration.of((long) arguments[2], ((TimeUnit) arguments[3]).toChronoUnit());
          return null;
        });
  }

  /** Allows every store, and notes which were asked for. */
  private Permit recordingPermit() {
    return Reflection.newProxy(
        Permit.class,
        (_, method, arguments) -> {
          assertThat(method.getName()).isEqualTo("requireStore");
          checkedStores.add((String) arguments[0]);
          return null;
        });
  }

  /** Never begun, so it needs neither a reader nor a node. */
  private static TailStream idleTail() {
    return new TailStream(null, List.of(), 0, null, null);
  }
}
