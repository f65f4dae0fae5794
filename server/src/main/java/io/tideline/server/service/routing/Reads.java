package io.tideline.server.service.routing;

import com.google.protobuf.ByteString;
import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.ReadView;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.SessionToken;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Outcomes;
import io.tideline.server.slowlog.Phase;
import java.util.concurrent.CompletableFuture;

/**
 * Gets the views of one call at the freshness it asks for, and keeps what its session sees by them.
 *
 * <p>Threading: safe for the threads of the call.
 */
public final class Reads {

  private static final FieldPath SESSION_TOKEN = FieldPath.of("read").field("session_token");

  private static final long NO_PARTITION = -1;

  private final ReadOptions options;
  private final CallContext context;
  private final SessionToken given;

  // Guarded by this.
  private SessionToken seen;

  /**
   * The partition of the first view and its index, which {@link #seen} leaves out: most calls see
   * nothing else, and their token needs no map. Guarded by this.
   */
  private long firstPartitionId = NO_PARTITION;

  private long firstIndex;

  /** For validated options. */
  public Reads(ReadOptions options, CallContext context) {
    this.options = options;
    this.context = context;
    this.given =
        options.getSessionToken().isEmpty()
            ? SessionToken.NONE
            : SessionToken.decode(SESSION_TOKEN, options.getSessionToken());
    this.seen = given;
  }

  /** Waits for the view of a partition; the caller closes it. */
  public ReadView view(Partition partition) throws Exception {
    context.watch().usesPartition(partition.partitionId());
    return await(partition, ask(partition));
  }

  /** As {@link #view(Partition)}, for one that was {@linkplain #ask asked} for earlier. */
  public ReadView view(Partition partition, CompletableFuture<ReadOutcome> asked) throws Exception {
    context.watch().usesPartition(partition.partitionId());
    return await(partition, asked);
  }

  private ReadView await(Partition partition, CompletableFuture<ReadOutcome> future)
      throws Exception {
    try {
      return switch (context.awaitRead(context.watch().during(Phase.READ_INDEX, future))) {
        case ReadOutcome.Ready(ReadView view) -> {
          note(partition.partitionId(), view.state().position().index());
          context.saw(partition.partitionId(), view.state().position().index());
          context.freshness().viewed(partition);
          yield view;
        }
        case ReadOutcome.Refused refused ->
            throw Outcomes.toFailure(refused.refusal()).toException();
      };
    } catch (Throwable e) {
      closeWhenReady(future);
      throw e;
    }
  }

  /** The caller waits for the view, or has it {@linkplain #closeWhenReady closed}. */
  public CompletableFuture<ReadOutcome> ask(Partition partition) {
    Freshness freshness = freshness(partition);
    if (!freshness.equals(Freshness.LINEARIZABLE) && !freshness.equals(Freshness.SHORT_LEASE)) {
      return partition.read(freshness);
    }
    try {
      return partition.read(
          freshness.equals(Freshness.LINEARIZABLE) && context.readsAhead(partition)
              ? Freshness.AS_APPLIED
              : context.readIndex().orElse(partition, freshness));
    } catch (MemoryOnly.Miss wouldWait) {
      context.missedReadIndex(partition);
      throw wouldWait;
    }
  }

  /** What a refusal tells its session: only the first view, because more may not fit a header. */
  public synchronized ByteString refusalToken() {
    assert firstPartitionId != NO_PARTITION : "no view was taken";
    return SessionToken.of(firstPartitionId, firstIndex);
  }

  /** Adds what another node's answer has shown. */
  synchronized void note(ByteString token) {
    if (!token.isEmpty()) {
      seen = seen.and(SessionToken.decode(SESSION_TOKEN, token));
    }
  }

  /** What the session has seen after this call, for the reply. */
  public synchronized ByteString token() {
    if (firstPartitionId == NO_PARTITION) {
      return seen.encode();
    }
    return seen.seen().isEmpty() && !seen.incomplete()
        ? SessionToken.of(firstPartitionId, firstIndex)
        : seen.and(firstPartitionId, firstIndex).encode();
  }

  private Freshness freshness(Partition partition) {
    return switch (options.getConsistency()) {
      case READ_CONSISTENCY_SESSION ->
          partition.isBehind(given.seen())
              ? new Freshness.Linearizable(given.seen().getOrDefault(partition.partitionId(), 0L))
              : given.due(partition.partitionId());
      case READ_CONSISTENCY_LEASE -> Freshness.LEASE;
      case READ_CONSISTENCY_UNSPECIFIED ->
          context.mayUseLeases() ? Freshness.LEASE : context.freshness().of(partition);
      case READ_CONSISTENCY_LINEARIZABLE, UNRECOGNIZED -> Freshness.LINEARIZABLE;
    };
  }

  private synchronized void note(long partitionId, long appliedIndex) {
    if (firstPartitionId == NO_PARTITION) {
      firstPartitionId = partitionId;
      firstIndex = appliedIndex;
    } else {
      seen = seen.and(partitionId, appliedIndex);
    }
  }

  /** A view that arrives after its reader gave up, or that was refused, must not be held. */
  public static void closeWhenReady(CompletableFuture<ReadOutcome> future) {
    var _ = ReadOutcome.closeView(future);
  }
}
