package io.tideline.server.command;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ConversationStep;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.SharedStep;
import io.tideline.proto.internal.v1.StepGuard;
import io.tideline.proto.internal.v1.StepOutcome;
import io.tideline.proto.internal.v1.StepOutcome.Fault;
import io.tideline.proto.v1.Ending;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.MessageChange;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.MemberPeriods;
import io.tideline.server.command.delivery.PendingRecords;
import io.tideline.server.command.delivery.SharedFields;
import io.tideline.server.command.delivery.StepChecks;
import io.tideline.server.command.delivery.StepChecks.Refused;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.failpoint.SeededBug;
import io.tideline.server.fields.ReactionCounts;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.Sight;
import io.tideline.server.messenger.UserNames;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a {@link ConversationStep} may be taken: by the end of its conversation, by its
 * own guard, and then by bans and rules. It writes nothing.
 */
record StepGuards(
    ApplyContext context,
    byte[] conversation,
    PendingRecords records,
    ConversationStep step,
    StepChecks checks) {

  /** Whether a conversation that has ended takes the step. */
  boolean mayFollowTheEnd() throws IOException, Refused {
    ByteString user = step.getGuard().getUser();
    boolean dissolves = step.getEnding() == Ending.ENDING_DISSOLVE;
    boolean onlyUpdates = step.hasUpdate() && addsNothingElse() && step.getEntry().isEmpty();
    if (!context.isActive(ClusterVersion.V0_7)) {
      return user.isEmpty()
          && (dissolves
              || step.hasErasing()
              || (onlyUpdates && step.getUpdate().getReaction().getRemove()));
    }
    if (user.isEmpty() || records.member(user).filter(MemberPeriods::stayedToTheEnd).isPresent()) {
      return dissolves || (onlyUpdates && (step.hasErasing() || takesAway(step.getUpdate())));
    }
    return onlyUpdates && takesOwnAway();
  }

  private boolean addsNothingElse() {
    return step.getJoinCount() + step.getMembersCount() + step.getMetaCount() == 0
        && step.getBanCount() + step.getUnbanCount() == 0;
  }

  private static boolean takesAway(MessageChange update) {
    return update.hasReaction()
        ? update.getReaction().getRemove()
        : update.getKeepEarlier() == 0
            && update.getOperationsMap().values().stream()
                .allMatch(one -> one.hasRemove() || one.hasRemoveFromSet());
  }

  /** Whether the update only takes away what is the acting user's. */
  private boolean takesOwnAway() throws IOException, Refused {
    MessageChange update = step.getUpdate();
    IdentifierValue user = StepEdit.nameOf(step.getGuard().getUser());
    if (!takesAway(update)) {
      return false;
    }
    if (update.hasReaction()) {
      return update.getReaction().getUser().equals(user);
    }
    return leavesOnlySets(update, user)
        || new EditRights(context, conversation, step, checks).reachesOnlyOwn();
  }

  /** Whether it only takes this user out of sets of reactions. */
  private static boolean leavesOnlySets(MessageChange update, IdentifierValue user) {
    List<String> name = UserNames.textOf(user).stream().toList();
    return update.getOperationsCount() > 0
        && !update.getPurgeEarlier()
        && update.getOperationsMap().entrySet().stream()
            .allMatch(
                one ->
                    one.getKey().startsWith(ReactionCounts.SET_PREFIX)
                        && one.getValue().hasRemoveFromSet()
                        && one.getValue().getRemoveFromSet().getValuesList().equals(name));
  }

  void check() throws IOException, Refused {
    StepGuard guard = step.getGuard();
    if (guard.getIsNew()) {
      if ((records.state().getMembersVersion() != 0 && !records.state().getHasOnlyBans())
          || context.head(conversation).exists()
          || context.meta(conversation) != null) {
        throw new Refused(Fault.NOT_NEW);
      }
    } else if (!guard.getUser().isEmpty()) {
      MemberState member =
          records
              .member(guard.getUser())
              .filter(this::mayAct)
              .orElseThrow(() -> new Refused(Fault.USER_IS_NO_MEMBER));
      if (guard.hasMemberFilter() && !SeededBug.GUARD_SKIPPED.isPlanted()) {
        checks.require(guard.getMemberFilter(), SharedFields.of(member), Fault.MEMBER_FILTER);
      }
    }
    if (guard.hasMetaFilter()) {
      checks.require(guard.getMetaFilter(), meta(), Fault.META_FILTER);
    }
    if (guard.hasTargetFilter()) {
      checkTargets();
    }
    checkRules(!guard.getIsNew() && !guard.getIgnoreRules());
  }

  /** Once the conversation has ended, all its members are former ones. */
  private boolean mayAct(MemberState member) {
    return records.state().hasEnded() ? !Sight.isForgotten(member) : MemberIds.isPresent(member);
  }

  /** Absent meta has no fields. */
  Message meta() throws IOException, Refused {
    MetaRecord meta = context.meta(conversation);
    return meta == null
        ? Message.getDefaultInstance()
        : checks.parse(Message.parser(), meta.value());
  }

  private void checkTargets() throws IOException, Refused {
    for (ByteString user :
        Iterables.concat(
            step.getRemoveList(),
            step.getBanList(),
            Lists.transform(step.getMembersList(), SharedStep::getUser))) {
      Message shared =
          records.member(user).map(SharedFields::of).orElse(Message.getDefaultInstance());
      if (!checks.matches(step.getGuard().getTargetFilter(), shared)) {
        throw new Refused(RuleChecks.refusal(Fault.TARGET_FILTER, RuleChecks.textOf(user)));
      }
    }
  }

  /** For the acting user, and for those in whose name it writes or reacts. */
  private void checkRules(boolean withRules) throws IOException, Refused {
    RuleChecks rules = context.conversations().rules();
    ByteString user = step.getGuard().getUser();
    StepOutcome broken = user.isEmpty() ? null : rules.check(conversation, user, withRules);
    if (broken != null && !onlyWithdraws(user)) {
      throw new Refused(broken.toBuilder());
    }
    if (user.isEmpty()) {
      // As with a plain join, a notice of who comes or goes is the application's.
      StepOutcome named =
          rules.checkSender(conversation, step.getEntry(), withRules && !namesUsers());
      if (named != null && !unbans(named.getRefusal().getValue())) {
        throw new Refused(named.toBuilder());
      }
    }
    MessageChange update = step.getUpdate();
    if (update.hasReaction() && !update.getReaction().getRemove()) {
      byte[] reactor = IdentifierCodec.encode(List.of(update.getReaction().getUser()));
      require(rules.check(conversation, ByteString.copyFrom(reactor), withRules));
    }
    require(rules.checkSets(conversation, update.getOperationsMap(), withRules));
  }

  private boolean unbans(String user) {
    return step.getUnbanList().stream().map(RuleChecks::textOf).anyMatch(user::equals);
  }

  private boolean namesUsers() {
    return step.getJoinCount() + step.getRemoveCount() + step.getMembersCount() > 0
        || step.getBanCount() + step.getUnbanCount() > 0;
  }

  /** Whether the user only leaves, or takes away what is theirs. */
  private boolean onlyWithdraws(ByteString user) throws IOException, Refused {
    boolean leaves = step.getRemoveList().equals(List.of(user));
    return addsNothingElse()
        && step.getEnding() == Ending.ENDING_UNSPECIFIED
        && step.getEntry().isEmpty()
        && (leaves || step.getRemoveCount() == 0)
        && (!step.hasUpdate() || takesOwnAway());
  }

  private static void require(@Nullable StepOutcome refusal) throws Refused {
    if (refusal != null) {
      throw new Refused(refusal.toBuilder());
    }
  }
}
