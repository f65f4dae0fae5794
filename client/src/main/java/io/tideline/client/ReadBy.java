package io.tideline.client;

/** How many of a message's recipients have read it. Immutable. */
public final class ReadBy {
  private final long read;
  private final long recipients;

  ReadBy(long read, long recipients) {
    this.read = read;
    this.recipients = recipients;
  }

  /** The recipients who have {@linkplain Messenger#markRead read} through it. */
  public long read() {
    return read;
  }

  /** The members when it was sent, without its sender. */
  public long recipients() {
    return recipients;
  }

  @Override
  public String toString() {
    return "read by " + read + " of " + recipients;
  }
}
