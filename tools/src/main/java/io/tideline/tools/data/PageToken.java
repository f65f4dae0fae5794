package io.tideline.tools.data;

import java.time.Instant;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What {@code --page-token} takes. A node's token is good only for the same query, so every page
 * must mean by "now" what the first one did.
 *
 * @param ofNode in Base64, which has no dot; empty for the first page
 * @param now when the first page was asked for
 */
record PageToken(String ofNode, Instant now) {
  private static final Pattern TEXT = Pattern.compile("(.+)\\.(\\d{1,15})");

  /** Text without a time is taken for a node's token, and has this {@code now}. */
  static PageToken parse(String text, Instant now) {
    Matcher parts = TEXT.matcher(text);
    return parts.matches()
        ? new PageToken(parts.group(1), Instant.ofEpochMilli(Long.parseLong(parts.group(2))))
        : new PageToken(text, now);
  }

  String write() {
    return ofNode + "." + now.toEpochMilli();
  }
}
