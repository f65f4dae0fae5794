package io.tideline.server;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.pollinterval.IterativePollInterval;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Has Awaitility look at a condition at once, and soon again: most hold within milliseconds, and by
 * itself it looks ten times a second. Its default timeout of ten seconds would be only two election
 * timeouts. JUnit finds this class through its service file.
 */
public final class PromptAwait implements BeforeAllCallback {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration FIRST = Duration.ofMillis(2);
  private static final Duration LONGEST = Duration.ofMillis(100);

  @Override
  public void beforeAll(ExtensionContext context) {
    Awaitility.setDefaultTimeout(TIMEOUT);
    Awaitility.setDefaultPollDelay(Duration.ZERO);
    Awaitility.setDefaultPollInterval(IterativePollInterval.iterative(PromptAwait::next, FIRST));
  }

  private static Duration next(Duration last) {
    Duration longer = last.multipliedBy(2);
    return longer.compareTo(LONGEST) > 0 ? LONGEST : longer;
  }
}
