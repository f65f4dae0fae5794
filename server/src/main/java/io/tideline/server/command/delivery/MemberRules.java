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
