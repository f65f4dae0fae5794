package io.tideline.server.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TextInputTest {

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void everyUnicodeEncodingGivesTheSameText(String encoding) throws IOException {
    Charset charset = Charset.forName(encoding);
    for (String text : List.of("", "a", "ab", "{Zürich 東京 🌊}\r\n".repeat(5_000))) {
      for (String mark : charset.equals(UTF_8) ? List.of("", "\uFEFF") : List.of("\uFEFF")) {
        byte[] saved = (mark + text).getBytes(charset);

        assertThat(read(new ByteArrayInputStream(saved))).isEqualTo(text);
        assertThat(read(inPiecesOfThree(saved))).isEqualTo(text);
      }
    }
  }

  @Test
  void anotherEncodingIsRefusedWithThePlace() {
    byte[] saved = "one\nZürich\n".getBytes(ISO_8859_1);

    assertThatThrownBy(() -> read(new ByteArrayInputStream(saved)))
        .isInstanceOf(NotTextException.class)
        .hasMessage("is not UTF-8: it has the byte 0xFC in line 2, column 2; save it as UTF-8");
  }

  @Test
  void utf16ThatIsBrokenOrHasNoMarkIsRefused() {
    // a, half of a pair, line feed
    byte[] broken = HexFormat.of().parseHex("fffe" + "6100" + "3dd8" + "0a00");

    assertThatThrownBy(() -> read(new ByteArrayInputStream(broken)))
        .hasMessageContaining("is not in the encoding of its byte order mark");
    assertThatThrownBy(() -> read(new ByteArrayInputStream("a: b".getBytes(UTF_16LE))))
        .hasMessageContaining("has no byte order mark");
    // Readers of lines would take each zero byte for a character.
    assertThatThrownBy(() -> TextInput.asUtf8(new ByteArrayInputStream("/to".getBytes(UTF_16LE))))
        .hasMessageContaining("has no byte order mark");
  }

  @Test
  void endlessInputIsRefusedAtTheLimit() throws IOException {
    InputStream endless =
        new InputStream() {
          @Override
          public int read() {
            return 'a';
          }

          @Override
          public int read(byte[] bytes, int offset, int length) {
            bytes[offset] = 'a';
            return Math.min(1, length);
          }
        };

    assertThatThrownBy(() -> TextInput.read(endless, "a token", 1_000))
        .hasMessage("is too large for a token: it has more than 1,000 bytes");
    assertThat(TextInput.read(new ByteArrayInputStream("abc".getBytes(UTF_8)), "a token", 3))
        .isEqualTo("abc");
  }

  private static String read(InputStream in) throws IOException {
    return TextInput.read(in, "a test", 1 << 20);
  }

  private static InputStream inPiecesOfThree(byte[] bytes) {
    return new ByteArrayInputStream(bytes) {
      @Override
      public synchronized int read(byte[] into, int offset, int length) {
        return super.read(into, offset, Math.min(3, length));
      }
    };
  }
}
