package io.tideline.server.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.net.HostAndPort;
import io.tideline.lsm.KeyRange;
import io.tideline.server.raft.ThinLink;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class SlowTransferTest {

  /** A whole chunk takes four seconds, and a call may take three. */
  private static final long BYTES_PER_SECOND = TransferLimits.CHUNK_BYTES_MAX / 4;

  private static final TransferLimits LIMITS =
      new TransferLimits(8, 2, 4, TransferLimits.CHUNK_BYTES_MAX, 0, 60_000, 3_000, 0);

  @TempDir Path directory;

  @Test
  void aSnapshotCrossesALinkOnWhichNoWholeChunkArrivesInTime() throws Exception {
    try (TransferFixture fixture = new TransferFixture(directory, LIMITS, 8 << 20);
        ThinLink link =
            new ThinLink(
                new InetSocketAddress(
                    "127.0.0.1", HostAndPort.fromString(fixture.address).getPort()));
        SnapshotTransfers receiver =
            new SnapshotTransfers(
                fixture.files,
                directory.resolve("receiver/t"),
                "localhost:1",
                link.address()::equals,
                LIMITS)) {
      fixture.writeRun(2_200);
      link.limit(BYTES_PER_SECOND);
      Path copy = directory.resolve("receiver/7");
      try (SnapshotOffer offer = fixture.sender.offer(TransferFixture.PARTITION, fixture.engine)) {
        String uri = offer.uri().replace(fixture.address, link.address());

        FetchResult result = receiver.fetch(TransferFixture.PARTITION, uri, copy).join();

        assertThat(result).isInstanceOf(FetchResult.Arrived.class);
        ((FetchResult.Arrived) result).snapshot().install();
      }
      assertThat(receiver.receivedBytes()).isGreaterThan(TransferLimits.CHUNK_BYTES_MAX);
      assertThat(fixture.hash(copy)).isEqualTo(fixture.engine.rangeHash(KeyRange.ALL));
    }
  }
}
