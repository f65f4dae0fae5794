package io.tideline.tools.access;

import io.tideline.client.access.Policy;
import io.tideline.client.access.PolicyRule;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.util.ArrayList;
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
      members see the cursors of all readers. Nothing else is allowed.
      """
          + ActionText.HELP;

  private static final String CURSORS = "cursors";
  private static final String RECEIPTS = "receipts";

  private static final Pattern RULE = Pattern.compile("([^:,=]+):(?:own|member=([^:,=]+))(,.+)?");

  private RuleText() {}

  /** The store of a rule. */
  static String storeOf(String text) {
    return parts(text).group(1);
  }

  static Policy read(List<String> texts) {
    List<PolicyRule> rules = new ArrayList<>();
    for (String text : texts) {
      Matcher parts = parts(text);
      rules.add(
          new PolicyRule(
              parts.group(1), Optional.ofNullable(parts.group(2)), words(text).contains(CURSORS)));
    }
    Policy policy = Policy.of(rules);
    for (String text : texts) {
      List<String> words = new ArrayList<>(words(text));
      if (words.contains(RECEIPTS)) {
        policy = policy.withReceipts(storeOf(text));
      }
      words.removeAll(List.of(CURSORS, RECEIPTS));
      policy = policy.withActions(storeOf(text), ActionText.read(words));
    }
    return policy;
  }

  private static Matcher parts(String text) {
    Matcher parts = RULE.matcher(text);
    if (!parts.matches()) {
      throw new ToolException(
          ExitCode.USAGE,
          "'" + text + "' is no rule",
          "Write STORE:own or STORE:member=OTHER, with or without ,cursors and ,receipts after it.");
    }
    return parts;
  }

  private static List<String> words(String text) {
    String words = parts(text).group(3);
    return words == null ? List.of() : List.of(words.substring(1).split(",", -1));
  }

  /** As they are read, with blanks between them. */
  static String write(List<PolicyRule> rules) {
    Policy policy = Policy.of(rules);
    return policy.stream().map(rule -> write(rule, policy)).collect(Collectors.joining(" "));
  }

  private static String write(PolicyRule rule, Policy policy) {
    List<String> words = new ArrayList<>();
    words.add(
        rule.store() + rule.membershipStore().map(other -> ":member=" + other).orElse(":own"));
    if (rule.commitsCursors()) {
      words.add(CURSORS);
    }
    if (policy.hasReceipts(rule.store())) {
      words.add(RECEIPTS);
    }
    words.addAll(ActionText.write(policy.actions(rule.store())));
    return String.join(",", words);
  }
}
