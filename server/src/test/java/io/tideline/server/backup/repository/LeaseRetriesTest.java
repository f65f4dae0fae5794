package io.tideline.server.backup.repository;

import static io.tideline.server.backup.repository.RepositoryFixture.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.backup.storage.MockServer;
import io.tideline.server.backup.storage.ObjectStore;
import io.tideline.server.backup.storage.TargetException.Kind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class LeaseRetriesTest {

  /** Once the lease has lapsed, a new backup may rely on the table. */
  @Test
  void aPrunesRetriesEndBeforeItsLeaseLapses() throws Exception {
    try (MockServer server = new MockServer()) {
      ObjectStore store = server.storeOfJob();
      try (Lease lease = Lease.announce(store, server.time, Lease.Purpose.PRUNE)) {
        server.answer(MockServer.SLOW_DOWN);
        assertFails(Kind.UNAVAILABLE, () -> lease.whileHeld(() -> store.delete("tables/a")));
      }
      assertThat(server.time.millis()).isStrictlyBetween(Lease.TRUST_MILLIS, Lease.LAPSE_MILLIS);
    }
  }
}
