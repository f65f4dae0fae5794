package io.tideline.tools.formats;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.OpenQuestionException;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.cli.BoundedLines;
import io.tideline.tools.cli.Json;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * One reading of one WhatsApp chat.
 *
 * <p>WhatsApp escapes nothing, so a line that begins with a time may be part of a message. A line
 * with the phone's spelling of times and a sender begins a message. The lines up to the next
 * message are its text, apart from the events at their end. An event is one line, in the phone's
 * spelling, without a sender.
 *
 * <p>Two kinds of line have two {@linkplain DatedLines readings}: a message in another spelling,
 * and an event whose time is far from its place.
 */
final class WhatsAppChat {
  /** WhatsApp did not exist before, so an earlier date was read in the wrong order. */
  static final int FIRST_YEAR = 2009;

  /** Far more than a message of WhatsApp's can have. */
  private static final int RECORD_BYTES_MAX = 1 << 22;

  /** A phone that was offline gets messages later than they were sent. */
  private static final long DISORDER_MILLIS_MAX = Duration.ofDays(1).toMillis();

  private final ExportFile file;
  private final WhatsAppStamp.Style style;
  private final WhatsAppStamp.Spelling spelling;
  private final WhatsAppSurvey survey;
  private final String conversation;
  private final ReadOptions options;
  private final ExportSink sink;
  private final WhatsAppMembers members;
  private @Nullable Begun open;

  /** A message whose further lines may yet come. */
  private static final class Begun {
    final long line;
    final WhatsAppStamp stamp;
    final StringBuilder text = new StringBuilder();

    /** The last lines of {@link #text}, as far as they look like events. */
    final List<Event> events = new ArrayList<>();

    long size;
    @Nullable String fault;

    Begun(long line, WhatsAppStamp stamp) {
      this.line = line;
      this.stamp = stamp;
    }
  }

  /**
   * @param offset in the text of the message above
   */
  private record Event(long line, long millis, int offset, WhatsAppStamp stamp, String text) {}

  WhatsAppChat(
      ExportFile file,
      WhatsAppStamp first,
      String conversation,
      ReadOptions options,
      ExportSink sink)
      throws IOException {
    this.file = file;
    this.style = first.style();
    this.spelling = first.spelling();
    this.survey = new WhatsAppSurvey(file, style);
    this.conversation = conversation;
    this.options = options;
    this.sink = sink;
    this.members = new WhatsAppMembers(conversation, survey.speakers(), sink);
  }

  void read() throws IOException {
    try (InputStream in = file.open()) {
      BoundedLines lines = new BoundedLines(in, RECORD_BYTES_MAX);
      for (byte[] line = lines.next(); line != null; line = lines.next()) {
        take(line, lines.number());
      }
    }
    finish(null, 0);
    members.finish();
  }

  private void take(byte[] bytes, long number) throws IOException {
    String line = new String(bytes, UTF_8);
    WhatsAppStamp stamp = style.find(line);
    Begun message = open;
    if (stamp != null && beginsMessage(stamp, line, number)) {
      finish(stamp, number);
      message = new Begun(number, stamp);
      open = message;
    } else if (message == null) {
      if (!line.isBlank()) {
        sink.leftOut(stamp == null ? "lines before the first message" : ExportSink.EVENTS);
      }
      if (stamp != null) {
        readEvent(stamp, line.substring(stamp.end()), number);
      }
      return;
    } else if (!line.isBlank() && message.size <= RECORD_BYTES_MAX) {
      OptionalLong millis =
          stamp != null && mayBeEvent(stamp) ? validMillis(stamp, number) : OptionalLong.empty();
      if (stamp != null && millis.isPresent()) {
        message.events.add(
            new Event(
                number,
                millis.getAsLong(),
                message.text.length(),
                stamp,
                line.substring(stamp.end())));
      } else {
        message.events.clear();
      }
    }
    // With its line break, a line that was cut is above the limit.
    message.size += bytes.length + 1;
    if (message.size > RECORD_BYTES_MAX) {
      message.fault = "it is longer than " + RECORD_BYTES_MAX + " bytes";
      return;
    }
    message.text.append(line).append('\n');
    if (line.indexOf('\ufffd') >= 0 && !Arrays.equals(bytes, line.getBytes(UTF_8))) {
      message.fault = "it is not UTF-8; save the file as UTF-8";
    }
  }

  private boolean beginsMessage(WhatsAppStamp stamp, String line, long number) {
    if (WhatsAppText.of(line.substring(stamp.end()), survey.speakers()) == null) {
      return false;
    }
    return open == null
        || stamp.spelling().equals(spelling)
        || isRecord(
            number, "its time \"" + stamp.text() + "\" is not spelled like the chat's first");
  }

  private boolean mayBeEvent(WhatsAppStamp stamp) {
    return stamp.spelling().equals(spelling)
        || options.datedLines().orElse(null) == DatedLines.RECORDS;
  }

  private boolean isRecord(long line, String doubt) {
    if (options.datedLines().isEmpty()) {
      throw Exports.ask(
          file.place(line),
          new OpenQuestionException(
              doubt
                  + ": say --dated-lines text if such lines belong to the message above, else --dated-lines records"));
    }
    return options.datedLines().get() == DatedLines.RECORDS;
  }

  private void finish(@Nullable WhatsAppStamp next, long nextLine) throws IOException {
    Begun message = open;
    if (message == null) {
      return;
    }
    List<Event> events = message.events;
    // Nobody types below a notice, and a group's creation follows one however long ago it was.
    if (!events.isEmpty() && !isNotice(message, said(message, events.getFirst().offset()))) {
      long from = validMillis(message.stamp, message.line).orElse(0);
      long to = next == null ? Long.MAX_VALUE : validMillis(next, nextLine).orElse(Long.MAX_VALUE);
      events = afterTypedLines(events, Math.min(from, to), Math.max(from, to));
    }
    int end = events.isEmpty() ? message.text.length() : events.getFirst().offset();
    String place = file.place(message.line);
    try {
      deliver(message, end, place);
    } catch (OpenQuestionException question) {
      throw Exports.ask(place, question);
    } catch (MalformedLineException malformed) {
      sink.bad(place, malformed.reason());
    }
    for (Event event : events) {
      sink.leftOut(ExportSink.EVENTS);
      readEvent(event.stamp(), event.text(), event.line());
    }
  }

  private void readEvent(WhatsAppStamp stamp, String text, long line) {
    if (sink.readsEvents()) {
      validMillis(stamp, line).ifPresent(millis -> members.read(text, millis, file.place(line)));
    }
  }

  private List<Event> afterTypedLines(List<Event> events, long fromMillis, long toMillis) {
    for (int i = events.size() - 1; i >= 0; i--) {
      Event event = events.get(i);
      if (Math.max(fromMillis - event.millis(), event.millis() - toMillis) > DISORDER_MILLIS_MAX
          && !isRecord(
              event.line(), "it has no sender, and its time is more than a day out of order")) {
        return events.subList(i + 1, events.size());
      }
    }
    return events;
  }

  private void deliver(Begun message, int end, String place)
      throws IOException, MalformedLineException {
    if (message.fault != null) {
      throw new MalformedLineException(message.fault);
    }
    WhatsAppText said = said(message, end);
    // Under a name that never speaks, iOS's own text is an event even where it is kept in doubt.
    if (isNotice(message, said)
        || (said.isNotice(true) && !survey.speakers().contains(said.sender()))) {
      readEvent(message.stamp, said.text(), message.line);
    }
    if (said.isDeleted()) {
      sink.leftOut(ExportSink.DELETED);
    } else if (isNotice(message, said)) {
      sink.leftOut(ExportSink.EVENTS);
    } else {
      ObjectNode fields = Json.object();
      fields.put(ChatFormat.CONVERSATION, conversation);
      fields.put(ChatFormat.TIME_MILLIS, likelyMillis(message.stamp));
      said.addTo(fields);
      sink.message(ChatFormat.of(fields, TimeFormat.MILLIS), place);
    }
  }

  private WhatsAppText said(Begun message, int end) {
    return Objects.requireNonNull(
        WhatsAppText.of(message.text.substring(message.stamp.end(), end), survey.speakers()));
  }

  private boolean isNotice(Begun message, WhatsAppText said) {
    return style.layout() == WhatsAppStamp.Layout.IOS
        && !message.stamp.isMarked()
        && said.isNotice(survey.isGroup(said.sender()));
  }

  /** Empty if there is no such time. */
  private OptionalLong validMillis(WhatsAppStamp stamp, long line) {
    try {
      return OptionalLong.of(millis(stamp));
    } catch (OpenQuestionException question) {
      throw Exports.ask(file.place(line), question);
    } catch (MalformedLineException typedOrToldWithItsMessage) {
      return OptionalLong.empty();
    }
  }

  private long likelyMillis(WhatsAppStamp stamp) throws MalformedLineException {
    Instant time = Instant.ofEpochMilli(millis(stamp));
    if (stamp.time().needsOrder() && time.atZone(ZoneOffset.UTC).getYear() < FIRST_YEAR) {
      throw new OpenQuestionException(
          "'time' is \"%s\", and %s is before WhatsApp existed: say --date-order ymd if the year"
                  .formatted(stamp.text(), time)
              + " comes first, else dmy or mdy");
    }
    return time.toEpochMilli();
  }

  private long millis(WhatsAppStamp stamp) throws MalformedLineException {
    TimeFormat times = options.times();
    if (times.order().isEmpty()) {
      times = TextFiles.withOrder(times, survey.provenOrder(stamp));
    }
    return times.millis("time", TextNode.valueOf(stamp.text()));
  }
}
