package io.tideline.server.service.changes;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_QUOTA_EXCEEDED;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.ChangePosition;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.internal.v1.ConsumerShare;
import io.tideline.proto.internal.v1.ConsumerState;
import io.tideline.proto.v1.HandlerFailure;
import io.tideline.proto.v1.LeaseSharesRequest;
import io.tideline.proto.v1.LeaseSharesResponse;
import io.tideline.proto.v1.Share;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Texts;
import io.tideline.server.service.validate.ChangeValidator;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What a worker's call makes of its consumer: a pure function.
 *
 * <p>Invariants: (1) the shares cover the store without overlap; (2) a share leaves a live worker
 * only in a call of that worker between pages, so no other overtakes it (if an erasure takes it,
 * the next worker waits for such a call); (3) a share that gets another worker or other bounds gets
 * a new lease id, so late commits are refused.
 */
final class Leases {

  static final long LEASE_MILLIS = 10_000;
  static final int WORKERS_MAX = 256;

  private static final int ERROR_CHARS_MAX = 300;

  /** Workers rely on a lease for so long after each call. */
  private static final long PROMISED_MILLIS = 6_000;

  /**
   * @param state equal to the earlier one if nothing needs to be written
   */
  record Outcome(ConsumerState state, LeaseSharesResponse reply) {}

  private final ConsumerState before;
  private final long nowMillis;
  private final Map<String, Long> busySince;
  private final String worker;
  private final Map<String, Long> workers;
  private final LeaseSharesResponse.Builder reply = LeaseSharesResponse.newBuilder();
  private List<ConsumerShare.Builder> shares;
  private long lastLeaseId;

  private Leases(ConsumerState state, String worker, long nowMillis) {
    this.before = state;
    this.nowMillis = nowMillis;
    this.busySince = new TreeMap<>(state.getBusySinceMsMap());
    this.worker = worker;
    this.workers = new TreeMap<>(state.getWorkersMap());
    this.shares = state.getSharesList().stream().map(ConsumerShare::toBuilder).toList();
    this.lastLeaseId = state.getLastLeaseId();
  }

  /** A new consumer. Its lease ids lie above those of a deleted one with its name. */
  static ConsumerState initial(ChangePosition position, long nowMillis) {
    return ConsumerState.newBuilder()
        .setLastLeaseId(nowMillis * ChangeValidator.SHARES_MAX)
        .addShares(ConsumerShare.newBuilder().setPosition(position))
        .build();
  }

  /**
   * @param boundaries of the store's partitions
   */
  static Outcome apply(
      ConsumerState state,
      LeaseSharesRequest request,
      NavigableSet<ByteString> boundaries,
      long nowMillis) {
    Leases leases = new Leases(state, request.getWorker(), nowMillis);
    for (int i = 0; i < request.getSharesCount(); i++) {
      leases.commit(FieldPath.of("shares").index(i).field("position"), request.getShares(i));
    }
    leases.updateWorkers(request.getLeave());
    leases.noteBusy(request.getBusy());
    leases.dropFormerWorkers(request.getBusy());
    if (!request.getLeave() && !request.getBusy()) {
      leases.reshape(thinned(boundaries));
      leases.balance();
    }
    return leases.outcome();
  }

  private void commit(FieldPath path, Share handled) {
    ChangePosition position = Positions.decode(path, handled.getPosition());
    Optional<ConsumerShare.Builder> share =
        sharesOf(worker).stream().filter(own -> own.getLeaseId() == handled.getLeaseId()).findAny();
    if (share.isEmpty()) {
      reply.addRefusedLeaseIds(handled.getLeaseId());
    } else if (extent(position).equals(extent(share.get().getPosition()))) {
      noteFailure(share.get(), position, handled);
      share.get().setPosition(position);
    } else {
      throw Positions.invalid(
          path, "lease " + handled.getLeaseId(), "was not read from this share's position");
    }
  }

  /** A failure lasts until the share moves on, also under another worker. */
  private void noteFailure(ConsumerShare.Builder share, ChangePosition position, Share handled) {
    boolean hasMoved = !position.equals(share.getPosition());
    if (hasMoved) {
      busySince.remove(worker);
    }
    if (handled.hasFailure()) {
      HandlerFailure told = handled.getFailure();
      long sinceMillis = share.hasFailure() ? share.getFailure().getSinceMs() : nowMillis;
      share.setFailure(
          HandlerFailure.newBuilder()
              .setError(Texts.shorten(told.getError(), ERROR_CHARS_MAX))
              .setEvent(EventFilters.named(told.getEvent()))
              .setEvents(told.getEvents())
              .setSinceMs(sinceMillis));
    } else if (hasMoved) {
      share.clearFailure();
    }
  }

  private void noteBusy(boolean isBusy) {
    if (isBusy) {
      busySince.putIfAbsent(worker, nowMillis);
    } else {
      busySince.remove(worker);
    }
    busySince.keySet().retainAll(workers.keySet());
  }

  /** The stream and the bounds of a position. */
  private static ChangePosition extent(ChangePosition position) {
    List<ChangeRange> ranges = position.getRangesList();
    return position.toBuilder()
        .clearTurn()
        .clearFilter()
        .clearRanges()
        .addRanges(
            ChangeRange.newBuilder()
                .setStart(ranges.getFirst().getStart())
                .setEnd(ranges.getLast().getEnd()))
        .build();
  }

  private void updateWorkers(boolean leaves) {
    // An end that is far ahead comes from a clock that was wrong.
    workers.values().removeIf(end -> end <= nowMillis || end > nowMillis + 2 * LEASE_MILLIS);
    if (leaves) {
      workers.remove(worker);
    } else if (workers.getOrDefault(worker, 0L) <= nowMillis + PROMISED_MILLIS) {
      workers.put(worker, nowMillis + LEASE_MILLIS);
    }
    if (workers.size() > WORKERS_MAX) {
      throw Check.refuse(
          ERROR_REASON_QUOTA_EXCEEDED,
          FieldPath.of("worker"),
          worker,
          WORKERS_MAX + " workers",
          "is one too many: a consumer has at most " + WORKERS_MAX + " workers");
    }
    shares.stream()
        .filter(share -> !workers.containsKey(share.getWorker()))
        .forEach(ConsumerShare.Builder::clearWorker);
  }

  /** Those that have ended, and the caller if it is between pages. */
  private void dropFormerWorkers(boolean isBusy) {
    for (ConsumerShare.Builder share : shares) {
      List<String> awaited =
          share.getFormerWorkersList().stream()
              .filter(former -> workers.containsKey(former) && (isBusy || !former.equals(worker)))
              .toList();
      share.clearFormerWorkers().addAllFormerWorkers(awaited);
    }
  }

  /** Each share costs its worker an open call, so there are no more than workers can use. */
  private static NavigableSet<ByteString> thinned(NavigableSet<ByteString> boundaries) {
    int stride = Math.ceilDiv(boundaries.size() + 1, WORKERS_MAX);
    NavigableSet<ByteString> kept = new TreeSet<>(Ranges.ORDER);
    int count = 0;
    for (ByteString boundary : boundaries) {
      if (++count % stride == 0) {
        kept.add(boundary);
      }
    }
    return kept;
  }

  /** Has the shares that no other worker reads follow splits and merges. */
  private void reshape(NavigableSet<ByteString> boundaries) {
    List<ConsumerShare.Builder> reshaped = new ArrayList<>();
    for (ConsumerShare.Builder share : shares) {
      if (!isAtHand(share)) {
        reshaped.add(share);
        continue;
      }
      List<ChangePosition> parts = Ranges.divide(share.getPosition(), boundaries);
      for (ChangePosition part : parts) {
        if (!reshaped.isEmpty()
            && isAtHand(reshaped.getLast())
            && !boundaries.contains(part.getRanges(0).getStart())) {
          reshaped.getLast().clearWorker().getPositionBuilder().addAllRanges(part.getRangesList());
        } else {
          reshaped.add(parts.size() == 1 ? share : ConsumerShare.newBuilder().setPosition(part));
        }
      }
    }
    if (reshaped.size() <= ChangeValidator.SHARES_MAX) {
      shares = reshaped;
    }
  }

  private boolean isAtHand(ConsumerShare.Builder share) {
    return share.getFormerWorkersCount() == 0
        && (share.getWorker().isEmpty() || share.getWorker().equals(worker));
  }

  /** Frees the caller's surplus, or gives it free shares up to its part. */
  private void balance() {
    int even = shares.size() / workers.size();
    long othersAbove =
        workers.keySet().stream()
            .filter(other -> !other.equals(worker) && sharesOf(other).size() > even)
            .count();
    int part = even + (othersAbove < shares.size() % workers.size() ? 1 : 0);
    List<ConsumerShare.Builder> own = sharesOf(worker);
    own.stream().skip(part).forEach(ConsumerShare.Builder::clearWorker);
    sharesOf("").stream()
        .limit(Math.max(0, part - own.size()))
        .forEach(free -> free.setWorker(worker).setLeaseId(++lastLeaseId));
  }

  private List<ConsumerShare.Builder> sharesOf(String holder) {
    return shares.stream().filter(share -> share.getWorker().equals(holder)).toList();
  }

  private Outcome outcome() {
    ConsumerState.Builder state =
        ConsumerState.newBuilder()
            .setVersion(before.getVersion())
            .setOwner(before.getOwner())
            .setLacksSnapshot(before.getLacksSnapshot())
            .putAllBusySinceMs(busySince)
            .setLastLeaseId(lastLeaseId)
            .putAllWorkers(workers);
    shares.forEach(state::addShares);
    for (ConsumerShare.Builder own : sharesOf(worker)) {
      if (own.getFormerWorkersCount() == 0) {
        reply
            .addSharesBuilder()
            .setLeaseId(own.getLeaseId())
            .setPosition(Positions.encode(own.getPosition()));
      }
    }
    return new Outcome(state.build(), reply.build());
  }
}
