package io.tideline.server.log;

import static io.tideline.server.log.GroupLog.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.fs.DiskFullException;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.lsm.testing.CrashFileSystem;
import io.tideline.lsm.testing.DelegatingFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ZeroFillTest {

  private static final int SEGMENT_BYTES = 1 << 20;
  private static final GroupLogOptions OPTIONS =
      LogFixture.DETERMINISTIC.withSegmentBytes(SEGMENT_BYTES).withSoftLimitBytes(1L << 30);

  private final Random random = new Random(1);
  private final List<byte[]> appended = new ArrayList<>();
  private final AtomicLong zeroBytes = new AtomicLong();
  private final AtomicLong refusals = new AtomicLong();
  private volatile boolean refusesZeros;
  private CrashFileSystem disk;
  private GroupLog log;

  @BeforeEach
  void openLog() throws IOException {
    disk = LogFixture.newDisk(CrashFileSystem.Order.ARBITRARY);
    log = LogFixture.open(new ZeroCounter(), OPTIONS);
  }

  @AfterEach
  void closeLog() throws IOException {
    log.close();
  }

  @Test
  void largeBatchesAreWrittenOnceAlsoWithSmallOnesAmongThem() throws IOException {
    for (int round = 0; round < 20; round++) {
      append(1, ZeroFill.SMALL_BATCH_BYTES);
      append(ZeroFill.SMALL_BATCHES - 1, 200);
    }
    assertThat(zeroBytes).hasValue(0);
  }

  @Test
  void manySmallBatchesShareOneFill() throws IOException {
    append(500, 200);
    assertThat(zeroBytes).hasValue(ZeroFill.AHEAD_BYTES);
  }

  @Test
  void eachSegmentIsFilledAtMostOnceAndKeepsItsSizeAndEntries() throws IOException {
    while (!disk.exists(segment(3))) {
      append(1, 1 + random.nextInt(20_000));
    }
    assertThat(zeroBytes.get()).isBetween(3L * SEGMENT_BYTES / 2, 5L * SEGMENT_BYTES / 2);
    assertThat(disk.size(segment(1))).isEqualTo(SEGMENT_BYTES);
    assertEntriesSurviveACrash();
  }

  @Test
  void diskThatHasNoRoomForZerosStillTakesEntries() throws IOException {
    refusesZeros = true;
    append(50, 200);
    assertThat(refusals).hasPositiveValue();
    assertEntriesSurviveACrash();
  }

  private static Path segment(long number) {
    return LogFixture.DIRECTORY.resolve(LogFormat.segmentName(number));
  }

  private void append(int batches, int bytes) throws IOException {
    for (int i = 0; i < batches; i++) {
      byte[] payload = new byte[bytes];
      random.nextBytes(payload);
      appended.add(payload);
      await(log.group(1).append(appended.size(), List.of(new LogEntry(1, 0, payload))));
    }
  }

  private void assertEntriesSurviveACrash() throws IOException {
    try (GroupLog recovered = LogFixture.open(disk.crashClone(0, 0), OPTIONS)) {
      assertThat(recovered.group(1).lastIndex()).isEqualTo(appended.size());
      for (int i = 0; i < appended.size(); i++) {
        assertThat(recovered.group(1).read(i + 1).payload()).isEqualTo(appended.get(i));
      }
    }
  }

  /** Counts or refuses writes that consist of zeros. */
  private final class ZeroCounter extends DelegatingFileSystem {

    @Override
    protected FileSystem delegate() {
      return disk;
    }

    @Override
    public StorageFile open(Path path, Mode mode) throws IOException {
      return new DelegatingFile(disk.open(path, mode)) {
        @Override
        public void write(ByteBuffer src, long position) throws IOException {
          if (src.equals(ByteBuffer.allocate(src.remaining()))) {
            if (refusesZeros) {
              refusals.incrementAndGet();
              throw new DiskFullException(path.getParent(), 0, "write", null);
            }
            zeroBytes.addAndGet(src.remaining());
          }
          file.write(src, position);
        }
      };
    }
  }
}
