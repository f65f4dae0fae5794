package io.tideline.server.command.delivery;

import io.tideline.lsm.ReadView;
import io.tideline.proto.internal.v1.ConversationFacts;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.messenger.Sight;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a conversation knows of a user. Its roster decides what they see, and their membership
 * record only helps to find the conversation.
 *
 * <p>A conversation that has never had a member has no roster. Its application may still keep the
 * records itself, as before a take-over, so there the record decides.
 *
 * @param member null if the user has never been one
 */
public record MemberStatus(@Nullable MemberState member, boolean hasRoster) {

  public static final MemberStatus NO_ROSTER = new MemberStatus(null, false);

  /** The annotation with which clients mark a take-over until all members are adopted. */
  private static final String ADOPTING = "adopting";

  /** Whether rosters decide in a store: it has delivery, and is not being taken over. */
  public static boolean decidesIn(StoreOptions conversations) {
    return conversations.hasDelivery() && !conversations.getAnnotations().containsValues(ADOPTING);
  }

  public static MemberStatus read(ReadView view, byte[] conversation, byte[] user)
      throws IOException {
    MemberState member = ConversationRecords.member(view, conversation, user).orElse(null);
    return new MemberStatus(
        member,
        member != null
            || ConversationRecords.state(view, conversation)
                .filter(MemberStatus::hasRoster)
                .isPresent());
  }

  public static MemberStatus of(ConversationFacts facts) {
    return new MemberStatus(
        facts.hasMember() ? facts.getMember() : null, hasRoster(facts.getState()));
  }

  private static boolean hasRoster(ConversationState state) {
    return state.getMembersVersion() != 0;
  }

  /**
   * What the user sees; empty for a stranger.
   *
   * @param recorded what their membership record allows
   */
  public Optional<Sight> sight(Sight recorded) {
    if (member != null) {
      return Sight.isForgotten(member) ? Optional.empty() : Optional.of(Sight.of(member));
    }
    return hasRoster || recorded.equals(Sight.NONE) ? Optional.empty() : Optional.of(recorded);
  }
}
