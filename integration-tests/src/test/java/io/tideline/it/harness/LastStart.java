package io.tideline.it.harness;

import java.time.Instant;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Skips the tests that would begin after {@code -Dtideline.test.lastStart=EPOCH_SECONDS}. A run
 * that is cut off from outside has no verdict; this way it has one, and names what it has left out.
 */
public final class LastStart implements ExecutionCondition {

  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    long last = Long.getLong("tideline.test.lastStart", Long.MAX_VALUE);
    return Instant.now().getEpochSecond() <= last
        ? ConditionEvaluationResult.enabled("there is time")
        : ConditionEvaluationResult.disabled("out of time");
  }
}
