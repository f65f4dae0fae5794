package io.tideline.server.service.write;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;

import io.tideline.proto.internal.v1.StepOutcome.Fault;
import io.tideline.server.service.error.Failure;

/** Words for a write that a ban or the store's rules refuse. Each kind of write gets the same. */
public final class RuleRefusals {
  private RuleRefusals() {}

  /**
   * @param user empty if the request names only one
   */
  public static Failure of(Fault fault, String user) {
    return switch (fault) {
      case BANNED -> failure("ban", "the user is banned from the conversation", user);
      case MEMBER_RULE ->
          failure("rules.member_filter", "the store's rules refuse the user's shared fields", user);
      case META_RULE ->
          failure("rules.meta_filter", "the store's rules refuse the conversation's meta", user);
      default -> throw new IllegalArgumentException(fault + " is no ban and no rule");
    };
  }

  private static Failure failure(String field, String problem, String user) {

    return Failure.of(ERROR_REASON_CONDITION_FAILED, problem + "; nothing was changed")
        .withField(field)
        .withValue(user);
  }
}
