package io.tideline.tools.transfer;

import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.LogNote;
import io.tideline.tools.chat.LogReader;
import io.tideline.tools.chat.LogRecord;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.RecordSorter;
import io.tideline.tools.chat.TimeFormat;
import java.io.Closeable;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The records that an import writes, in the order in which it writes them. Not thread-safe. */
sealed interface ImportInput extends Closeable {

  /** The next record, null at the end. */
  @Nullable LogRecord next() throws IOException;

  ChatMessage parse(LogRecord record) throws MalformedLineException;

  /** Whether the next record is likely to come without a wait. */
  boolean hasBuffered();

  /** How many records were taken. */
  long count();

  /** The part that was taken, 0 to 1; negative if the whole is unknown. */
  double fraction();

  /** What is known of all records beforehand. */
  Survey survey();

  /** What {@link #count} counts, for people. */
  String unit();

  /**
   * A chat log as it stands.
   *
   * @param fileBytes negative for a pipe
   * @param notes gets them, and a blank record takes their place
   */
  record Log(
      LogReader reader, TimeFormat times, long fileBytes, Survey survey, Consumer<LogNote> notes)
      implements ImportInput {

    @Override
    public @Nullable LogRecord next() throws IOException {
      LogRecord record = reader.next();
      return record == null ? null : record.withoutNote(notes);
    }

    @Override
    public ChatMessage parse(LogRecord record) throws MalformedLineException {
      return record.parse(times);
    }

    @Override
    public boolean hasBuffered() {
      return reader.hasBuffered();
    }

    @Override
    public long count() {
      return reader.count();
    }

    @Override
    public double fraction() {
      return fileBytes <= 0 ? -1 : Math.min(1, (double) reader.sourceBytes() / fileBytes);
    }

    @Override
    public String unit() {
      return "line";
    }

    @Override
    public void close() throws IOException {
      reader.close();
    }
  }

  /** Messages that went through a sorter. Malformed records are not among them. */
  record Spooled(RecordSorter sorter, TimeFormat times, Survey survey) implements ImportInput {

    @Override
    public @Nullable LogRecord next() throws IOException {
      return sorter.next();
    }

    @Override
    public ChatMessage parse(LogRecord record) throws MalformedLineException {
      return record.parse(times);
    }

    @Override
    public boolean hasBuffered() {
      return true;
    }

    @Override
    public long count() {
      return sorter.count();
    }

    @Override
    public double fraction() {
      return (double) count() / Math.max(1, survey.messages());
    }

    @Override
    public String unit() {
      return "message";
    }

    @Override
    public void close() throws IOException {
      sorter.close();
    }
  }
}
