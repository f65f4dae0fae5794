package io.tideline.tools.chat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogReaderTest {
  private static final String ONE = new ChatMessage("c", "ana", 1, "} \"] \\").toJson();
  private static final String TWO = new ChatMessage("c", "李", 2, "über 🎉").toJson();
  private static final String MARK = "\uFEFF";

  /** A and B stand for the two messages, a and b for their indented forms. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "A\nB\n",
        "A\nB",
        "\n  A \n\n\t\nB\n\n\u001a",
        "A\n\uFEFFB\n",
        "[A,B]",
        " [\n  A,\n  B\n]\n",
        "[\na,\nb\n]",
        "a\nb\n",
        "A,\nB,\n",
        "A, \nB,\t\n",
        "[A]\n[]\n[B]\n"
      })
  void everyLayoutIsReadInEveryEncodingAndPacking(String layout) throws IOException {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < layout.length(); i++) {
      text.append(
          switch (layout.charAt(i)) {
            case 'A' -> ONE;
            case 'B' -> TWO;
            case 'a' -> indented(ONE);
            case 'b' -> indented(TWO);
            default -> layout.substring(i, i + 1);
          });
    }
    for (String lineEnd : List.of("\n", "\r\n", "\r")) {
      for (String charset : List.of("UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE")) {
        for (String mark : charset.equals("UTF-8") ? List.of("", MARK) : List.of(MARK)) {
          byte[] plain =
              (mark + text.toString().replace("\n", lineEnd)).getBytes(Charset.forName(charset));
          for (byte[] file : List.of(plain, gzip(plain), zip(plain), zip(gzip(plain)))) {
            assertThat(read(file)).as("%s %s", charset, text).containsExactly(ONE, TWO);
            assertThat(read(trickle(file))).as("%s %s", charset, text).containsExactly(ONE, TWO);
          }
        }
      }
    }
  }

  @Test
  void aMalformedRecordHasAPlaceAndHidesNoOther() throws IOException {
    assertThat(read(bytes("{\"conversation\":\"c\",\r\n\r\n" + ONE + "\r\n7\r\n" + TWO)))
        .containsExactly("line 1", ONE, "line 4", TWO);
    assertThat(read(bytes("[" + ONE + ",\nnull, {\"a\":{}},\n" + TWO + "]")))
        .containsExactly(ONE, "line 2 (message 2)", "line 2 (message 3)", TWO);
    assertThat(read(zip(bytes(ONE), bytes("[]"), bytes("x\n" + TWO))))
        .containsExactly(ONE, "logs/2.jsonl, line 1", TWO);
  }

  @Test
  void anElementKeepsTheBytesOfTheFile() throws IOException {
    String element = "{ \"n\": 1.50E3,\r\n \"text\": \"\\u00fc ü" + "x".repeat(20_000) + "\" }";

    try (LogReader reader = new LogReader(trickle(bytes("[" + element + " ,\n" + element + "]")))) {
      assertThat(reader.next().bytes()).isEqualTo(bytes(element));
      assertThat(reader.next().bytes()).isEqualTo(bytes(element));
    }
  }

  @Test
  void anArrayEndsAtMalformedJsonOrAHugeElement() {
    String start = "[" + ONE + ",\n{\"text\":";

    assertThatThrownBy(() -> read(bytes(start + " 1 2},\n" + TWO + "]")))
        .hasMessageMatching("line 2, column \\d+: not JSON.*");
    assertThatThrownBy(() -> read(bytes(start + '"' + "x".repeat(20 << 20))))
        .hasMessageMatching("line 2, column \\d+: a record is longer than 19922944 bytes");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void aWideEncodingWithoutAMarkIsNamed(String charset) {
    assertThatThrownBy(() -> read(ONE.getBytes(Charset.forName(charset))))
        .hasMessageContaining("has no byte order mark");
  }

  @Test
  void brokenUtf16IsRefusedWithAPlace() {
    byte[] file = (MARK + (ONE + "\n").repeat(5_000)).getBytes(Charset.forName("UTF-16LE"));
    file[file.length - 3] = (byte) 0xDC; // The second half of a pair.

    assertThatThrownBy(() -> read(file))
        .hasMessageMatching(".*encoding of its byte order mark, after line \\d+");
  }

  @Test
  void longLinesAreWholeOrMalformed() throws IOException {
    String longLine = new ChatMessage("c", "ana", 1, "x".repeat(300_000)).toJson();
    String tooLong = ONE + " ".repeat(RecordSplitter.RECORD_BYTES_MAX);

    assertThat(read(bytes(longLine + "\n" + tooLong + "\n" + TWO)))
        .containsExactly(longLine, "line 2", TWO);
  }

  @Test
  void aFileThatIsCutAnywhereSaysSo() throws IOException {
    byte[] array = bytes("[" + ONE + "," + TWO + "]");
    byte[] lines = bytes(ONE + "\n" + TWO + "\n");
    byte[] zip = zip(lines);
    // The directory at the end of a zip repeats what was read.
    int zipDataEnd = new String(zip, Charset.forName("ISO-8859-1")).indexOf("PK\u0007\u0008");
    for (byte[] file : List.of(array, gzip(lines), Arrays.copyOf(zip, zipDataEnd))) {
      for (int size = 4; size < file.length; size++) {
        byte[] cut = Arrays.copyOf(file, size);
        assertThatThrownBy(() -> read(cut), "%d of %d bytes", size, file.length)
            .isInstanceOfSatisfying(
                ToolException.class, told -> assertThat(told.exitCode()).isEqualTo(ExitCode.DATA))
            .hasMessageContaining("the file is cut off");
      }
    }
  }

  @Test
  void damageAndOtherPackersAreNamed() throws IOException {
    byte[] damaged = gzip(bytes(ONE + "\n"));
    damaged[damaged.length - 6]++;

    assertThatThrownBy(() -> read(damaged)).hasMessageContaining("the file is damaged");
    assertThatThrownBy(() -> read(bytes("BZh91AY"))).hasMessage("the file is packed with bzip2");
  }

  @Test
  void aDumpOfMongoDbIsSentToMongoexport() throws IOException {
    // {"_id": 255}. Its length also reads as UTF-32.
    byte[] bson = HexFormat.of().parseHex("0e000000105f696400ff00000000");

    for (byte[] file : List.of(bson, gzip(bson))) {
      assertThatThrownBy(() -> read(file))
          .isInstanceOfSatisfying(
              ToolException.class, told -> assertThat(told.nextStep()).contains("mongoexport"));
    }
  }

  @Test
  void anEmptyFileHasNoMessages() throws IOException {
    assertThat(read(new byte[0])).isEmpty();
    assertThat(read(bytes(MARK + "[ ]\n"))).isEmpty();
  }

  private static List<String> read(byte[] file) throws IOException {
    return read(new ByteArrayInputStream(file));
  }

  /** The line of each message, and the place of each malformed record. */
  private static List<String> read(InputStream file) throws IOException {
    List<String> found = new ArrayList<>();
    try (LogReader reader = new LogReader(file)) {
      for (LogRecord record = reader.next(); record != null; record = reader.next()) {
        try {
          if (!record.isBlank()) {
            found.add(record.parse(TimeFormat.UNKNOWN).toJson());
          }
        } catch (MalformedLineException malformed) {
          found.add(record.place());
        }
      }
    }
    return found;
  }

  /** As a slow pipe, one byte at a time. */
  private static InputStream trickle(byte[] file) {
    return new ByteArrayInputStream(file) {
      @Override
      public synchronized int read(byte[] bytes, int offset, int length) {
        return super.read(bytes, offset, Math.min(1, length));
      }
    };
  }

  private static String indented(String line) {
    return line.replace("{\"", "{\n  \"").replace(",\"", ",\n  \"").replaceFirst("}$", "\n}");
  }

  private static byte[] gzip(byte[] plain) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (OutputStream gzip = new GZIPOutputStream(packed)) {
      gzip.write(plain);
    }
    return packed.toByteArray();
  }

  private static byte[] zip(byte[]... members) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (ZipOutputStream zip = new ZipOutputStream(packed)) {
      for (int i = 0; i < members.length; i++) {
        zip.putNextEntry(new ZipEntry("logs/" + i + ".jsonl"));
        zip.write(members[i]);
      }
      zip.putNextEntry(new ZipEntry("logs/"));
      zip.putNextEntry(new ZipEntry("__MACOSX/logs/._0.jsonl"));
      zip.write(bytes("attributes"));
    }
    return packed.toByteArray();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
