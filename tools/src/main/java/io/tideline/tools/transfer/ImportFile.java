package io.tideline.tools.transfer;

import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.LogNote;
import io.tideline.tools.chat.LogReader;
import io.tideline.tools.chat.LogRecord;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.RecordSorter;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.FileTrees;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.formats.ExportFormat;
import io.tideline.tools.formats.ExportSink;
import io.tideline.tools.formats.Exports;
import io.tideline.tools.formats.Fields;
import io.tideline.tools.formats.MemberEvent;
import io.tideline.tools.formats.ReadOptions;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What an import is given, and the way from there to an {@link ImportInput}.
 *
 * <p>A file is read to its end before anything is written. A chat log that is in order is then read
 * a second time. Everything else goes through a {@link RecordSorter}. A chat log from a pipe is
 * written as it comes, unless it goes from one messenger to another.
 */
final class ImportFile implements Closeable {
  /** How the export of a messenger begins. */
  private static final byte[] MESSENGER_EXPORT =
      ("{\"" + LogNote.KIND + '"').getBytes(StandardCharsets.UTF_8);

  private final ToolContext context;
  private final ImportOptions options;
  private final ExportFormat format;
  private final ReadOptions reading;
  private final boolean isPipe;
  private @Nullable InputStream pipe;
  private @Nullable Path scratch;
  private @Nullable InputConversations conversations;
  private Outline outline = new Outline(ExportFormat.TIDELINE);

  /**
   * @param named the format, if the user has named it
   */
  ImportFile(
      ToolContext context, ImportOptions options, Optional<ExportFormat> named, ReadOptions reading)
      throws IOException {
    this.context = context;
    this.options = options;
    this.reading = reading;
    Path path = options.file().orElse(null);
    this.isPipe = path == null || Files.readAttributes(path, BasicFileAttributes.class).isOther();
    if (named.isPresent()) {
      this.format = named.get();
    } else {
      this.format = path == null ? ExportFormat.TIDELINE : Exports.detect(path);
    }
    if (path != null && isLog() && Files.isDirectory(path)) {
      throw new ToolException(
          ExitCode.NO_INPUT,
          path + " is a directory",
          "Name one file, or pipe several into '-'. If it is another program's export, name its"
              + " --format.");
    }
  }

  ExportFormat format() {
    return format;
  }

  boolean isLog() {
    return format == ExportFormat.TIDELINE;
  }

  boolean canBeReadAgain() {
    return !isPipe || !isLog();
  }

  /** From now on, keeps the listed members and the {@link #note noted} messages until it closes. */
  InputConversations keepConversations() {
    conversations = new InputConversations(temporaryDirectory(), format.hasTimes());
    return conversations;
  }

  void note(ChatMessage message) {
    if (conversations != null) {
      conversations.message(message);
      outline.title(
          message.conversation(),
          message.extra().path(Fields.CONVERSATION_NAME).asText(""),
          message.timeMillis());
    }
  }

  /** Of the last reading; complete only after {@link #keepConversations}. */
  Outline outline() {
    return outline;
  }

  private Survey beginReading(EntryTimes entryTimes) {
    outline = new Outline(format);
    return new Survey(entryTimes);
  }

  private void count(Survey survey, ChatMessage message, String place) {
    survey.add(message, place);
    if (conversations != null) {
      outline.message(message);
    }
  }

  private void keep(LogNote note, Survey survey) {
    switch (note) {
      case LogNote.Disappearing _ -> survey.leaveOut("disappearing messages");
      case LogNote.Conversation head -> {
        if (conversations != null) {
          conversations.listsMembersOf(head.name());
          outline.logged(head);
        }
      }
      case LogNote.Member member -> {
        if (conversations != null) {
          conversations.listsMembersOf(member.conversation());
          outline.logged(member);
        }
      }
    }
  }

  /**
   * The records to write.
   *
   * @param keepsOrder whether a chat log is to be written as it stands
   * @throws ToolException if input that goes through the sorter is cut off, or has too many
   *     malformed records
   */
  ImportInput open(TimeFormat times, EntryTimes entryTimes, boolean keepsOrder) throws IOException {
    if (!isLog()) {
      return spool(times, entryTimes, !format.keepsFileOrder());
    }
    Survey survey = beginReading(entryTimes);
    if (isPipe) {
      PushbackInputStream in = new PushbackInputStream(bytes(), MESSENGER_EXPORT.length);
      byte[] start = in.readNBytes(MESSENGER_EXPORT.length);
      in.unread(start);
      pipe = in;
      // Its members come last, and those who were removed must leave before the first write.
      if (conversations != null && Arrays.equals(start, MESSENGER_EXPORT)) {
        return spool(times, entryTimes, false);
      }
      return new ImportInput.Log(
          new LogReader(in, survey.unread()::add), times, -1, survey, note -> keep(note, survey));
    }
    Path path = options.file().orElseThrow();
    if (surveyWhileInOrder(path, times, survey, keepsOrder)) {
      return new ImportInput.Log(LogReader.open(path), times, Files.size(path), survey, _ -> {});
    }
    return spool(times, entryTimes, true);
  }

  /** The same records, but always after a whole reading that has met every mistake. */
  ImportInput openChecked(TimeFormat times, EntryTimes entryTimes) throws IOException {
    return spool(times, entryTimes, isLog() ? !isPipe : !format.keepsFileOrder());
  }

  /** Returns false as soon as the log needs sorting. */
  private boolean surveyWhileInOrder(Path path, TimeFormat times, Survey survey, boolean keepsOrder)
      throws IOException {
    double size = (double) Math.max(1, Files.size(path));
    try (LogReader reader = new LogReader(bytes(), survey.unread()::add);
        Progress progress = new Progress(context, "read", "messages")) {
      for (LogRecord record = reader.next(); record != null; record = reader.next()) {
        if (record.withoutNote(note -> keep(note, survey)).isBlank()) {
          continue;
        }
        try {
          count(survey, record.parse(times), record.place());
        } catch (MalformedLineException toldWhenItIsReached) {
          continue;
        }
        if (!keepsOrder && survey.timesFallInAConversation()) {
          return false;
        }
        progress.update(survey.messages(), reader.sourceBytes() / size);
      }
      return true;
    } catch (ToolException toldWhenItIsReached) {
      return true;
    }
  }

  private ImportInput spool(TimeFormat times, EntryTimes entryTimes, boolean byTime)
      throws IOException {
    RecordSorter sorter = new RecordSorter(temporaryDirectory(), RecordSorter.MEMORY_BYTES);
    Survey survey = beginReading(entryTimes);
    try (Progress progress = new Progress(context, "read", "messages")) {
      Spool spool = new Spool(sorter, survey, byTime, progress);
      if (isLog()) {
        readLog(times, spool);
      } else {
        ReadOptions told = reading.withTimes(times);
        Exports.read(onDisk(), format, told, spool);
      }
    } catch (IOException | RuntimeException failed) {
      sorter.close();
      survey.bad().shown().forEach(bad -> context.err().println("skipped " + bad));
      throw failed;
    }
    return new ImportInput.Spooled(sorter, isLog() ? times : TimeFormat.MILLIS, survey);
  }

  private void readLog(TimeFormat times, Spool spool) throws IOException {
    try (LogReader reader = new LogReader(bytes(), spool::leftOutFile)) {
      for (LogRecord record = reader.next(); record != null; record = reader.next()) {
        try {
          if (!record.withoutNote(note -> keep(note, spool.survey)).isBlank()) {
            spool.add(record.parse(times), record.place(), record.bytes());
          }
        } catch (MalformedLineException malformed) {
          spool.bad(record.place(), malformed.reason());
        }
      }
    }
  }

  private InputStream bytes() throws IOException {
    if (pipe != null) {
      return pipe;
    }
    return options.file().isPresent() ? Files.newInputStream(options.file().get()) : context.in();
  }

  /** The copy of a pipe always has the same name, since a reader may name a conversation by it. */
  private Path onDisk() throws IOException {
    if (!isPipe) {
      return options.file().orElseThrow();
    }
    if (scratch == null) {
      scratch = Files.createTempDirectory(temporaryDirectory(), "tideline-import-");
      try (InputStream in = bytes()) {
        Files.copy(in, scratch.resolve("stdin"));
      }
    }
    return scratch.resolve("stdin");
  }

  private Path temporaryDirectory() {
    String named = context.environment().getOrDefault("TMPDIR", "");
    return Path.of(named.isEmpty() ? System.getProperty("java.io.tmpdir") : named);
  }

  @Override
  public void close() throws IOException {
    if (scratch != null) {
      FileTrees.deleteTree(scratch);
    }
    if (conversations != null) {
      conversations.close();
    }
  }

  private final class Spool implements ExportSink {
    private final RecordSorter sorter;
    private final Survey survey;
    private final boolean byTime;
    private final Progress progress;

    Spool(RecordSorter sorter, Survey survey, boolean byTime, Progress progress) {
      this.sorter = sorter;
      this.survey = survey;
      this.byTime = byTime;
      this.progress = progress;
    }

    void add(ChatMessage message, String place, byte[] line) {
      count(survey, message, place);
      sorter.add(byTime ? message.timeMillis() : 0, place, line);
      progress.update(survey.messages(), -1);
    }

    @Override
    public void message(ChatMessage message, String place) {
      add(message, place, message.toJson().getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void member(String conversation, String user) {
      if (conversations != null) {
        conversations.member(conversation, user);
        outline.listed(conversation, user);
      }
    }

    @Override
    public void listsMembersOf(String conversation) {
      if (conversations != null) {
        conversations.listsMembersOf(conversation);
      }
    }

    @Override
    public void listsAllMembers() {
      if (conversations != null) {
        conversations.listsAllMembers();
      }
    }

    @Override
    public boolean readsEvents() {
      return conversations != null;
    }

    @Override
    public void memberEvent(MemberEvent event) {
      if (conversations != null) {
        conversations.hasEvent(event.conversation());
        outline.memberEvent(event);
      }
    }

    @Override
    public void unclearEvent(String reason, String place) {
      outline.unclearEvent(reason, place);
    }

    @Override
    public void title(String conversation, String title, long timeMillis) {
      outline.title(conversation, title, timeMillis);
    }

    @Override
    public void reactingUser(String name) {
      outline.reactingUser(name);
    }

    @Override
    public void leftOut(String reason) {
      survey.leaveOut(reason);
    }

    @Override
    public void notStored(String field, String value) {
      survey.unstored().add(field, value);
    }

    @Override
    public void leftOutFile(String path) {
      survey.unread().add(path);
    }

    @Override
    public void bad(String place, String cause) {
      if (survey.bad().count() >= options.skipBad()) {
        throw new ToolException(
            ExitCode.DATA,
            place + ": " + cause,
            "Correct it, or skip up to N malformed records with --skip-bad N. Nothing was written."
                + (survey.messages() == 0 ? " " + ImportJob.NAME_THE_FORMAT : ""));
      }
      survey.bad().add(place, cause);
    }
  }
}
