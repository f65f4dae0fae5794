package io.tideline.tools.chat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * The elements of arrays, and objects that follow each other. Jackson finds their ends. A record
 * has the bytes of the file, because a checkpoint knows its log by them.
 */
final class JsonElements implements RecordSplitter {
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS, JsonReadFeature.ALLOW_TRAILING_COMMA)
          .disable(JsonFactory.Feature.CHARSET_DETECTION)
          .build();

  private final String placePrefix;
  private final JsonParser parser;

  /** One char for each byte that the parser has read, from {@link #untakenOffset} on. */
  private final StringBuilder untaken = new StringBuilder();

  private long untakenOffset;
  private long elements;
  private boolean hasEnded;

  /** Whether the last read filled the parser's buffer, so that the source likely has more. */
  private boolean wasFilled;

  JsonElements(InputStream in, String placePrefix) throws IOException {
    this.placePrefix = placePrefix;
    this.parser = JSON.createParser(new Recorder(in));
  }

  @Override
  public @Nullable LogRecord next(long number) throws IOException {
    try {
      JsonToken token = parser.nextToken();
      while (token == JsonToken.START_ARRAY || token == JsonToken.END_ARRAY) {
        token = parser.nextToken();
      }
      if (token == null) {
        return null;
      }
      JsonLocation start = parser.currentTokenLocation();
      parser.skipChildren().finishToken();
      int end = (int) (parser.currentLocation().getByteOffset() - untakenOffset);
      String element = untaken.substring((int) (start.getByteOffset() - untakenOffset), end);
      untaken.delete(0, end);
      untakenOffset += end;
      String place = placePrefix + "line " + start.getLineNr() + " (message " + ++elements + ")";
      return new LogRecord(number, place, element.getBytes(ISO_8859_1), LogRecord.State.WHOLE);
    } catch (JsonProcessingException malformed) {
      if (hasEnded) {
        throw new EOFException(malformed.getOriginalMessage());
      }
      throw refusal(FlatJson.reason(malformed));
    }
  }

  @Override
  public boolean hasBuffered() {
    return wasFilled || untaken.indexOf("}") >= 0;
  }

  private ToolException refusal(String reason) {
    JsonLocation at = parser.currentLocation();
    return new ToolException(
        ExitCode.DATA,
        "%sline %d, column %d: %s".formatted(placePrefix, at.getLineNr(), at.getColumnNr(), reason),
        "Correct it, and repeat the command. --skip-bad skips malformed JSON only in JSON Lines.");
  }

  /** Keeps what the parser reads. The parser asks only for arrays. */
  private final class Recorder extends FilterInputStream {
    Recorder(InputStream in) {
      super(in);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      if (untaken.length() > RECORD_BYTES_MAX) {
        throw refusal("a record is longer than " + RECORD_BYTES_MAX + " bytes");
      }
      int count = super.read(bytes, offset, length);
      hasEnded = count < 0;
      wasFilled = count == length;
      untaken.append(new String(bytes, offset, Math.max(0, count), ISO_8859_1));
      return count;
    }
  }
}
