package io.tideline.server.command;

import com.google.protobuf.ByteString;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ConversationStep;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.StepOutcome;
import io.tideline.proto.internal.v1.StepOutcome.Fault;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.MessageChange;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.command.delivery.SharedFields;
import io.tideline.server.command.delivery.StepChecks;
import io.tideline.server.command.delivery.StepChecks.Refused;
import io.tideline.server.fields.ReactionCounts;
import io.tideline.server.messenger.Sight;
import io.tideline.server.messenger.UserNames;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the acting user of a {@link ConversationStep} may change its earlier message. A
 * step without one is the application's, and may change any. It writes nothing.
 *
 * <p>A message is its sender's. Others who were given it may only <em>take part</em>: count by one,
 * put their own name into a set or take it out, and react in their own name. A moderator, who
 * matches {@code or_member}, may do all but act in another's name. Before cluster version 0.8, only
 * a step with {@code only_own} is limited so.
 */
record EditRights(
    ApplyContext context, byte[] conversation, ConversationStep step, StepChecks checks) {

  /** Comes before the message is parsed. */
  void requireSightOfReaction() throws IOException, Refused {
    if (limitsUserFrom(ClusterVersion.V0_7) && addsReaction() && !wasGiven()) {
      throw new Refused(Fault.MESSAGE_UNSEEN);
    }
  }

  void require(Entry message) throws IOException, Refused {
    boolean isLimited = limitsUserFrom(ClusterVersion.V0_8);
    if (isLimited && isReactionOfAnother()) {
      if (!change().getReaction().getRemove() || !isModerator()) {
        throw new Refused(Fault.MESSAGE_NOT_OWN);
      }
    } else if (change().getOnlyOwn() || (isLimited && !onlyTakesPart())) {
      if (!isSentByUser(message) && !isModerator()) {
        throw new Refused(message.getRecalled() ? Fault.MESSAGE_RECALLED : Fault.MESSAGE_NOT_OWN);
      }
    } else if (isLimited && addsAnything() && !isSentByUser(message) && !wasGiven()) {
      throw new Refused(Fault.MESSAGE_UNSEEN);
    }
  }

  /** Only the application may name another sender, and none who is banned. */
  void requireSender(Entry before, Entry after) throws IOException, Refused {
    if (limitsUserFrom(ClusterVersion.V0_7) && !Objects.equals(senderOf(before), senderOf(after))) {
      throw new Refused(Fault.SENDER_CHANGED);
    }
    RuleChecks rules = context.conversations().rules();
    StepOutcome banned =
        rules.checkNewSender(conversation, before.getMessage(), after.getMessage());
    if (banned != null) {
      throw new Refused(banned.toBuilder());
    }
  }

  /** Whether an edit, a recall or a deletion can reach nothing but what is the acting user's. */
  boolean reachesOnlyOwn() throws IOException, Refused {
    if (!change().hasOrMember()) {
      return change().getOnlyOwn() || limitsUserFrom(ClusterVersion.V0_8);
    }
    ApplyContext.Row row = context.row(conversation, change().getSequenceId());
    return row != null && isSentByUser(checks.parse(Entry.parser(), row.value()));
  }

  private boolean onlyTakesPart() {
    MessageChange change = change();
    if (change.hasReaction()) {
      return true;
    }
    List<String> name = UserNames.textOf(StepEdit.nameOf(user())).stream().toList();
    return change.getOperationsCount() > 0
        && !change.getPurgeEarlier()
        && change.getOperationsMap().values().stream().allMatch(one -> takesPart(one, name));
  }

  private static boolean takesPart(FieldOperation operation, List<String> name) {
    return switch (operation.getOperationCase()) {
      case INCREMENT -> isByOne(operation.getIncrement());
      case ADD_TO_SET -> operation.getAddToSet().getValuesList().equals(name);
      case REMOVE_FROM_SET -> operation.getRemoveFromSet().getValuesList().equals(name);
      case SET, REMOVE, SET_IF_ABSENT, OPERATION_NOT_SET -> false;
    };
  }

  /** Any other amount could give a number in the message whatever value the user likes. */
  private static boolean isByOne(Value amount) {
    return Math.abs(amount.getInt64Value()) == 1 || Math.abs(amount.getDoubleValue()) == 1;
  }

  /** A user may take their name back from a message that they no longer see. */
  private boolean addsAnything() {
    return change().getOperationsMap().values().stream().anyMatch(one -> !one.hasRemoveFromSet());
  }

  /** As a record, or to a set. */
  private boolean addsReaction() {
    return (change().hasReaction() && !change().getReaction().getRemove())
        || change().getOperationsMap().entrySet().stream()
            .anyMatch(
                one ->
                    one.getKey().startsWith(ReactionCounts.SET_PREFIX)
                        && one.getValue().hasAddToSet());
  }

  private boolean isReactionOfAnother() {
    return change().hasReaction()
        && !change().getReaction().getUser().equals(StepEdit.nameOf(user()));
  }

  /** A message that the user has hidden counts too. */
  private boolean wasGiven() throws IOException {
    return member().filter(one -> Sight.granted(one).has(change().getSequenceId())).isPresent();
  }

  private boolean isModerator() throws IOException, Refused {
    if (!change().hasOrMember()) {
      return false;
    }
    Optional<MemberState> member = member();
    return member.isPresent()
        && checks.matches(change().getOrMember(), SharedFields.of(member.get()));
  }

  private boolean isSentByUser(Entry message) {
    return InboxRows.valueOf(StepEdit.nameOf(user())).equals(senderOf(message));
  }

  private @Nullable Value senderOf(Entry message) {
    return message
        .getMessage()
        .getFieldsMap()
        .get(context.conversations().options().getSenderField());
  }

  private boolean limitsUserFrom(ClusterVersion version) {
    return !user().isEmpty() && context.isActive(version);
  }

  private Optional<MemberState> member() throws IOException {
    return context.conversations().records(conversation).member(user());
  }

  private ByteString user() {
    return step.getGuard().getUser();
  }

  private MessageChange change() {
    return step.getUpdate();
  }
}
