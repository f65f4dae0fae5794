package io.tideline.tools.formats;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.OpenQuestionException;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.chat.WrittenTime;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolException;
import java.io.BufferedReader;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The text that WhatsApp's "Export chat" writes. A line that begins with a time begins a record,
 * and all other lines continue it. The phone's locale decides how the time is spelled.
 */
final class WhatsAppReader implements ExportReader {
  /** Lines in which the first record must begin. */
  private static final int TITLE_LINES_MAX = 5;

  /** Far more than a message of WhatsApp's can have. */
  private static final int RECORD_CHARS_MAX = 1 << 22;

  /** WhatsApp did not exist before, so an earlier date was read in the wrong order. */
  private static final Instant EARLIEST = Instant.parse("2009-01-01T00:00:00Z");

  private static final Pattern FILE_NAME =
      Pattern.compile(
          "(?iu).*?WhatsApp(?:[- ]?chatt?)? (?:with|mit|met|med|con|com|avec|dengan|с|-) "
              + "([^/]+?)(?:/_chat)?\\.txt(?:\\.gz)?");

  /**
   * How a record begins. A file keeps to one layout, so a quotation in another is a message's text.
   */
  private enum Layout {
    ANDROID("(\\p{Cf}*+\\d.{8,48}?)\\h[-–]\\h"),
    IOS("\\p{Cf}*+\\[(.{8,48}?)\\]\\h"),
    OLD_IOS("(\\p{Cf}*+\\d.{8,48}?): ");

    private final Pattern start;

    Layout(String start) {
      this.start = Pattern.compile(start, Pattern.UNICODE_CHARACTER_CLASS);
    }

    static Optional<Layout> of(String head) {
      return head.lines()
          .filter(line -> !line.isBlank())
          .limit(TITLE_LINES_MAX)
          .flatMap(line -> Arrays.stream(values()).filter(layout -> layout.begin(line, 0) != null))
          .findFirst();
    }

    @Nullable Begun begin(String line, long number) {
      Matcher found = start.matcher(line);
      if (!found.lookingAt()) {
        return null;
      }
      return WrittenTime.of(found.group(1))
          .filter(WrittenTime::hasClock)
          .map(
              time ->
                  new Begun(
                      number,
                      found.group(1),
                      time,
                      Character.getType(line.charAt(0)) == Character.FORMAT,
                      new StringBuilder(line.substring(found.end()))))
          .orElse(null);
    }
  }

  /**
   * A record whose further lines may yet come.
   *
   * @param isMarked whether a mark of writing direction precedes the time
   * @param rest all that follows the time
   */
  private record Begun(
      long line, String stamp, WrittenTime time, boolean isMarked, StringBuilder rest) {}

  @Override
  public boolean recognizes(ExportFile file, String head) {
    return Layout.of(head).isPresent();
  }

  @Override
  public void read(List<ExportFile> files, ReadOptions options, ExportSink sink)
      throws IOException {
    List<ExportFile> chats = TextFiles.select(files, this, ExportFormat.WHATSAPP);
    for (ExportFile file : chats) {
      Layout layout = Layout.of(file.head()).orElseThrow(() -> notAChat(file));
      Optional<String> named = nameOf(file);
      String conversation =
          (chats.size() == 1 ? options.conversation().or(() -> named) : named)
              .orElseThrow(() -> unnamed(file, chats.size()));
      TimeFormat times = options.times();
      if (times.order().isEmpty()) {
        times = TextFiles.withOrder(times, provenOrder(file, layout));
      }
      new Chat(file, layout, conversation, times, sink).read();
    }
  }

  private static Optional<String> nameOf(ExportFile file) {
    Matcher name = FILE_NAME.matcher(file.path());
    return name.matches() ? Optional.of(WhatsAppText.name(name.group(1))) : Optional.empty();
  }

  private static Optional<TimeFormat.DateOrder> provenOrder(ExportFile file, Layout layout)
      throws IOException {
    try (BufferedReader lines = TextFiles.open(file)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        Begun begun = layout.begin(line, 0);
        if (begun != null && begun.time().provenOrder().isPresent()) {
          return begun.time().provenOrder();
        }
      }
      return Optional.empty();
    }
  }

  private static ToolException notAChat(ExportFile file) {
    return new ToolException(
        ExitCode.DATA,
        file.place(1) + ": a WhatsApp chat begins with a time, as in \"24/03/2026, 09:00 - Ana: \"",
        "Use the file that \"Export chat\" writes, or name another --format.");
  }

  private static ToolException unnamed(ExportFile file, int chats) {
    return new ToolException(
        ExitCode.USAGE,
        "the name of the file " + file.path() + " does not tell its conversation",
        chats == 1
            ? "Name it with --conversation NAME."
            : "Import that file by itself, with --conversation NAME.");
  }

  /** One reading of one file. */
  private record Chat(
      ExportFile file, Layout layout, String conversation, TimeFormat times, ExportSink sink) {

    void read() throws IOException {
      try (BufferedReader lines = TextFiles.open(file)) {
        Begun open = null;
        long number = 0;
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          Begun next = layout.begin(line, ++number);
          if (next != null) {
            finish(open);
            open = next;
          } else if (open != null && open.rest().length() <= RECORD_CHARS_MAX) {
            open.rest().append('\n').append(line);
          } else if (open == null && !line.isBlank()) {
            sink.leftOut("lines before the first message");
          }
        }
        finish(open);
      }
    }

    private void finish(@Nullable Begun begun) throws IOException {
      if (begun == null) {
        return;
      }
      String place = file.place(begun.line());
      try {
        deliver(begun, place);
      } catch (OpenQuestionException question) {
        throw Exports.ask(place, question);
      } catch (MalformedLineException malformed) {
        sink.bad(place, malformed.reason());
      }
    }

    private void deliver(Begun begun, String place) throws IOException, MalformedLineException {
      if (begun.rest().length() > RECORD_CHARS_MAX) {
        throw new MalformedLineException("it has more than " + RECORD_CHARS_MAX + " characters");
      }
      String rest = begun.rest().toString();
      TextFiles.checkDecoded(rest);
      WhatsAppText said = WhatsAppText.of(rest);
      if (said == null) {
        sink.leftOut(ExportSink.EVENTS);
      } else if (said.isDeleted()) {
        sink.leftOut(ExportSink.DELETED);
      } else if (layout == Layout.IOS && !begun.isMarked() && said.isNotice()) {
        sink.leftOut(ExportSink.EVENTS);
      } else {
        ObjectNode fields = Json.object();
        fields.put(ChatFormat.CONVERSATION, conversation);
        fields.put(ChatFormat.TIME_MILLIS, millis(begun));
        said.addTo(fields);
        sink.message(ChatFormat.of(fields, TimeFormat.MILLIS), place);
      }
    }

    private long millis(Begun begun) throws MalformedLineException {
      long millis = times.millis("time", TextNode.valueOf(begun.stamp()));
      if (begun.time().needsOrder() && millis < EARLIEST.toEpochMilli()) {
        throw new OpenQuestionException(
            "'time' is \"%s\", and %s is before WhatsApp existed: say --date-order ymd if the year"
                    .formatted(begun.stamp(), Instant.ofEpochMilli(millis))
                + " comes first, else dmy or mdy");
      }
      return millis;
    }
  }
}
