package io.tideline.server.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.lsm.LogPosition;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.DedupRecord;
import io.tideline.server.command.format.DeletedMetas;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.InsertCount;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RetentionRecord;
import io.tideline.server.command.format.SealRecord;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The records beside the timelines: what is on disk stays readable. */
final class RecordFormatsTest {

  private static final MetaRecord META = new MetaRecord(2, 3, 4, new byte[] {5, 6});
  private static final DedupRecord DEDUP =
      new DedupRecord(7, 6, 1_000, 2_000, DedupRecord.fingerprint(1, new byte[] {5, 6}));
  private static final PartitionState STATE =
      new PartitionState(
          new PartitionOptions(
              StoreOptions.newBuilder()
                  .setSequenceMode(SequenceMode.SEQUENCE_MODE_MANUAL)
                  .setTtlMs(10)
                  .setDedupWindowMs(20)
                  .build(),
              2,
              ClusterVersion.V0_2),
          30,
          40,
          50,
          60,
          0,
          ChangeIndexing.NONE);
  private static final RetentionRecord RETENTION = new RetentionRecord(60, 3, 258);

  @Test
  void recordsAreReadBackAsTheyWereWritten() throws Exception {
    assertThat(MetaRecord.decode(META.encode())).usingRecursiveComparison().isEqualTo(META);
    assertThat(DedupRecord.decode(DEDUP.encode())).isEqualTo(DEDUP);
    assertThat(PartitionState.decode(STATE.encode())).isEqualTo(STATE);
    PartitionState behind = STATE.stamped(1_000, 1_000_000);
    assertThat(behind.behindSinceMillis()).isEqualTo(1_000);
    assertThat(PartitionState.decode(behind.encode())).isEqualTo(behind);
    assertThat(behind.stamped(1_000_000, 1_000_000)).isEqualTo(STATE);
    assertThat(RetentionRecord.decode(RETENTION.encode())).isEqualTo(RETENTION);
  }

  @Test
  void bytesAreThoseOfTheGoldenFile() throws Exception {
    HexFormat hex = HexFormat.of();
    String lines =
        String.join(
            "\n",
            hex.formatHex(META.encode()),
            hex.formatHex(DEDUP.encode()),
            hex.formatHex(PartitionState.RECORD_KEY),
            hex.formatHex(STATE.encode()),
            hex.formatHex(RETENTION.encode()),
            hex.formatHex(DedupRecord.key(new byte[] {1, 2}, new byte[] {3})),
            "");
    assertThat(lines).isEqualTo(golden());
  }

  @Test
  void deletedMetasHaveTheBytesOfTheirFormat() throws Exception {
    DeletedMetas metas = new DeletedMetas(258);
    assertThat(DeletedMetas.RECORD_KEY).isEqualTo(new byte[] {2});
    assertThat(HexFormat.of().formatHex(metas.encode())).isEqualTo("01" + "0201000000000000");
    assertThat(DeletedMetas.decode(metas.encode())).isEqualTo(metas);
    for (int length = 0; length < metas.encode().length; length++) {
      byte[] bad = Arrays.copyOf(metas.encode(), length);
      assertThatThrownBy(() -> DeletedMetas.decode(bad)).isInstanceOf(FormatException.class);
    }
    assertThatThrownBy(() -> DeletedMetas.decode(newer(metas.encode())))
        .hasMessageContaining("format 2");
  }

  @Test
  void trimTimesHaveTheBytesOfTheirFormat() throws Exception {
    TrimTime time = new TrimTime(5, 258);
    assertThat(HexFormat.of().formatHex(time.encode()))
        .isEqualTo("01" + "0500000000000000" + "0201000000000000");
    assertThat(TrimTime.decode(time.encode())).isEqualTo(time);
    assertThatThrownBy(() -> TrimTime.decode(newer(time.encode())))
        .hasMessageContaining("version 2");
  }

  @Test
  void oldestTimesHaveTheBytesOfTheirFormat() throws Exception {
    OldestTime time = new OldestTime(258);
    assertThat(HexFormat.of().formatHex(time.encode())).isEqualTo("01" + "0201000000000000");
    assertThat(OldestTime.decode(time.encode())).isEqualTo(time);
    assertThatThrownBy(() -> OldestTime.decode(newer(time.encode())))
        .hasMessageContaining("version 2");
  }

  @Test
  void insertCountsHaveTheBytesOfTheirFormat() throws Exception {
    InsertCount count = new InsertCount(258);
    assertThat(HexFormat.of().formatHex(count.encode())).isEqualTo("01" + "0201000000000000");
    assertThat(InsertCount.decode(count.encode())).isEqualTo(count);
    assertThatThrownBy(() -> InsertCount.decode(newer(count.encode())))
        .hasMessageContaining("version 2");
  }

  @Test
  void sealsHaveTheBytesOfTheirFormat() throws Exception {
    SealRecord seal = new SealRecord(258, new LogPosition(2, 1));
    assertThat(SealRecord.RECORD_KEY).isEqualTo(new byte[] {3});
    assertThat(HexFormat.of().formatHex(seal.encode()))
        .isEqualTo("01" + "0201000000000000" + "0200000000000000" + "0100000000000000");
    assertThat(SealRecord.decode(seal.encode())).isEqualTo(seal);
    assertThatThrownBy(() -> SealRecord.decode(newer(seal.encode())))
        .hasMessageContaining("format 2");
  }

  /** One partition has heard of a smaller window, the other not yet. */
  @Test
  void aMergedPartitionPromisesNoKeyThatOneOfTheTwoHasForgotten() {
    PartitionOptions before = options(1, 1_000);
    PartitionOptions after = options(2, 100);
    PartitionState left = PartitionState.initial(before, 1).with(after, 5_000, 5_000, 10);
    PartitionState right = PartitionState.initial(before, 1);
    for (PartitionState merged :
        List.of(
            PartitionState.merged(left, right, 5_500, 20),
            PartitionState.merged(right, left, 5_500, 20))) {
      assertThat(merged.options()).isEqualTo(after);
      assertThat(merged.retentionSince()).as("all is counted anew").isEqualTo(20);
      for (long now = 5_500; now < 7_000; now += 50) {
        assertThat(merged.dedupSinceMillis(now))
            .isGreaterThanOrEqualTo(left.dedupSinceMillis(now))
            .isGreaterThanOrEqualTo(right.dedupSinceMillis(now));
      }
    }
  }

  private static PartitionOptions options(long revision, long dedupWindowMillis) {
    return new PartitionOptions(
        StoreOptions.newBuilder()
            .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
            .setDedupWindowMs(dedupWindowMillis)
            .setRetentionMaxEntries(10)
            .build(),
        revision);
  }

  @Test
  void editsHaveKeysThatNoMessageKeyHas() {
    assertThat(HexFormat.of().formatHex(DedupRecord.editKey(new byte[] {1, 2}, 2, 258)))
        .isEqualTo("0102" + "fe02" + "0000000000000102" + "000a");
  }

  @Test
  void cursorsHaveTheBytesOfTheirFormat() throws Exception {
    CursorRecord cursor = new CursorRecord(1, -2, 3);
    assertThat(HexFormat.of().formatHex(cursor.encode()))
        .isEqualTo("01" + "0000000000000001" + "fffffffffffffffe" + "0000000000000003");
    assertThat(CursorRecord.decode(cursor.encode())).isEqualTo(cursor);
    byte[] timeline = {1, 2};
    byte[] key = CursorRecord.key(timeline, "ana".getBytes(StandardCharsets.UTF_8));
    assertThat(HexFormat.of().formatHex(key)).isEqualTo("0102" + "616e61" + "0003");
    assertThat(CursorRecord.reader(timeline, key)).isEqualTo("ana");
    assertThat(CursorRecord.end(timeline)).inHexadecimal().isEqualTo(new byte[] {1, 2, -1});
    for (int length = 0; length < cursor.encode().length; length++) {
      byte[] bad = Arrays.copyOf(cursor.encode(), length);
      assertThatThrownBy(() -> CursorRecord.decode(bad)).isInstanceOf(FormatException.class);
    }
    assertThatThrownBy(() -> CursorRecord.decode(newer(cursor.encode())))
        .isInstanceOf(FormatException.class);
  }

  @Test
  void truncatedAndNewerRecordsAreRefused() {
    for (int length = 0; length < DEDUP.encode().length; length++) {
      byte[] bad = Arrays.copyOf(DEDUP.encode(), length);
      assertThatThrownBy(() -> DedupRecord.decode(bad)).isInstanceOf(FormatException.class);
    }
    for (int length = 0; length < STATE.encode().length; length++) {
      byte[] bad = Arrays.copyOf(STATE.encode(), length);
      assertThatThrownBy(() -> PartitionState.decode(bad)).isInstanceOf(FormatException.class);
    }
    for (int length = 0; length < RETENTION.encode().length; length++) {
      byte[] bad = Arrays.copyOf(RETENTION.encode(), length);
      assertThatThrownBy(() -> RetentionRecord.decode(bad)).isInstanceOf(FormatException.class);
    }
    assertThatThrownBy(() -> RetentionRecord.decode(newer(RETENTION.encode())))
        .isInstanceOf(FormatException.class);
    assertThatThrownBy(() -> MetaRecord.decode(new byte[24]))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> DedupRecord.decode(newer(DEDUP.encode())))
        .isInstanceOf(FormatException.class);
    assertThatThrownBy(() -> PartitionState.decode(newer(newer(newer(STATE.encode())))))
        .isInstanceOf(FormatException.class);
    assertThatThrownBy(() -> MetaRecord.decode(newer(META.encode())))
        .hasMessageContaining("format 2");
  }

  @Test
  void fingerprintsTellMessagesAndKindsApart() {
    byte[] value = {1, 2, 3};
    assertThat(DedupRecord.fingerprint(1, value))
        .isEqualTo(DedupRecord.fingerprint(1, value.clone()))
        .isNotEqualTo(DedupRecord.fingerprint(2, value))
        .isNotEqualTo(DedupRecord.fingerprint(1, new byte[] {1, 2, 4}));
  }

  private static byte[] newer(byte[] record) {
    record[0]++;
    return record;
  }

  private static String golden() throws IOException {
    try (InputStream in = RecordFormatsTest.class.getResourceAsStream("/golden/records-v1.hex")) {
      assertThat(in).isNotNull();
      return new String(in.readAllBytes(), StandardCharsets.US_ASCII);
    }
  }
}
