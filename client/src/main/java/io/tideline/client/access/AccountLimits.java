package io.tideline.client.access;

/**
 * What an account may take of each node; 0 stands for no limit. Beyond one, calls are refused as
 * RATE_LIMITED and tried again within their deadline.
 *
 * @param callsPerSecond as many may also come at once
 * @param bytesPerSecond of requests and replies
 * @param tails open at the same time
 */
public record AccountLimits(long callsPerSecond, long bytesPerSecond, int tails) {
  /** No limits. */
  public static final AccountLimits NONE = new AccountLimits(0, 0, 0);
}
