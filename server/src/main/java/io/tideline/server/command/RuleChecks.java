package io.tideline.server.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.StepOutcome;
import io.tideline.proto.internal.v1.StepOutcome.Fault;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.MessengerRules;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.delivery.Bans;
import io.tideline.server.command.delivery.MemberPeriods;
import io.tideline.server.command.delivery.MemberRules;
import io.tideline.server.command.delivery.PendingRecords;
import io.tideline.server.command.format.ByteKey;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.fields.ReactionCounts;
import io.tideline.server.identifier.IdentifierCodec;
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
 * MessengerRules}. Appends, steps and both forms of reactions ask it. It writes nothing.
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
    Fault fault = faultOf(conversation, recordOf(conversation, List.of(user)), withRules);
    return fault == Fault.NONE ? null : refusal(fault, textOf(user)).build();
  }

  /**
   * As {@link #check}, for the user whom a new message names as its sender, though no member sends
   * it. Rules hold only for those on the roster, so that notices of "system" pass.
   *
   * @param row its value; empty for no message
   */
  @Nullable StepOutcome checkSender(byte[] conversation, ByteString row, boolean withRules)
      throws IOException {
    if (row.isEmpty()
        || !context.isActive(ClusterVersion.V0_8)
        || !isNeeded(conversation, withRules)) {
      return null;
    }
    try {
      return checkNamed(conversation, senderOf(Entry.parseFrom(row).getMessage()), withRules);
    } catch (InvalidProtocolBufferException _) {
      return null; // Damage must not stop every replica. The row's readers report it.
    }
  }

  /** Why an edit must not give a message to another sender; null if it may, or does not. */
  @Nullable StepOutcome checkNewSender(byte[] conversation, Message before, Message after)
      throws IOException {
    return context.isActive(ClusterVersion.V0_8)
            && context.conversations().areDelivered()
            && !senderOf(before).equals(senderOf(after))
        ? checkNamed(conversation, senderOf(after), false)
        : null;
  }

  private @Nullable StepOutcome checkNamed(byte[] conversation, Value sender, boolean withRules)
      throws IOException {
    List<ByteString> users = Bans.usersNamed(conversation, sender);
    Optional<MemberState> member = recordOf(conversation, users);
    Fault fault = member.isEmpty() ? Fault.NONE : faultOf(conversation, member, withRules);
    if (fault == Fault.NONE) {
      return null;
    }
    StepOutcome.Builder refused = refusal(fault, textOf(users.getFirst()));
    refused.getRefusalBuilder().setFieldName(context.conversations().options().getSenderField());
    return refused.build();
  }

  private Value senderOf(Message message) {
    return message.getFieldsOrDefault(
        context.conversations().options().getSenderField(), Value.getDefaultInstance());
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
        List<ByteString> users =
            Bans.usersNamed(conversation, Value.newBuilder().setStringValue(user).build());
        Fault fault = faultOf(conversation, recordOf(conversation, users), withRules);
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

  /** Of the first of these users who has one. What is kept of an erased user stands in for it. */
  private Optional<MemberState> recordOf(byte[] conversation, List<ByteString> users)
      throws IOException {
    PendingRecords records = context.conversations().records(conversation);
    for (ByteString user : users) {
      Optional<MemberState> member = records.member(user);
      if (member.isPresent()) {
        return member;
      }
      if (records.state().getHasBans() && context.isActive(ClusterVersion.V0_8)) {
        boolean isBanned = Bans.has(records.erasedBans(), user);
        ByteString restraints = records.erasedRestraints(user);
        if (isBanned || !restraints.isEmpty()) {
          return Optional.of(
              MemberPeriods.bannedStranger(0, 0).setBanned(isBanned).setShared(restraints).build());
        }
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
