package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.ScanDirection;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SyncRequest;
import java.time.Instant;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Requests of reads are the bytes that protobuf's own builders make. */
final class WireReadsTest {

  private final long seed = TestSeed.pick();
  private final Random random = new Random(seed);

  @Test
  void scans() {
    for (int round = 0; round < 1_000; round++) {
      TimelineKey timeline = new TimelineKey("chat", identifier());
      Projection projection = projection();
      ReadOptions read = read();
      ScanSpec.Builder spec = ScanSpec.builder(timeline).projection(projection);
      ScanRequest.Builder expected =
          ScanRequest.newBuilder()
              .setStore("chat")
              .setTimeline(WireValues.toWire(timeline.identifier()))
              .setDirection(ScanDirection.SCAN_DIRECTION_FORWARD)
              .setProjection(WireValues.toWire(projection))
              .setRead(read);
      maybe(
          () -> spec.backward(),
          () -> expected.setDirection(ScanDirection.SCAN_DIRECTION_BACKWARD));
      long from = number();
      if (random.nextBoolean()) {
        maybe(() -> spec.from(from), () -> expected.setFromSequenceId(from));
      } else {
        maybe(() -> spec.fromTime(Instant.ofEpochMilli(from)), () -> expected.setFromTimeMs(from));
      }
      long to = Math.max(from, number());
      maybe(() -> spec.to(to), () -> expected.setToSequenceId(to));
      int page = random.nextInt(1, 1_001);
      maybe(() -> spec.pageSize(page), () -> expected.setLimit(page));
      int limit = random.nextInt(1, 1_001);
      boolean isTighter = limit < (expected.hasLimit() ? page : Limits.PAGE_SIZE_DEFAULT);
      maybe(
          () -> spec.limit(limit),
          () -> {
            if (isTighter) {
              expected.setLimit(limit);
            }
          });
      int bytes = random.nextInt(1, 4 << 20);
      maybe(() -> spec.pageBytes(bytes), () -> expected.setLimitBytes(bytes));
      Filter filter = Filter.not(Filter.equal("text", text()));
      maybe(() -> spec.where(filter), () -> expected.setFilter(WireValues.toWire(filter)));

      assertThat(WireReads.scan(spec.build(), read))
          .as("seed %d, round %d", seed, round)
          .isEqualTo(expected.build().toByteArray());
    }
  }

  @Test
  void syncs() {
    for (int round = 0; round < 1_000; round++) {
      String store = round == 0 ? "" : "inbox";
      Projection projection = projection();
      ReadOptions read = read();
      SyncSpec.Builder spec = SyncSpec.builder(store).projection(projection);
      SyncRequest.Builder expected =
          SyncRequest.newBuilder()
              .setStore(store)
              .setProjection(WireValues.toWire(projection))
              .setRead(read);
      for (int i = random.nextInt(20); i >= 0; i--) {
        Identifier timeline = Identifier.of(text(), i);
        long after = random.nextInt(4) == 0 ? Limits.BEFORE_ALL_IDS : number();
        spec.after(timeline, after);
        expected.addPositions(WireEntries.position(timeline, after));
      }
      int limit = random.nextInt(1, 1_001);
      maybe(() -> spec.limit(limit), () -> expected.setLimit(limit));
      int bytes = random.nextInt(1, 4 << 20);
      maybe(() -> spec.limitBytes(bytes), () -> expected.setLimitBytes(bytes));
      int each = random.nextInt(1, 1_001);
      maybe(() -> spec.limitPerTimeline(each), () -> expected.setLimitPerTimeline(each));

      assertThat(WireReads.sync(spec.build(), read))
          .as("seed %d, round %d", seed, round)
          .isEqualTo(expected.build().toByteArray());
    }
  }

  private void maybe(Runnable inSpec, Runnable inRequest) {
    if (random.nextBoolean()) {
      inSpec.run();
      inRequest.run();
    }
  }

  private long number() {
    return random.nextLong() >> random.nextInt(Long.SIZE);
  }

  private String text() {
    return "a好".repeat(random.nextInt(1, 50));
  }

  private Identifier identifier() {
    return random.nextBoolean()
        ? Identifier.of(text())
        : Identifier.of(number(), new byte[random.nextInt(1, 200)]);
  }

  private Projection projection() {
    return switch (random.nextInt(3)) {
      case 0 -> Projection.all();
      case 1 -> Projection.noFields();
      default -> Projection.of("sender", text());
    };
  }

  private ReadOptions read() {
    return random.nextBoolean()
        ? ReadOptions.getDefaultInstance()
        : ReadOptions.newBuilder()
            .setConsistency(ReadConsistency.SESSION.toWire())
            .setSessionToken(ByteString.copyFromUtf8(text()))
            .build();
  }
}
