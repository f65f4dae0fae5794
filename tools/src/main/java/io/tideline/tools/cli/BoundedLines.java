package io.tideline.tools.cli;

import io.tideline.server.text.TextInput;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The lines of a stream, in bounded memory. They end with LF, CRLF or CR. They are bytes, so that a
 * line that {@link TextInput#decode} refuses does not spoil the others.
 *
 * <p>Not thread-safe.
 */
public final class BoundedLines {
  private final InputStream in;
  private final int bytesMax;
  private final byte[] buffer = new byte[1 << 16];
  private int position;
  private int limit;
  private long number;
  private boolean afterCarriageReturn;
  private boolean isCut;
  private boolean hasLineBreak;

  /** The caller closes {@code in}. */
  public BoundedLines(InputStream in, int bytesMax) {
    this.in = in;
    this.bytesMax = bytesMax;
  }

  /** The next line, null at the end. Of one that is too long, only the beginning is read. */
  public byte @Nullable [] next() throws IOException {
    while (isCut && hasByte()) {
      position = lineEnd(position);
      isCut = !takeLineBreak();
    }
    if (afterCarriageReturn && hasByte() && buffer[position] == '\n') {
      position++;
    }
    afterCarriageReturn = false;
    hasLineBreak = false;
    List<byte[]> parts = new ArrayList<>();
    int size = 0;
    while (!isCut && hasByte()) {
      int end = lineEnd(position);
      int kept = Math.min(end - position, bytesMax - size);
      parts.add(Arrays.copyOfRange(buffer, position, position + kept));
      size += kept;
      position += kept;
      isCut = position < end;
      if (!isCut && takeLineBreak()) {
        break;
      }
    }
    if (parts.isEmpty()) {
      return null;
    }
    number++;
    return join(parts);
  }

  /**
   * As {@link #next}.
   *
   * @throws ToolException if the line is too long
   */
  public byte @Nullable [] nextWhole(String nextStep) throws IOException {
    byte[] line = next();
    if (isCut) {
      throw new ToolException(
          ExitCode.DATA, "line " + number + ": it is longer than " + bytesMax + " bytes", nextStep);
    }
    return line;
  }

  /** Whether the last line was too long. */
  public boolean isCut() {
    return isCut;
  }

  /** Whether the last line ended with a line break. */
  public boolean hasLineBreak() {
    return hasLineBreak;
  }

  /** Whether a further line that is not blank can be read without a wait. */
  public boolean hasBuffered() {
    int index = position;
    while (index < limit && Character.isWhitespace(buffer[index])) {
      index++;
    }
    return lineEnd(index) < limit;
  }

  /** Of the last line, from 1. */
  public long number() {
    return number;
  }

  /**
   * Collecting parts takes a line's size in memory, and an array that grows up to three times that.
   */
  public static byte[] join(List<byte[]> parts) {
    if (parts.size() == 1) {
      return parts.getFirst();
    }
    byte[] whole = new byte[parts.stream().mapToInt(part -> part.length).sum()];
    int size = 0;
    for (byte[] part : parts) {
      System.arraycopy(part, 0, whole, size, part.length);
      size += part.length;
    }
    return whole;
  }

  private int lineEnd(int from) {
    int end = from;
    while (end < limit && buffer[end] != '\n' && buffer[end] != '\r') {
      end++;
    }
    return end;
  }

  private boolean takeLineBreak() {
    if (position == limit) {
      return false;
    }
    afterCarriageReturn = buffer[position++] == '\r';
    hasLineBreak = true;
    return true;
  }

  private boolean hasByte() throws IOException {
    while (position == limit) {
      position = 0;
      limit = in.read(buffer);
    }
    return position < limit;
  }
}
