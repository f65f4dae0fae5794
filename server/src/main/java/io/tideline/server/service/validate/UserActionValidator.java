package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;

import io.tideline.proto.v1.PolicyRule;
import io.tideline.proto.v1.UserAction;
import io.tideline.proto.v1.UserTimelines;
import io.tideline.server.fields.EarlierVersions;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import java.util.List;
import java.util.function.BiConsumer;

/** The rules for what a policy lets end users do in a messenger. */
final class UserActionValidator {
  /** Each write of a user looks through them. */
  private static final int NAMES_MAX = 64;

  /** As good as no limit. */
  private static final int WRITES_MAX = 1_000_000;

  private UserActionValidator() {}

  static void validate(FieldPath path, PolicyRule rule) {
    FieldPath actions = path.field("actions");
    Check.countAtMost(actions, rule.getActionsCount(), NAMES_MAX, "name each once");
    for (int i = 0; i < rule.getActionsCount(); i++) {
      Check.knownAndSet(
          actions.index(i),
          rule.getActions(i),
          rule.getActionsValue(i),
          UserAction.USER_ACTION_MEMBERS_VALUE);
    }
    if (rule.getActionsCount() > 0 && rule.getTimelines() != UserTimelines.USER_TIMELINES_MEMBER) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          actions,
          rule.getActionsCount(),
          "none without MEMBER",
          "are set in a rule for the user's OWN timelines; give them to the rule of a messenger's conversations");
    }
    validateNames(path.field("message_fields"), rule.getMessageFieldsList(), Check::fieldName);
    validateNames(path.field("member_fields"), rule.getMemberFieldsList(), Check::fieldName);
    validateNames(
        path.field("reaction_kinds"), rule.getReactionKindsList(), StepValidator::validateKind);
    Check.range(
        path.field("keep_earlier"),
        rule.getKeepEarlier(),
        0,
        EarlierVersions.COUNT_MAX,
        "keep fewer versions");
    Check.range(
        path.field("writes_per_minute"),
        rule.getWritesPerMinute(),
        0,
        WRITES_MAX,
        "users always have a limit");
    Check.required(
        rule.getActionsCount() > 0
            || rule.getMessageFieldsCount()
                    + rule.getMemberFieldsCount()
                    + rule.getReactionKindsCount()
                    + rule.getKeepEarlier()
                    + rule.getWritesPerMinute()
                == 0,
        actions,
        "fields, kinds, keep_earlier and writes_per_minute only limit actions");
  }

  private static void validateNames(
      FieldPath path, List<String> names, BiConsumer<FieldPath, String> check) {
    Check.countAtMost(path, names.size(), NAMES_MAX, "allow fewer");
    for (int i = 0; i < names.size(); i++) {
      check.accept(path.index(i), names.get(i));
    }
  }
}
