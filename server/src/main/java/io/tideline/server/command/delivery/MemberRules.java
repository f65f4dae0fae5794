package io.tideline.server.command.delivery;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.internal.v1.ConversationStep;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.StepOutcome.Fault;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.MessengerRules;
import io.tideline.server.command.format.MetaRecord;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What a ban and a store's {@link MessengerRules} say of a user. Writes and signals ask it. */
public final class MemberRules {
  /** Tells whether the conversation's meta matches. It is asked only if a rule needs that. */
  public interface Meta {
    boolean matches(Filter filter) throws IOException;
  }

  private MemberRules() {}

  /** Why the user must not write; NONE if they may. */
  public static Fault faultOf(Optional<MemberState> member, MessengerRules rules, Meta meta)
      throws IOException {
    if (member.filter(MemberState::getBanned).isPresent()) {
      return Fault.BANNED;
    }
    if (rules.hasMemberFilter()
        && !matches(
            rules.getMemberFilter(),
            member.map(SharedFields::of).orElse(Message.getDefaultInstance()))) {
      return Fault.MEMBER_RULE;
    }
    return rules.hasMetaFilter() && !meta.matches(rules.getMetaFilter())
        ? Fault.META_RULE
        : Fault.NONE;
  }

  /**
   * Those of a member's shared fields that count against them, such as "silenced" under the rule
   * {@code role = "admin" OR NOT EXISTS silenced}. Such a field by itself breaks a part of the rule
   * that a member without fields meets. So a field that only grants, as that role, is never one.
   */
  public static Message restraints(MessengerRules rules, Message shared) {
    Message.Builder restraints = Message.newBuilder();
    if (rules.hasMemberFilter()) {
      addRestraints(rules.getMemberFilter(), true, shared, restraints);
    }
    return restraints.build();
  }

  /**
   * @param wanted the answer of this part that helps a member; false below an odd number of NOTs
   */
  private static void addRestraints(
      Filter part, boolean wanted, Message shared, Message.Builder restraints) {
    if (matches(part, Message.getDefaultInstance()) == wanted) {
      shared
          .getFieldsMap()
          .forEach(
              (name, value) -> {
                if (matches(part, Message.newBuilder().putFields(name, value).build()) != wanted) {
                  restraints.putFields(name, value);
                }
              });
    } else if (part.hasNot()) {
      addRestraints(part.getNot(), !wanted, shared, restraints);
    } else {
      for (Filter inner : (part.hasAnd() ? part.getAnd() : part.getOr()).getFiltersList()) {
        addRestraints(inner, wanted, shared, restraints);
      }
    }
  }

  /** Absent meta has no fields. */
  public static boolean matches(Filter filter, @Nullable MetaRecord meta) {
    try {
      return matches(
          filter, meta == null ? Message.getDefaultInstance() : Message.parseFrom(meta.value()));
    } catch (InvalidProtocolBufferException _) {
      return false; // Damage must not stop every replica. The meta's readers report it.
    }
  }

  /** A filter that reads more than a guard may does not match. */
  private static boolean matches(Filter filter, Message fields) {
    try {
      return new StepChecks(ConversationStep.getDefaultInstance()).matches(filter, fields);
    } catch (StepChecks.Refused _) {
      return false;
    }
  }
}
