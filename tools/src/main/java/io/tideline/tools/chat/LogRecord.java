package io.tideline.tools.chat;

import java.util.Optional;
import java.util.function.Consumer;

/** The text of one message of a log: a line of JSON Lines, or an element of an array. */
public final class LogRecord {
  /** DOS tools end a text with it. */
  private static final int CONTROL_Z = 0x1A;

  private final long number;
  private final String place;
  private final byte[] bytes;
  private final State state;

  enum State {
    WHOLE,
    /** A last line without a line break. */
    OPEN,
    /** Its bytes are not kept. */
    TOO_LONG
  }

  LogRecord(long number, String place, byte[] bytes, State state) {
    this.number = number;
    this.place = place;
    this.bytes = bytes;
    this.state = state;
  }

  /** Counts the records of the log from 1. In JSON Lines it is the number of the line. */
  public long number() {
    return number;
  }

  /** Where people find it, for example "line 7". */
  public String place() {
    return place;
  }

  /** As UTF-8, without the line break; not a copy. */
  public byte[] bytes() {
    return bytes;
  }

  /** Whether it is a last line without a line break, so that more of it may yet be written. */
  public boolean isOpen() {
    return state == State.OPEN;
  }

  /** Whether it is an empty line, which is neither a message nor a mistake. */
  public boolean isBlank() {
    for (byte b : bytes) {
      if (b != ' ' && b != '\t' && b != CONTROL_Z) {
        return false;
      }
    }
    return state != State.TOO_LONG;
  }

  /** Its message. */
  public ChatMessage parse(TimeFormat times) throws MalformedLineException {
    try {
      return ChatFormat.parse(keptBytes(), times);
    } catch (MalformedLineException noMessage) {
      // A malformed note has the better reason.
      var _ = LogNote.parse(bytes);
      throw noMessage;
    }
  }

  /** This record; or if it is a note, a blank one in its place, after the note was handed over. */
  public LogRecord withoutNote(Consumer<LogNote> notes) {
    try {
      Optional<LogNote> note = LogNote.parse(bytes);
      note.ifPresent(notes);
      return note.isEmpty() ? this : new LogRecord(number, place, new byte[0], state);
    } catch (MalformedLineException toldByParse) {
      return this;
    }
  }

  /** Its text, for a reader of another format. */
  public String text() throws MalformedLineException {
    return ChatFormat.decode(keptBytes());
  }

  private byte[] keptBytes() throws MalformedLineException {
    if (state == State.TOO_LONG) {
      throw new MalformedLineException(
          "it is longer than " + RecordSplitter.RECORD_BYTES_MAX + " bytes");
    }
    return bytes;
  }
}
