package io.tideline.server.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.UnknownFieldSet;
import io.tideline.lsm.testing.Seeds;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.ResultFormat;
import io.tideline.server.receipt.Seed;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.zip.CRC32C;
import org.assertj.core.api.recursive.comparison.RecursiveComparisonConfiguration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class CommandFormatTest {

  /** Every type of command, with every optional field both there and not. */
  private static final CommandBatch EVERY_TYPE =
      new CommandBatch(
          1_700_000_000_123L,
          List.of(
              new Command.Append(text("a"), new byte[0], OptionalLong.empty(), 0, 1, text("hi")),
              new Command.Append(
                  text("conversation"),
                  text("key-1"),
                  OptionalLong.of(7),
                  1_699_999_999_000L,
                  2,
                  text("你好")),
              new Command.Put(text("a"), -5, true, 1, text("v")),
              new Command.Trim(text("a"), 41),
              new Command.PutMeta(text("a"), Command.PutMeta.ANY_VERSION, text("m")),
              new Command.DeleteMeta(text("a")),
              new Command.AdvanceTime(),
              new Command.SetOptions(
                  new PartitionOptions(
                      StoreOptions.newBuilder()
                          .setSequenceMode(SequenceMode.SEQUENCE_MODE_MONOTONIC)
                          .setTtlMs(604_800_000)
                          .setRetentionMaxEntries(1_000)
                          .setRetentionMaxBytes(258)
                          .setReplicas(3)
                          .setDedupWindowMs(86_400_000)
                          .build(),
                      258,
                      ClusterVersion.V0_2)),
              new Command.ChangeCatalog(new byte[] {1, 2, 3}),
              new Command.ReplaceEntry(
                  text("a"), 3, 0x0102030405060708L, 1, text("v"), null, false, new byte[0]),
              new Command.ReplaceEntry(
                  text("conversation"),
                  Long.MAX_VALUE - 1,
                  -1,
                  1,
                  new byte[0],
                  new Command.Announcement(2, text("你好")),
                  true,
                  new byte[0]),
              new Command.DeleteEntry(text("a"), -5, null, new byte[0]),
              new Command.DeleteEntry(
                  text("a"), 6, new Command.Announcement(2, text("gone")), new byte[0]),
              new Command.DeleteTimeline(text("a")),
              new Command.FanOut(text("key-1"), 0, 1, text("hi"), List.of(text("a"))),
              new Command.FanOut(
                  text("key-2"),
                  1_699_999_999_000L,
                  2,
                  text("你好"),
                  List.of(text("conversation"), text("inbox-1"), text(""))),
              new Command.CommitCursors(
                  List.of(
                      new Command.CursorMove(text("a"), text("ana"), 7),
                      new Command.CursorMove(text("conversation"), text("你好"), -5))),
              new Command.ReplaceEntry(text("a"), 3, 258, 1, text("v"), null, false, text("r1")),
              new Command.ReplaceEntry(
                  text("a"),
                  4,
                  -1,
                  1,
                  new byte[0],
                  new Command.Announcement(2, text("你好")),
                  true,
                  text("r2")),
              new Command.DeleteEntry(text("a"), -5, null, text("r3")),
              new Command.DeleteEntry(
                  text("a"), 6, new Command.Announcement(2, text("gone")), text("r4")),
              new Command.Flush(),
              new Command.Split(List.of(text("g"), text("你好")), 258)));

  /** Messages remember their size once it was asked for. */
  private static final RecursiveComparisonConfiguration BY_EQUALS =
      RecursiveComparisonConfiguration.builder()
          .withEqualsForType(StoreOptions::equals, StoreOptions.class)
          .build();

  @Test
  void bytesOfTheCommandsOfAMerge() throws Exception {
    CommandBatch batch =
        new CommandBatch(0x0203, List.of(new Command.Seal(258), new Command.Unseal(259)));
    byte[] bytes = CommandFormat.encode(batch);
    assertThat(HexFormat.of().formatHex(bytes, 0, bytes.length - Integer.BYTES))
        .isEqualTo("01" + "0302000000000000" + "02" + "100201000000000000" + "110301000000000000");
    assertThat(CommandFormat.decode(bytes)).isEqualTo(batch);
  }

  @Test
  void bytesOfAnErasure() {
    Command erase = new Command.Erase(258, text("s"), List.of(text("a"), text("bc")));
    byte[] bytes = CommandFormat.encode(new CommandBatch(0x0203, List.of(erase)));
    assertThat(HexFormat.of().formatHex(bytes, 0, bytes.length - Integer.BYTES))
        .endsWith("14" + "0201000000000000" + "0173" + "02" + "0161" + "026263");
  }

  @Test
  void bytesOfTheAnswerToAnExpiredTime() throws Exception {
    List<CommandResult> results = List.of(new AppendResult.TimeExpired(5, 258));
    byte[] bytes = ResultFormat.encode(results);
    assertThat(bytes).asHexString().isEqualTo("01011E" + "0500000000000000" + "0201000000000000");
    assertThat(ResultFormat.decode(bytes)).isEqualTo(results);
  }

  @Test
  void bytesOfAnAppendAndAFanOutWithTheirOwnTimes() {
    Command append =
        new Command.Append(text("a"), new byte[0], OptionalLong.empty(), 5, 1, text("v"), 258);
    Command fanOut = new Command.FanOut(text("k"), 5, 1, text("v"), List.of(text("a")), 259);
    byte[] bytes = CommandFormat.encode(new CommandBatch(0x0203, List.of(append, fanOut)));
    assertThat(HexFormat.of().formatHex(bytes, 0, bytes.length - Integer.BYTES))
        .contains("010c01" + "0161" + "0500000000000000" + "0201000000000000" + "0176")
        .endsWith("0c0301" + "016b" + "0500000000000000" + "0301000000000000" + "0176" + "010161");
  }

  @Test
  void bytesOfARemovalOfCursorsAndOfItsResult() throws Exception {
    CommandBatch batch =
        new CommandBatch(
            1, List.of(new Command.RemoveCursors(text("r"), true, List.of(text("a")))));
    byte[] bytes = CommandFormat.encode(batch);
    assertThat(HexFormat.of().formatHex(bytes, 10, bytes.length - Integer.BYTES))
        .isEqualTo("1c" + "0172" + "01" + "010161");
    assertThat(CommandFormat.decode(bytes)).usingRecursiveComparison().isEqualTo(batch);

    List<CommandResult> results = List.of(new CommandResult.CursorsRemoved(3, true));
    assertThat(HexFormat.of().formatHex(ResultFormat.encode(results))).isEqualTo("0101" + "250301");
    assertThat(ResultFormat.decode(ResultFormat.encode(results))).isEqualTo(results);
  }

  @Test
  void bytesOfTheRepeatablePutAndMoves() throws Exception {
    List<Command.CursorMove> moves = List.of(new Command.CursorMove(text("a"), text("r"), 258));
    CommandBatch batch =
        new CommandBatch(
            0x0203,
            List.of(
                new Command.PutMeta(text("a"), 0, text("v"), text("i")),
                new Command.CommitCursors(moves, 259),
                new Command.SetCursors(moves, text("i"))));
    byte[] bytes = CommandFormat.encode(batch);
    String move = "01" + "0161" + "0172" + "0201000000000000";
    assertThat(HexFormat.of().formatHex(bytes, 0, bytes.length - Integer.BYTES))
        .endsWith(
            ("19" + "0161" + "0000000000000000" + "0176" + "0169")
                + ("1a" + move + "0301000000000000")
                + ("1b" + move + "0169"));
    assertThat(CommandFormat.decode(bytes)).usingRecursiveComparison().isEqualTo(batch);
  }

  @Test
  void bytesOfAReplacementWithARequestFingerprint() throws Exception {
    Command replace =
        new Command.ReplaceEntry(
            text("a"), 3, 4, 1, text("v"), null, false, text("r"), OptionalLong.of(258));
    CommandBatch batch = new CommandBatch(1, List.of(replace));
    byte[] bytes = CommandFormat.encode(batch);
    assertThat(HexFormat.of().formatHex(bytes, 10, bytes.length - Integer.BYTES))
        .isEqualTo(
            "090c0161"
                + "0300000000000000"
                + "0400000000000000"
                + "0101760172"
                + "0201000000000000");
    assertThat(CommandFormat.decode(bytes)).usingRecursiveComparison().isEqualTo(batch);
  }

  @Test
  void bytesOfWritesToMembershipRecords() throws Exception {
    CommandBatch batch =
        new CommandBatch(
            0x0203,
            List.of(
                new Command.PutMeta(text("a"), 258, text("v"), text("r"), true),
                new Command.DeleteMeta(text("b"), true),
                new Command.DeleteTimeline(text("c"), true)));
    byte[] bytes = CommandFormat.encode(batch);
    assertThat(HexFormat.of().formatHex(bytes, 0, bytes.length - Integer.BYTES))
        .endsWith("320161" + "0201000000000000" + "01760172" + "330162" + "340163");
    assertThat(CommandFormat.decode(bytes)).usingRecursiveComparison(BY_EQUALS).isEqualTo(batch);
  }

  /** In the golden file both bytes are 1. */
  @Test
  void bytesOfAPutThatMayNotOverwrite() {
    Command put = new Command.Put(text("a"), 258, false, 2, text("v"));
    byte[] bytes = CommandFormat.encode(new CommandBatch(0x0203, List.of(put)));
    assertThat(HexFormat.of().formatHex(bytes, 0, bytes.length - Integer.BYTES))
        .endsWith("02" + "0161" + "0201000000000000" + "00" + "02" + "0176");
  }

  @Test
  void bytesOfABatchWhoseLeaderIsNotSureOfTheTime() throws Exception {
    CommandBatch batch = new CommandBatch(0x0203, 2, List.of(new Command.AdvanceTime()));
    byte[] bytes = CommandFormat.encode(batch);
    assertThat(HexFormat.of().formatHex(bytes, 0, bytes.length - Integer.BYTES))
        .isEqualTo("11" + "0302000000000000" + "0200000000000000" + "01" + "06");
    assertThat(CommandFormat.decode(bytes)).isEqualTo(batch);
    bytes[9] = 0;
    assertThatThrownBy(() -> CommandFormat.decode(withChecksum(bytes)))
        .hasMessageContaining("lag 0");
  }

  @Test
  void bytesOfABatchWithASeed() throws Exception {
    CommandBatch batch =
        new CommandBatch(3, 2, List.of(new Command.AdvanceTime()), new Seed(4, 5, 6));
    byte[] bytes = CommandFormat.encode(batch);
    assertThat(HexFormat.of().formatHex(bytes, 0, bytes.length - Integer.BYTES))
        .isEqualTo(
            "31"
                + "0300000000000000"
                + "0200000000000000"
                + "0400000000000000"
                + "0500000000000000"
                + "0600000000000000"
                + "0106");
    assertThat(CommandFormat.decode(bytes)).isEqualTo(batch);
  }

  @Test
  void aFanOutCountsAsTheAppendsThatItStandsFor() {
    byte[] value = new byte[1_000];
    List<byte[]> timelines = List.of(text("a"), text("b"), text("c"));
    long asAppends = 0;
    for (byte[] timeline : timelines) {
      asAppends +=
          CommandFormat.sizeBound(
              new Command.Append(timeline, text("k"), OptionalLong.empty(), 0, 1, value));
    }
    Command fanOut = new Command.FanOut(text("k"), 0, 1, value, timelines);
    assertThat(CommandFormat.sizeBound(fanOut)).isEqualTo(asAppends);
    // In the log the message is there once.
    assertThat(CommandFormat.encode(new CommandBatch(1, List.of(fanOut)))).hasSizeLessThan(1_100);
  }

  @Test
  void everyTypeIsReadBackAsItWasWritten() throws Exception {
    CommandBatch back = CommandFormat.decode(CommandFormat.encode(EVERY_TYPE));
    assertThat(back).usingRecursiveComparison(BY_EQUALS).isEqualTo(EVERY_TYPE);
  }

  @Test
  void bytesAreThoseOfTheGoldenFile() throws Exception {
    byte[] golden = golden("command-batch-v1.hex");
    assertThat(HexFormat.of().formatHex(CommandFormat.encode(EVERY_TYPE)))
        .isEqualTo(HexFormat.of().formatHex(golden));
    assertThat(CommandFormat.decode(golden))
        .usingRecursiveComparison(BY_EQUALS)
        .isEqualTo(EVERY_TYPE);
  }

  @Test
  void randomBatchesAreReadBackAsTheyWereWritten() throws Exception {
    long seed = Seeds.seedOr(20251101);
    Random random = new Random(seed);
    for (int round = 0; round < 200; round++) {
      CommandBatch batch = randomBatch(random);
      byte[] bytes = CommandFormat.encode(batch);
      CommandBatch back = CommandFormat.decode(bytes);
      assertThat(back.commands()).hasSameSizeAs(batch.commands());
      assertThat(CommandFormat.encode(back)).as(Seeds.describe(seed)).isEqualTo(bytes);
    }
  }

  @Test
  void everyFlippedBitIsNoticed() {
    byte[] good = CommandFormat.encode(EVERY_TYPE);
    for (int bit = 0; bit < good.length * 8; bit++) {
      byte[] bad = good.clone();
      bad[bit / 8] ^= (byte) (1 << (bit % 8));
      assertThatThrownBy(() -> CommandFormat.decode(bad))
          .as("bit %d", bit)
          .isInstanceOf(FormatException.class);
    }
  }

  @Test
  void everyTruncationIsNoticed() {
    byte[] good = CommandFormat.encode(EVERY_TYPE);
    for (int length = 0; length < good.length; length++) {
      byte[] bad = Arrays.copyOf(good, length);
      assertThatThrownBy(() -> CommandFormat.decode(bad))
          .as("length %d", length)
          .isInstanceOf(FormatException.class);
    }
  }

  /** Even with a checksum that fits, garbage is refused and never read past its end. */
  @Test
  void damageUnderAValidChecksumIsRefusedOrReadsAsAnotherBatch() {
    long seed = Seeds.seedOr(7);
    Random random = new Random(seed);
    byte[] good = CommandFormat.encode(EVERY_TYPE);
    int refused = 0;
    for (int round = 0; round < 2_000; round++) {
      byte[] bad = good.clone();
      bad[random.nextInt(bad.length - 4)] = (byte) random.nextInt(256);
      try {
        CommandFormat.decode(withChecksum(bad));
      } catch (FormatException e) {
        refused++;
      }
    }
    assertThat(refused).as(Seeds.describe(seed)).isPositive();
  }

  @Test
  void anotherVersionAndUnknownTypesAreNamed() {
    byte[] newer = CommandFormat.encode(EVERY_TYPE);
    newer[0] = 2;
    assertThatThrownBy(() -> CommandFormat.decode(withChecksum(newer)))
        .isInstanceOf(FormatException.class)
        .hasMessageContaining(
            "version 2 is unknown, this program reads 1; start the program that wrote it");
    byte[] unknown = CommandFormat.encode(new CommandBatch(1, List.of(new Command.AdvanceTime())));
    unknown[unknown.length - 5] = 99;
    assertThatThrownBy(() -> CommandFormat.decode(withChecksum(unknown)))
        .isInstanceOf(FormatException.class)
        .hasMessageContaining("command type 99");
  }

  /** A member that overlooked an option would come to another state than the others. */
  @Test
  void optionsAndModesOfANewerProgramAreRefused() {
    StoreOptions options =
        StoreOptions.newBuilder()
            .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
            .setDedupWindowMs(1)
            .build();
    UnknownFieldSet newer =
        UnknownFieldSet.newBuilder()
            .addField(100, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();
    for (StoreOptions unknown :
        List.of(
            options.toBuilder().setUnknownFields(newer).build(),
            options.toBuilder().setSequenceModeValue(9).build())) {
      byte[] bytes =
          CommandFormat.encode(
              new CommandBatch(
                  1, List.of(new Command.SetOptions(new PartitionOptions(unknown, 0)))));
      assertThatThrownBy(() -> CommandFormat.decode(bytes))
          .isInstanceOf(FormatException.class)
          .hasMessageContaining("start the program that wrote it");
    }
  }

  @Test
  void sizeBoundIsNeverBelowTheBytesACommandAdds() {
    for (Command command : EVERY_TYPE.commands()) {
      int alone = CommandFormat.encode(new CommandBatch(1, List.of(command))).length;
      int frame = 1 + 8 + 1 + 4;
      assertThat(CommandFormat.sizeBound(command))
          .as("%s", command)
          .isGreaterThanOrEqualTo((long) alone - frame);
    }
  }

  private static CommandBatch randomBatch(Random random) {
    List<Command> commands = new ArrayList<>();
    int count = 1 + random.nextInt(20);
    for (int i = 0; i < count; i++) {
      commands.add(randomCommand(random));
    }
    long time = random.nextLong(Long.MAX_VALUE);
    return new CommandBatch(time, random.nextBoolean() ? 0 : random.nextLong(time), commands);
  }

  private static Command randomCommand(Random random) {
    return switch (random.nextInt(18)) {
      case 0 ->
          new Command.Append(
              bytes(random, 40),
              bytes(random, 128),
              random.nextBoolean() ? OptionalLong.of(random.nextLong()) : OptionalLong.empty(),
              random.nextBoolean() ? random.nextLong(1, Long.MAX_VALUE) : 0,
              random.nextInt(32),
              bytes(random, 5_000),
              random.nextBoolean() ? random.nextLong(1, Long.MAX_VALUE) : 0);
      case 1 ->
          new Command.Put(
              bytes(random, 40),
              random.nextLong(),
              random.nextBoolean(),
              random.nextInt(32),
              bytes(random, 300));
      case 2 -> new Command.Trim(bytes(random, 4_096), random.nextLong());
      case 3 ->
          new Command.PutMeta(
              bytes(random, 40), random.nextLong(-1, Long.MAX_VALUE), bytes(random, 300));
      case 4 -> new Command.DeleteMeta(bytes(random, 40));
      case 5 -> new Command.AdvanceTime();
      case 6 ->
          new Command.SetOptions(
              new PartitionOptions(
                  StoreOptions.newBuilder()
                      .setSequenceModeValue(1 + random.nextInt(3))
                      .setTtlMs(random.nextLong(Long.MAX_VALUE))
                      .setDedupWindowMs(random.nextLong(1, Long.MAX_VALUE))
                      .build(),
                  random.nextInt(2) * random.nextLong(Long.MAX_VALUE),
                  ClusterVersion.values()[random.nextInt(ClusterVersion.values().length)]));
      case 7 ->
          new Command.ReplaceEntry(
              bytes(random, 40),
              random.nextLong(),
              random.nextLong(),
              random.nextInt(32),
              bytes(random, 300),
              announcement(random),
              random.nextBoolean(),
              bytes(random, 3));
      case 8 ->
          new Command.DeleteEntry(
              bytes(random, 40), random.nextLong(), announcement(random), bytes(random, 3));
      case 9 -> new Command.DeleteTimeline(bytes(random, 40));
      case 10 -> randomFanOut(random);
      case 11 ->
          new Command.CommitCursors(
              List.of(
                  new Command.CursorMove(bytes(random, 40), bytes(random, 128), random.nextLong()),
                  new Command.CursorMove(bytes(random, 4), bytes(random, 4), random.nextLong())));
      case 12 -> new Command.Flush();
      case 13 ->
          new Command.Split(
              List.of(bytes(random, 40), bytes(random, 40)), random.nextLong(1, Long.MAX_VALUE));
      case 14 -> new Command.Seal(random.nextLong(1, Long.MAX_VALUE));
      case 15 -> new Command.Unseal(random.nextLong(1, Long.MAX_VALUE));
      case 16 ->
          new Command.Erase(
              random.nextLong(1, Long.MAX_VALUE),
              bytes(random, 16),
              List.of(text("a"), text("bc")));
      default -> new Command.ChangeCatalog(bytes(random, 300));
    };
  }

  private static Command randomFanOut(Random random) {
    List<byte[]> timelines = new ArrayList<>();
    int count = 1 + random.nextInt(50);
    for (int i = 0; i < count; i++) {
      timelines.add(bytes(random, 40));
    }
    byte[] key = bytes(random, 127);
    return new Command.FanOut(
        Arrays.copyOf(key, key.length + 1),
        random.nextBoolean() ? random.nextLong(1, Long.MAX_VALUE) : 0,
        random.nextInt(32),
        bytes(random, 300),
        timelines,
        random.nextBoolean() ? random.nextLong(1, Long.MAX_VALUE) : 0);
  }

  private static Command.@Nullable Announcement announcement(Random random) {
    return random.nextBoolean()
        ? new Command.Announcement(random.nextInt(32), bytes(random, 40))
        : null;
  }

  private static byte[] bytes(Random random, int lengthMax) {
    byte[] bytes = new byte[random.nextInt(lengthMax + 1)];
    random.nextBytes(bytes);
    return bytes;
  }

  private static byte[] withChecksum(byte[] batch) {
    CRC32C crc = new CRC32C();
    crc.update(batch, 0, batch.length - 4);
    int value = (int) crc.getValue();
    for (int i = 0; i < 4; i++) {
      batch[batch.length - 4 + i] = (byte) (value >>> (8 * i));
    }
    return batch;
  }

  private static byte[] golden(String name) throws IOException {
    try (InputStream in = CommandFormatTest.class.getResourceAsStream("/golden/" + name)) {
      assertThat(in).as("golden file %s", name).isNotNull();
      String hex = new String(in.readAllBytes(), StandardCharsets.US_ASCII);
      return HexFormat.of().parseHex(hex.replaceAll("\\s", ""));
    }
  }

  private static byte[] text(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
