package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.Refusal;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.SessionToken;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Outcomes;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.slowlog.Phase;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The place in the log at which a walk has read memberships. If a later linearizable read finds the
 * partition still there, another walk would find the same.
 *
 * <p>Threading: safe for the threads of the call.
 */
public final class WalkedLog {
  private record Answer(boolean isUnchanged, @Nullable Refusal refusal) {}

  private final Stores stores;
  private final Forwarding forwarding;
  private final StoreDescriptor memberships;
  private final ByteString token;
  private final CallContext context;

  /** Null until it is asked for. Guarded by this. */
  private @Nullable CompletableFuture<Answer> answer;

  /**
   * @param token the session token of all that the walk has read; empty if it has no single one
   */
  WalkedLog(
      Stores stores,
      Forwarding forwarding,
      StoreDescriptor memberships,
      ByteString token,
      CallContext context) {
    this.stores = stores;
    this.forwarding = forwarding;
    this.memberships = memberships;
    this.token = token;
    this.context = context;
  }

  /** Begins the read for {@link #isUnchanged}, so that it shares a barrier with others. */
  public void ask() {
    var _ = asked();
  }

  /** Whether the walk's one partition had applied nothing more when it was first asked. */
  public boolean isUnchanged() throws Exception {
    Answer known = context.awaitRead(context.watch().during(Phase.READ_INDEX, asked()));
    if (known.refusal() != null) {
      throw Outcomes.toFailure(known.refusal()).toException();
    }
    return known.isUnchanged();
  }

  private synchronized CompletableFuture<Answer> asked() {
    if (answer == null) {
      answer = compare(SessionToken.decode(FieldPath.of("memberships"), token).seen());
    }
    return answer;
  }

  private CompletableFuture<Answer> compare(SortedMap<Long, Long> seen) {
    PartitionDescriptor partition =
        seen.size() == 1 ? memberships.partition(seen.firstKey()).orElse(null) : null;
    if (partition == null || !forwarding.hasReplica(partition)) {
      return CompletableFuture.completedFuture(new Answer(false, null));
    }
    return stores
        .partition(memberships, partition)
        .read(context.mayUseLeases() ? Freshness.LEASE : Freshness.LINEARIZABLE)
        .thenApply(outcome -> answerOf(outcome, seen.firstEntry().getValue()));
  }

  private static Answer answerOf(ReadOutcome outcome, long walkedIndex) {
    return switch (outcome) {
      case ReadOutcome.Ready(ReadView view) -> {
        try (view) {
          yield new Answer(view.state().position().index() == walkedIndex, null);
        }
      }
      case ReadOutcome.Refused(Refusal refusal) -> new Answer(false, refusal);
    };
  }
}
