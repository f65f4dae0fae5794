package io.tideline.tools.access;

import io.tideline.client.access.Policy;
import io.tideline.client.access.PolicyRule;
import io.tideline.tools.im.Im;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** An issuer's name, and a policy after it. */
final class PolicyOptions {

  /** Policies that have a name. */
  enum Preset {
    IM
  }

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
          "im: also the rules for the stores of 'tideline im', except those that a RULE names.")
  private @Nullable Preset preset;

  String issuer() {
    return issuer;
  }

  List<PolicyRule> rules() {
    List<PolicyRule> rules = new ArrayList<>(preset == Preset.IM ? Im.POLICY : List.of());
    List<PolicyRule> own = written.stream().map(RuleText::read).toList();
    rules.removeIf(rule -> own.stream().map(PolicyRule::store).anyMatch(rule.store()::equals));
    rules.addAll(own);

    Policy policy = Policy.of(rules);
    for (String text : written) {
      if (RuleText.hasReceipts(text)) {
        policy = policy.withReceipts(RuleText.read(text).store());
      }
    }
    return policy;
  }
}
