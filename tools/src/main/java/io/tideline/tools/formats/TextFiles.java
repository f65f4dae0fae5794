package io.tideline.tools.formats;

import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What the readers of tables and of WhatsApp's text share. */
final class TextFiles {
  /** Stands for a byte that is not text. No decoded text has half a surrogate pair. */
  private static final int NOT_TEXT = 0xDC00;

  private TextFiles() {}

  /** The one file, or else those that the reader recognizes, of which there must be some. */
  static List<ExportFile> select(List<ExportFile> files, ExportReader reader, ExportFormat format)
      throws IOException {
    if (files.size() == 1) {
      return files;
    }
    List<ExportFile> selected = new ArrayList<>();
    for (ExportFile file : files) {
      if (file.name().matches("(?is).*\\.(txt|[ct]sv)(\\.gz)?")
          && reader.recognizes(file, file.head())) {
        selected.add(file);
      }
    }
    if (selected.isEmpty()) {
      throw new ToolException(
          ExitCode.DATA,
          "none of the " + files.size() + " files is " + format.description(),
          "Name the file itself, or another --format.");
    }
    return selected;
  }

  /** Bytes that are not text do not end the reading: {@link #checkDecoded} finds them. */
  static BufferedReader open(ExportFile file) throws IOException {
    return new BufferedReader(
        new InputStreamReader(
            file.open(),
            StandardCharsets.UTF_8
                .newDecoder()
                .onMalformedInput(CodingErrorAction.REPLACE)
                .replaceWith(String.valueOf((char) NOT_TEXT))));
  }

  static void checkDecoded(String text) throws MalformedLineException {
    if (text.indexOf(NOT_TEXT) >= 0 && text.codePoints().anyMatch(c -> c == NOT_TEXT)) {
      throw new MalformedLineException("it is not UTF-8; save the file as UTF-8");
    }
  }

  static TimeFormat withOrder(TimeFormat times, Optional<TimeFormat.DateOrder> proven) {
    return times.or(new TimeFormat(Optional.empty(), Optional.empty(), proven));
  }
}
