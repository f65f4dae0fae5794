package io.tideline.tools.access;

import io.tideline.client.access.Policy;
import io.tideline.client.access.PolicyRule;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Rules of a policy as people write them: {@code rooms:member=memberships,cursors}. */
final class RuleText {

  /** For the help of commands that take rules. */
  static final String HELP =
      """
      A RULE names a store, and which of its timelines a user may read:
        STORE:own             those whose first identifier field is the user
        STORE:member=OTHER    each (x) for which the timeline (user, x) of the store OTHER has meta
      With ,cursors after it they may also move their cursors there. With ,receipts after that,
      members see the cursors of all readers. Nothing else is allowed.""";

  private static final String RECEIPTS = ",receipts";

  private static final Pattern RULE =
      Pattern.compile("([^:,=]+):(?:own|member=([^:,=]+))(,cursors)?(,receipts)?");

  private RuleText() {}

  static PolicyRule read(String text) {
    Matcher parts = RULE.matcher(text);
    if (!parts.matches()) {
      throw new ToolException(
          ExitCode.USAGE,
          "'" + text + "' is no rule",
          "Write STORE:own or STORE:member=OTHER, with or without ,cursors and ,receipts after it.");
    }
    return new PolicyRule(
        parts.group(1), Optional.ofNullable(parts.group(2)), parts.group(3) != null);
  }

  /** Whether a rule that {@link #read} takes allows receipts. */
  static boolean hasReceipts(String text) {
    return text.endsWith(RECEIPTS);
  }

  /** As they are read, with blanks between them. */
  static String write(List<PolicyRule> rules) {
    Policy policy = Policy.of(rules);
    return policy.stream()
        .map(rule -> write(rule) + (policy.hasReceipts(rule.store()) ? RECEIPTS : ""))
        .collect(Collectors.joining(" "));
  }

  private static String write(PolicyRule rule) {
    return rule.store()
        + rule.membershipStore().map(other -> ":member=" + other).orElse(":own")
        + (rule.commitsCursors() ? ",cursors" : "");
  }
}
