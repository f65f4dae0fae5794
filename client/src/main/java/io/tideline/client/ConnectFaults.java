package io.tideline.client;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds why the last attempt to connect has failed in what gRPC tells of a call that got no
 * connection. The rest of that text is about timers and streams. For TLS see {@link TlsFaults}.
 */
final class ConnectFaults {

  private static final Pattern LAST_FAILURE =
      Pattern.compile(
          "Last Pick Failure=Status\\{code=\\w+, description=(.*?)(?: Channel Pipeline:.*?)?,"
              + " cause=(?:[\\w.$]+: )?(.*?)(?: Caused by:| ?}|$)");

  private ConnectFaults() {}

  /** For people; empty if no attempt has failed, as when nothing answers at all. */
  static Optional<String> in(String description) {
    Matcher failure = LAST_FAILURE.matcher(description);
    if (!failure.find()) {
      return Optional.empty();
    }
    String cause = failure.group(2);
    return Optional.of(cause.equals("null") ? failure.group(1) : cause);
  }
}
