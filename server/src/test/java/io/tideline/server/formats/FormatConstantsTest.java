package io.tideline.server.formats;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.TextAnalyzer;
import io.tideline.proto.v1.TextFolding;
import io.tideline.proto.v1.Value;
import io.tideline.server.search.index.Fields;
import io.tideline.server.search.text.Analyzers;
import io.tideline.server.search.text.Chain;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Codes, flags and names that are on disk, each by itself. Golden bytes show only those that their
 * sample has, and two flags that it has only together could change places.
 */
final class FormatConstantsTest {

  /** After {@code io.tideline.}; each of their constants counts, but for limits. */
  private static final List<String> FORMATS =
      List.of(
          "lsm.file.FileFrame",
          "lsm.manifest.ManifestReader",
          "lsm.row.InternalKey",
          "lsm.row.KeyHash",
          "lsm.row.RowType",
          "lsm.table.BlockFormat",
          "lsm.table.BoundsCodec",
          "lsm.table.TableProperties",
          "server.command.Command$PutMeta",
          "server.command.Command$ReplaceEntry",
          "server.command.CommandBatch",
          "server.command.CommandFormat",
          "server.command.DedupRecord",
          "server.command.RecordTables",
          "server.command.ResultFormat",
          "server.log.LogFormat",
          "server.log.SegmentHeader",
          "server.raft.GroupLogStorage",
          "server.raft.GroupMetaStorage",
          "server.receipt.ReceiptFormat");

  /** Where the classes are that the golden file knows by another name. */
  private static final Map<String, String> CLASSES =
      Map.of(
          "server.command.DedupRecord", "server.command.format.DedupRecord",
          "server.command.RecordTables", "server.command.format.RecordTables",
          "server.command.ResultFormat", "server.command.result.ResultFormat",
          "server.raft.GroupLogStorage", "server.raft.storage.GroupLogStorage",
          "server.raft.GroupMetaStorage", "server.raft.storage.GroupMetaStorage");

  private static final String LIMIT = ".*_(MAX|MIN|MILLIS|BYTES)";

  private static final String TEXT = "Don't re-use Café ＡＢＣ１２ 3.14 a@b.io 你好世界 こんにちは Привет สวัสดี";

  private static final String MORE_TEXT = "#a.b @天气 C++ Süß ｶﾞ 學 ٣ 1️⃣ 👩🏽‍🚀 น้ำดี";

  @Test
  void codesAndFlagsStay() throws Exception {
    List<String> lines = new ArrayList<>();
    for (String format : FORMATS) {
      lines.addAll(constants(format));
    }

    assertGolden(
        "format-constants.txt", lines, "constants may be added; other values are another format");
  }

  /** Readers refuse what is above them. */
  @ParameterizedTest
  @CsvSource({
    "lsm.WriteBatch, KEY_BYTES_MAX, 5120",
    "lsm.WriteBatch, VALUE_BYTES_MAX, 5242880",
    "lsm.manifest.ManifestReader, SIZE_MAX, 268435456",
    "lsm.table.BlockCodec, RAW_BYTES_MAX, 8388608",
    "lsm.table.FuseFilter, SEGMENT_LENGTH_MAX, 262144",
    "lsm.table.TableFilter, PROBES_MAX, 8",
    "server.command.Command$CommitCursors, MOVES_MAX, 1000",
    "server.command.Command$FanOut, TIMELINES_MAX, 10001",
    "server.command.Command$Split, SPLIT_POINTS_MAX, 1000",
    "server.command.CommandBatch, COMMANDS_MAX, 100000",
    "server.log.LogFormat, PAYLOAD_BYTES_MAX, 268435456"
  })
  void limitsOfWhatWasWrittenDoNotFall(String format, String limit, long released)
      throws Exception {
    Field field = Class.forName("io.tideline." + format).getDeclaredField(limit);
    field.setAccessible(true);
    assertThat(field.getLong(null)).isGreaterThanOrEqualTo(released);
  }

  @Test
  void whatIsIndexedChangesOnlyWithTheFormatOfIndexes() throws Exception {
    List<String> lines = new ArrayList<>(constants("server.search.index.Commit"));
    lines.addAll(constants("server.search.index.Fields"));
    for (TextAnalyzer analyzer : EnumSet.complementOf(EnumSet.of(TextAnalyzer.UNRECOGNIZED))) {
      lines.add(analyzer + " " + words(IndexField.newBuilder().setAnalyzer(analyzer), TEXT));
    }
    for (TextFolding folding : EnumSet.complementOf(EnumSet.of(TextFolding.UNRECOGNIZED))) {
      lines.add(folding + " " + words(IndexField.newBuilder().setFolding(folding), MORE_TEXT));
    }
    IndexField.Builder english =
        IndexField.newBuilder().setFolding(TextFolding.TEXT_FOLDING_FULL).setLanguage("en");
    lines.add("en " + words(english, "Cafés were closing"));
    List<Value> values =
        List.of(
            Value.newBuilder().setInt64Value(-258).build(),
            Value.newBuilder().setDoubleValue(1.5).build(),
            Value.newBuilder().setBoolValue(true).build(),
            Value.newBuilder().setStringValue("2026-02-03T04:05:06.789+08:00").build());
    for (IndexFieldType type : IndexFieldType.values()) {
      for (Value value : values) {
        Fields.number(type, value)
            .ifPresent(number -> lines.add(type + " " + value.getKindCase() + " " + number));
      }
    }

    assertGolden("indexed-forms.txt", lines, "if what is indexed changes, raise Commit.FORMAT");
  }

  /** ICU's data is part of the format: a new version may fold a character in another way. */
  @Test
  @Tag("slow")
  void foldingChangesOnlyWithTheFormatOfIndexes() throws Exception {
    IndexField field = IndexField.newBuilder().setFolding(TextFolding.TEXT_FOLDING_FULL).build();
    List<String> lines = new ArrayList<>(constants("server.search.index.Commit"));
    for (int plane = 0; plane < 4; plane++) {
      Hasher folded = Hashing.crc32c().newHasher();
      for (int c = plane << 16; c < (plane + 1) << 16; c++) {
        folded.putUnencodedChars(Analyzers.fold(field, Character.toString(c)));
      }
      lines.add("plane " + plane + " " + folded.hash());
    }

    assertGolden("folded-forms.txt", lines, "if what is indexed changes, raise Commit.FORMAT");
  }

  private static String words(IndexField.Builder field, String text) {
    return Analyzers.words(field.build(), Chain.INDEX, text).stream()
        .map(word -> word.position() + ":" + word.term())
        .collect(Collectors.joining(" "))
        .replace("\1", "^A")
        .replace("\2", "^B")
        .replace("\3", "^C");
  }

  private static List<String> constants(String format) throws ReflectiveOperationException {
    List<String> lines = new ArrayList<>();
    Class<?> type = Class.forName("io.tideline." + CLASSES.getOrDefault(format, format));
    for (Field field : type.getDeclaredFields()) {
      boolean isPlain = field.getType().isPrimitive() || field.getType() == String.class;
      if (Modifier.isStatic(field.getModifiers())
          && isPlain
          && field.getType() != boolean.class
          && !field.getName().matches(LIMIT)) {
        field.setAccessible(true);
        lines.add(format + "." + field.getName() + " = [" + field.get(null) + "]");
      }
    }
    return lines.stream().sorted().toList();
  }

  private static void assertGolden(String name, List<String> lines, String rule)
      throws IOException {
    Path file = Path.of("src/test/resources/golden", name);
    if ("rewrite".equals(System.getProperty("tideline.golden"))) {
      Files.writeString(file, String.join("\n", lines) + "\n");
    }
    assertThat(lines)
        .as("%s. Then run this with -Dtideline.golden=rewrite, and review %s", rule, file)
        .containsExactlyElementsOf(Files.readAllLines(file));
  }
}
