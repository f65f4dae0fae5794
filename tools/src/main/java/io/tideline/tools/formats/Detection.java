package io.tideline.tools.formats;

import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.LogNote;
import io.tideline.tools.chat.LogReader;
import io.tideline.tools.chat.LogRecord;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipException;

/** Tells the format of an export by the beginnings of its files. */
final class Detection {
  /** A log may begin with a title, or with lines that {@code --skip-bad} skips. */
  private static final int LOG_RECORDS_MAX = 20;

  private static final int FILES_MAX = 200;

  /** People share such files in chats, so an export may have them as attachments. */
  private static final Set<ExportFormat> TABLES = EnumSet.of(ExportFormat.CSV, ExportFormat.TSV);

  private Detection() {}

  static ExportFormat of(Path export, Map<ExportFormat, ExportReader> readers) throws IOException {
    if (!Files.isDirectory(export) && !Files.isRegularFile(export)) {
      return ExportFormat.TIDELINE;
    }
    Set<ExportFormat> fitting = EnumSet.noneOf(ExportFormat.class);
    try (ExportFiles files = ExportFiles.open(export)) {
      List<ExportFile> candidates = candidates(files.list());
      for (ExportFile file : candidates) {
        String head = file.head();
        if (candidates.size() == 1) {
          LogReader.refuseDump(head);
        }
        if (isLog(head)) {
          fitting.add(ExportFormat.TIDELINE);
          continue;
        }
        readers.forEach(
            (format, reader) -> {
              if (reader.recognizes(file, head)) {
                fitting.add(format);
              }
            });
      }
    } catch (EOFException | ZipException broken) {
      // A log is read as a stream, so what lies before the fault can be imported.
      if (Files.isRegularFile(export) && beginsAsLog(export)) {
        return ExportFormat.TIDELINE;
      }
      throw Exports.broken(broken);
    }
    if (!TABLES.containsAll(fitting)) {
      fitting.removeAll(TABLES);
    }
    if (fitting.size() > 1) {
      throw new ToolException(
          ExitCode.USAGE,
          export
              + " could be "
              + fitting.stream().map(ExportFormat::description).collect(Collectors.joining(" or ")),
          fitting.stream()
              .map(format -> "--format " + format)
              .collect(Collectors.joining(" or ", "Say which with ", ".")));
    }
    return fitting.stream().findAny().orElse(ExportFormat.TIDELINE);
  }

  private static List<ExportFile> candidates(List<ExportFile> files) {
    return files.stream()
        .filter(
            file ->
                files.size() == 1
                    || file.name().matches("(?is).*\\.(\\w*json\\w?|txt|[ct]sv)(\\.gz)?"))
        .sorted(Comparator.comparingInt(file -> file.path().split("/", -1).length))
        .limit(FILES_MAX)
        .toList();
  }

  private static boolean isLog(String head) {
    return Stream.concat(
            Stream.of(head),
            head.lines().limit(LOG_RECORDS_MAX).filter(line -> line.startsWith("{")))
        .map(JsonShape::of)
        .anyMatch(
            shape ->
                shape.has(ChatFormat.CONVERSATION, ChatFormat.TIME_MILLIS)
                    || shape.has(ChatFormat.CONVERSATION, LogNote.KIND));
  }

  private static boolean beginsAsLog(Path file) throws IOException {
    try (LogReader log = LogReader.open(file)) {
      LogRecord record;
      while (log.count() < LOG_RECORDS_MAX && (record = log.next()) != null) {
        String text = new String(record.bytes(), StandardCharsets.UTF_8);
        if (isLog(text)) {
          return true;
        }
      }
      return false;
    } catch (ToolException brokenBeforeAnyMessage) {
      // The caller reports the fault.
      return false;
    }
  }
}
