package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.DeliveryOutcome;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.NamedMember;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Writes the membership records of changed members, and of all members for a recheck. */
final class MembershipLeg extends Leg {
  /** Entries, withdrawals and notices are not its business. */
  private static final Progress START =
      new Progress(Long.MAX_VALUE, Long.MAX_VALUE, 0, 0, Long.MAX_VALUE);

  private @Nullable Due round;
  private @Nullable Due published;
  private long roundMillis;
  private UserRange page;
  private @Nullable UserRange nextPage;

  MembershipLeg(Conversation conversation, Lane lane, UserRange users, Progress done) {
    super(conversation, lane, users, START.max(done));
    this.page = users;
  }

  /** The newest state whose members have their records; null for none. */
  @Nullable Due published() {
    return isReady() ? published : conversation.due();
  }

  @Override
  boolean isReady() {
    return !done.covers(conversation.due().goal());
  }

  @Override
  void plan(Step step) throws IOException {
    if (round == null) {
      round = conversation.due();
      roundMillis = step.nowMillis;
      page = users;
    }
    boolean rechecks = done.recheckVersion() < round.goal().recheckVersion();
    MemberPage read =
        MemberPage.read(
            step.view(conversation.source),
            rechecks ? MemberPage.Of.ALL : MemberPage.Of.UNPUBLISHED,
            conversation.key,
            page,
            MemberPage.MEMBERS_MAX);
    List<NamedMember> members =
        read.members().stream()
            .filter(it -> rechecks || it.getState().getVersion() > done.membersVersion())
            .toList();
    // The records of a closed conversation are about to be erased.
    if (!members.isEmpty() && !conversation.due().state().getClosed()) {
      outbox.add(conversation.writes.publication(members));
    }
    nextPage = read.rest();
  }

  @Override
  void answered(DeliveryWrite write, DeliveryOutcome outcome) {
    if (outcome.getErasedUsersCount() > 0) {
      Set<ByteString> erased = new HashSet<>(outcome.getErasedUsersList());
      conversation.forget(
          write.getPublish().getMembersList().stream()
              .filter(it -> erased.contains(it.getUser()))
              .toList());
    }
  }

  @Override
  void drained() {
    if (nextPage != null) {
      page = nextPage;
      return;
    }
    published = Objects.requireNonNull(round);
    done = done.max(published.goal());
    waitingSinceMillis = roundMillis;
    round = null;
  }
}
