package io.tideline.server.command;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.StepOutcome;
import io.tideline.proto.internal.v1.StepOutcome.Fault;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.MessengerRules;
import io.tideline.server.command.delivery.MemberRules;
import io.tideline.server.command.format.ByteKey;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.fields.ReactionCounts;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.identifier.IdentifierTooLargeException;
import io.tideline.server.messenger.UserNames;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a user may write to a conversation, by its bans and by the store's {@link
 * MessengerRules}. Sends, steps and both forms of reactions ask it. It writes nothing.
 *
 * <p>Threading: confined to the apply thread. Lifetime: one entry of the log.
 */
final class RuleChecks {
  /** Whether one version of a conversation's meta matches a filter. */
  private record Verdict(Filter filter, long metaVersion, boolean matches) {}

  private final ApplyContext context;

  /** A log entry may have a thousand sends to one conversation. */
  private final Map<ByteKey, Verdict> verdicts = new HashMap<>();

  RuleChecks(ApplyContext context) {
    this.context = context;
  }

  /**
   * Why an encoded user must not write; null if they may.
   *
   * @param withRules false to check only for a ban
   */
  @Nullable StepOutcome check(byte[] conversation, ByteString user, boolean withRules)
      throws IOException {
    if (!isNeeded(conversation, withRules)) {
      return null;
    }
    Optional<MemberState> member = context.conversations().records(conversation).member(user);
    Fault fault = faultOf(conversation, member, withRules);
    return fault == Fault.NONE ? null : refusal(fault, textOf(user)).build();
  }

  /** As {@link #check}, for each user whom operations add to a set of reactions. */
  @Nullable StepOutcome checkSets(
      byte[] conversation, Map<String, FieldOperation> operations, boolean withRules)
      throws IOException {
    if (operations.keySet().stream().noneMatch(name -> name.startsWith(ReactionCounts.SET_PREFIX))
        || !isNeeded(conversation, withRules)) {
      return null;
    }
    for (var operation : new TreeMap<>(operations).entrySet()) {
      if (!operation.getKey().startsWith(ReactionCounts.SET_PREFIX)) {
        continue;
      }
      for (String user : operation.getValue().getAddToSet().getValuesList()) {
        Fault fault = faultOf(conversation, memberNamed(conversation, user), withRules);
        if (fault != Fault.NONE) {
          StepOutcome.Builder refused = refusal(fault, user);
          refused.getRefusalBuilder().setFieldName(operation.getKey());
          return refused.build();
        }
      }
    }
    return null;
  }

  /** A fault that names a user. Its limit is the fault's name, for the answer to an update. */
  static StepOutcome.Builder refusal(Fault fault, String user) {
    StepOutcome.Builder refused = StepOutcome.newBuilder().setFault(fault);
    refused
        .getRefusalBuilder()
        .setReason(ErrorReason.ERROR_REASON_CONDITION_FAILED)
        .setValue(user)
        .setLimit(fault.name());
    return refused;
  }

  /** An encoded user, for a message. */
  static String textOf(ByteString user) {
    return UserNames.textOf(StepEdit.nameOf(user))
        .orElseGet(() -> IdentifierCodec.describe(user.toByteArray()));
  }

  private boolean isNeeded(byte[] conversation, boolean withRules) throws IOException {
    return (withRules && context.state().options().store().hasRules())
        || context.conversations().records(conversation).state().getHasBans();
  }

  private Optional<MemberState> memberNamed(byte[] conversation, String text) throws IOException {
    for (IdentifierValue name : UserNames.withText(text)) {
      byte[] user;
      try {
        user = IdentifierCodec.encode(List.of(name));
      } catch (IdentifierTooLargeException namesNoUser) {
        continue;
      }
      Optional<MemberState> member =
          conversation.length + user.length > IdentifierCodec.USUAL_BYTES_MAX
              ? Optional.empty()
              : context.conversations().records(conversation).member(ByteString.copyFrom(user));
      if (member.isPresent()) {
        return member;
      }
    }
    return Optional.empty();
  }

  private Fault faultOf(byte[] conversation, Optional<MemberState> member, boolean withRules)
      throws IOException {
    return MemberRules.faultOf(
        member,
        withRules
            ? context.state().options().store().getRules()
            : MessengerRules.getDefaultInstance(),
        filter -> metaMatches(conversation, filter));
  }

  private boolean metaMatches(byte[] conversation, Filter filter) throws IOException {
    MetaRecord meta = context.meta(conversation);
    if (meta == null) {
      return MemberRules.matches(filter, null);
    }
    Verdict known = verdicts.get(new ByteKey(conversation));
    if (known == null || known.metaVersion() != meta.version() || !known.filter().equals(filter)) {
      known = new Verdict(filter, meta.version(), MemberRules.matches(filter, meta));
      verdicts.put(new ByteKey(conversation), known);
    }
    return known.matches();
  }
}
