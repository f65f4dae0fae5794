package io.tideline.tools.access;

import io.tideline.client.TidelineClient;
import io.tideline.client.access.PolicyRule;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** An issuer's name, and a policy after it. */
final class PolicyOptions {

  @Parameters(index = "0", paramLabel = "ISSUER", description = "The issuer's name.")
  private String issuer;

  /** As text: of a word that it cannot convert here, picocli only says that it is unmatched. */
  @Parameters(
      index = "1..*",
      arity = "0..*",
      paramLabel = "RULE",
      description = "What users may read, like inbox:own,cursors.")
  private List<String> written = new ArrayList<>();

  @Option(
      names = "--preset",
      paramLabel = "NAME",
      description =
          "Also the rules for the stores of the messenger NAME, except those that a RULE names: users"
              + " read their inbox, memberships and conversations. 'tideline im' uses im.")
  private @Nullable String preset;

  @Option(
      names = "--allow",
      paramLabel = "WORDS",
      description = "Further words for the preset's conversations, like receipts,signal,react.")
  private List<String> allowed = new ArrayList<>();

  String issuer() {
    return issuer;
  }

  List<PolicyRule> rules() {
    List<String> named = written.stream().map(RuleText::storeOf).toList();
    if (!allowed.isEmpty() && (preset == null || named.contains(prefix() + "_conversations"))) {
      throw new ToolException(
          ExitCode.USAGE,
          "--allow adds to the rule that --preset gives the conversations, and there is none",
          "Give --preset, or write the words after that store's RULE.");
    }
    List<String> rules = new ArrayList<>(preset == null ? List.of() : presetRules());
    rules.removeIf(rule -> named.contains(RuleText.storeOf(rule)));
    rules.addAll(written);
    return RuleText.read(rules);
  }

  /** Refuses a mistyped preset. The stores of 'tideline im' may come later, at its first start. */
  void requireMessenger(TidelineClient client) {
    if (preset == null || prefix().equals("im")) {
      return;
    }
    String store = prefix() + "_conversations";
    if (client.stores().list().stream().noneMatch(one -> one.name().equals(store))) {
      throw new ToolException(
          ExitCode.USAGE,
          "--preset " + preset + " names no messenger: there is no store " + store,
          "Check the name, or run 'tideline messenger create " + prefix() + "' first.");
    }
  }

  /** No store has capitals in its name. */
  private String prefix() {
    return Objects.requireNonNull(preset).toLowerCase(Locale.ROOT);
  }

  private List<String> presetRules() {
    String words = allowed.stream().map(word -> "," + word).collect(Collectors.joining());
    return Stream.of(
            "$_inboxes:own", "$_memberships:own", "$_conversations:member=$_memberships,cursors")
        .map(rule -> rule.replace("$", prefix()) + (rule.endsWith("cursors") ? words : ""))
        .toList();
  }
}
