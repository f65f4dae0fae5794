package io.tideline.server.host;

import static io.tideline.server.host.ArchivedCluster.applied;
import static io.tideline.server.host.ArchivedCluster.soon;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.tideline.proto.internal.v1.RecoverStore;
import io.tideline.server.backup.replay.NotCoveredException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A store is dropped and purged before the archive has its last write. */
@Tag("long")
final class PurgedStoreArchiveTest {

  private static final String CHAT = "chat";

  @TempDir private Path directory;
  private ArchivedCluster node;
  private long archived;
  private long unarchived;

  @BeforeEach
  void writeAfterTheLastRound() throws Exception {
    node = new ArchivedCluster(directory, 1, 32L << 20);
    node.create(CHAT);
    node.append(CHAT, "a", "in the backup");
    node.backUp(() -> {});
    node.append(CHAT, "a", "archived");
    archived = node.now();
    node.startArchive(3_600_000);
    soon().until(() -> node.status().completeThroughMillis() >= archived);
    node.append(CHAT, "a", "acknowledged");
    unarchived = node.now();
    assertRefused();
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void aHeldLogIsCopiedWhole() throws Exception {
    drop();
    purge();
    archiveAgain();

    node.assertReplays(CHAT, unarchived);
  }

  /** The letters are the steps: drop, purge, restart, a round of the archive, undo the drop. */
  @ParameterizedTest
  @ValueSource(
      strings = {"rdp", "rdpr", "dpr", "drp", "drap", "rdap", "rdrap", "dauwrdp", "dauwdpr"})
  void theTimeIsWholeOrRefused(String steps) throws Exception {
    node.cutArchiveOff();
    for (char step : steps.toCharArray()) {
      switch (step) {
        case 'd' -> drop();
        case 'p' -> purge();
        case 'r' -> {
          node.cluster.stop(0);
          node.cluster.start(0);
        }
        case 'a' -> {
          archiveAgain();
          node.stopArchive();
        }
        case 'u' -> recover();
        case 'w' -> {
          node.append(CHAT, "a", "after the recovery");
          unarchived = node.now();
        }
        default -> throw new IllegalArgumentException(steps);
      }
    }
    archiveAgain();

    node.assertReplays(CHAT, archived);
    assertThat(catchThrowable(() -> node.assertReplays(CHAT, unarchived)))
        .satisfiesAnyOf(
            whole -> assertThat(whole).isNull(),
            refused -> assertThat(refused).isInstanceOf(NotCoveredException.class));
  }

  private void recover() {
    long id = node.host().catalog().image().find(CHAT).orElseThrow().storeId();
    applied(
        () ->
            node.host()
                .controller()
                .recoverStore(RecoverStore.newBuilder().setStoreId(id).build())
                .get());
  }

  private void assertRefused() {
    assertThatThrownBy(() -> node.assertReplays(CHAT, unarchived))
        .isInstanceOf(NotCoveredException.class);
  }

  private void archiveAgain() {
    node.stopArchive();
    node.startArchive(100);
    node.awaitArchived();
  }

  private void drop() {
    applied(() -> node.host().controller().dropStore(HostFixture.dropping(CHAT)).get());
  }

  private void purge() {
    var store = node.host().catalog().image().find(CHAT).orElseThrow();
    var _ = node.host().controller().purgeStore(store.storeId()).join();
    node.awaitDeleted(store.partitions().getFirst().partitionId());
  }
}
