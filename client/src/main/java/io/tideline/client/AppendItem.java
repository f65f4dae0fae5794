package io.tideline.client;

import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A message to append, and how.
 *
 * <p>Immutable; the {@code with} methods return changed copies.
 */
public final class AppendItem {

  private final TimelineKey timeline;
  private final Message message;
  private final @Nullable String messageKey;
  private final @Nullable Long expectedLastSequenceId;
  private final @Nullable Instant firstAttemptTime;
  private final @Nullable Instant appendTime;

  private AppendItem(
      TimelineKey timeline,
      Message message,
      @Nullable String messageKey,
      @Nullable Long expectedLastSequenceId,
      @Nullable Instant firstAttemptTime,
      @Nullable Instant appendTime) {
    this.timeline = timeline;
    this.message = message;
    this.messageKey = messageKey;
    this.expectedLastSequenceId = expectedLastSequenceId;
    this.firstAttemptTime = firstAttemptTime;
    this.appendTime = appendTime;
  }

  /** An append without conditions; the client may give it a message key of its own. */
  public static AppendItem of(TimelineKey timeline, Message message) {
    return new AppendItem(timeline, message, null, null, null, null);
  }

  /**
   * Makes the append idempotent: within the store's dedup window the same key on the same timeline
   * returns the first result. Use what names the message in your system, for example its UUID.
   *
   * @param messageKey 1 to 128 bytes of UTF-8
   */
  public AppendItem withMessageKey(String messageKey) {
    return new AppendItem(
        timeline,
        message,
        MessageKeys.requireValid(messageKey),
        expectedLastSequenceId,
        firstAttemptTime,
        appendTime);
  }

  /** With a key that needs no check, and with this first attempt time unless it has one. */
  AppendItem withGeneratedKey(String key, Instant now) {
    Instant first = firstAttemptTime == null ? now : firstAttemptTime;
    return new AppendItem(timeline, message, key, expectedLastSequenceId, first, appendTime);
  }

  /** Append only if the timeline's last id is this one; 0: only if it never had an entry. */
  public AppendItem withExpectedLastSequenceId(long sequenceId) {
    return new AppendItem(timeline, message, messageKey, sequenceId, firstAttemptTime, appendTime);
  }

  /**
   * When this message key was first tried, if that was before now, for example by a process that
   * has crashed since. The server then refuses an append that it could no longer recognise as a
   * duplicate. By default the client notes the time of its own first attempt.
   */
  public AppendItem withFirstAttemptTime(Instant time) {
    return new AppendItem(timeline, message, messageKey, expectedLastSequenceId, time, appendTime);
  }

  /**
   * Gives the entry its own time instead of the present, for history. The store's TTL counts from
   * it. Times never fall within a timeline, so one before the last entry's is raised to that;
   * {@link AppendResult#appendTime} is the time that was used.
   *
   * <p>Errors, of the whole batch: PERMISSION_DENIED without the right to manage the store,
   * OUT_OF_RANGE for a time that is more than a minute ahead of the cluster's. Of the item:
   * NOT_RETAINED for a time that an earlier, shorter TTL has expired.
   *
   * @param time cut to milliseconds
   * @throws IllegalArgumentException unless it is after the start of 1970
   */
  public AppendItem withAppendTime(Instant time) {
    return new AppendItem(
        timeline,
        message,
        messageKey,
        expectedLastSequenceId,
        firstAttemptTime,
        AppendTimes.requireValid(time));
  }

  public TimelineKey timeline() {
    return timeline;
  }

  public Message message() {
    return message;
  }

  public Optional<String> messageKey() {
    return Optional.ofNullable(messageKey);
  }

  public OptionalLong expectedLastSequenceId() {
    return expectedLastSequenceId == null
        ? OptionalLong.empty()
        : OptionalLong.of(expectedLastSequenceId);
  }

  public Optional<Instant> firstAttemptTime() {
    return Optional.ofNullable(firstAttemptTime);
  }

  /** Empty if the entry is to bear the present time. */
  public Optional<Instant> appendTime() {
    return Optional.ofNullable(appendTime);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof AppendItem that
        && timeline.equals(that.timeline)
        && message.equals(that.message)
        && messageKey().equals(that.messageKey())
        && expectedLastSequenceId().equals(that.expectedLastSequenceId())
        && firstAttemptTime().equals(that.firstAttemptTime())
        && appendTime().equals(that.appendTime());
  }

  @Override
  public int hashCode() {
    return timeline.hashCode() * 31 + message.hashCode();
  }

  @Override
  public String toString() {
    return "AppendItem["
        + timeline
        + (messageKey == null ? "" : ", key=" + messageKey)
        + (expectedLastSequenceId == null ? "" : ", expectedLast=" + expectedLastSequenceId)
        + (appendTime == null ? "" : ", time=" + appendTime)
        + ", "
        + message
        + "]";
  }
}
