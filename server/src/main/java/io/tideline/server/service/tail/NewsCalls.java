package io.tideline.server.service.tail;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.tideline.proto.internal.v1.FollowRequest;
import io.tideline.proto.internal.v1.FollowResponse;
import io.tideline.proto.internal.v1.FollowedTimeline;
import io.tideline.proto.internal.v1.NewsServiceGrpc;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.replica.PartitionStatus;
import io.tideline.server.replica.Replica;
import io.tideline.server.replica.TimelineWatchers;
import io.tideline.server.service.rpc.InboundBudget;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/** Tells other nodes of news in timelines of this node's replicas; {@link NewsElsewhere} asks. */
public final class NewsCalls extends NewsServiceGrpc.NewsServiceImplBase {

  /** A replica that is further behind its leader stands still, or brings news too late. */
  private static final long BEHIND_MILLIS_MAX = 10_000;

  /**
   * A replica that has not heard of news for so many requests, some five seconds, does so no more:
   * longer than an election takes.
   */
  private static final int DEAF_MAX = 10;

  /** Names in one answer: with the longest ones it stays well below a message's limit. */
  private static final int READERS_MAX = 4_096;

  private final Catalog catalog;
  private final LocalReplicas localReplicas;
  private final TimelineWatchers watchers;
  private final Executor threads;
  private final Set<Follower> followers = ConcurrentHashMap.newKeySet();

  public NewsCalls(
      Catalog catalog, LocalReplicas localReplicas, TimelineWatchers watchers, Executor threads) {
    this.catalog = catalog;
    this.localReplicas = localReplicas;
    this.watchers = watchers;
    this.threads = threads;
  }

  @Override
  public StreamObserver<FollowRequest> follow(StreamObserver<FollowResponse> answers) {
    InboundBudget.Arriving arriving =
        Objects.requireNonNull(InboundBudget.current(), "the server has no InboundBudget");
    // A request that is refused resets the stream, without a status. The other node opens a new
    // one.
    Follower follower = new Follower((ServerCallStreamObserver<FollowResponse>) answers, arriving);
    followers.add(follower);
    return follower;
  }

  /** Ends all streams: their callers ask another node. */
  public void stop() {
    followers.forEach(
        follower -> follower.end(Status.UNAVAILABLE.withDescription("the node is shutting down")));
  }

  private Optional<Replica> working(long partitionId) {
    return localReplicas
        .partition(partitionId)
        .filter(replica -> replica.status().role() != PartitionStatus.Role.FAILED);
  }

  private static boolean hearsNews(Replica replica) {
    return replica.leader().isPresent() && replica.behindMillis() <= BEHIND_MILLIS_MAX;
  }

  /** Whether those that have taken a partition's place are here too, if it was split or merged. */
  private boolean hasSuccessors(long partitionId) {
    return catalog.storeOf(partitionId).stream()
        .flatMap(store -> store.formerPartition(partitionId).stream())
        .flatMap(former -> former.successors().stream())
        .allMatch(successor -> working(successor.partitionId()).isPresent());
  }

  /** One node that follows timelines here. */
  private final class Follower implements StreamObserver<FollowRequest>, TimelineWatchers.Watcher {
    private final ServerCallStreamObserver<FollowResponse> out;
    private final InboundBudget.Arriving arriving;
    private final AtomicBoolean awake = new AtomicBoolean();

    /** Guarded by itself, for the threads that apply the log add to it. */
    private final Map<Integer, TimelineWatchers.News> changed = new HashMap<>();

    // Guarded by this.
    private final Map<Long, Followed> partitions = new HashMap<>();
    private final Set<Long> notHere = new HashSet<>();
    private boolean asked;
    private boolean ended;

    private static final class Followed {
      final Map<Integer, TimelineWatchers.Watch> watches = new HashMap<>();
      int deaf;
    }

    Follower(ServerCallStreamObserver<FollowResponse> out, InboundBudget.Arriving arriving) {
      this.out = out;
      this.arriving = arriving;
      out.setOnReadyHandler(this::wake);
      out.setOnCancelHandler(() -> end(Status.CANCELLED));
    }

    @Override
    public void onNext(FollowRequest request) {
      arriving.releaseOne();
      synchronized (this) {
        if (ended || arriving.isRefused()) {
          return;
        }
        asked = true;
        long partitionId = request.getPartitionId();
        if (request.getBeginCount() > 0) {
          begin(partitionId, request.getBeginList());
        }
        Followed followed = partitions.get(partitionId);
        if (followed != null) {
          for (int id : request.getEndList()) {
            TimelineWatchers.Watch watch = followed.watches.remove(id);
            if (watch != null) {
              watch.end();
            }
          }
        }
        partitions.values().removeIf(present -> present.watches.isEmpty());
        if (partitionId == 0) {
          partitions.entrySet().removeIf(entry -> isLost(entry.getKey(), entry.getValue()));
        }
      }
      wake();
    }

    private void begin(long partitionId, List<FollowedTimeline> begun) {
      if (working(partitionId).isEmpty()) {
        notHere.add(partitionId);
        return;
      }
      Followed followed = partitions.computeIfAbsent(partitionId, id -> new Followed());
      for (FollowedTimeline timeline : begun) {
        followed.watches.put(
            timeline.getId(),
            watchers.watch(
                partitionId, timeline.getTimeline().toByteArray(), this, timeline.getId()));
        changed(timeline.getId());
      }
    }

    /** Whether the replica here does not hear of news itself; its watches have ended then. */
    private boolean isLost(long partitionId, Followed followed) {
      Optional<Replica> replica = working(partitionId);
      boolean hears =
          replica.filter(NewsCalls::hearsNews).isPresent() && hasSuccessors(partitionId);
      followed.deaf = hears ? 0 : followed.deaf + 1;
      if (replica.isPresent() && followed.deaf < DEAF_MAX) {
        return false;
      }
      followed.watches.values().forEach(TimelineWatchers.Watch::end);
      notHere.add(partitionId);
      return true;
    }

    @Override
    public void changed(int id) {
      moved(id, List.of());
    }

    @Override
    public void moved(int id, List<String> readers) {
      synchronized (changed) {
        changed.computeIfAbsent(id, _ -> new TimelineWatchers.News()).add(readers);
      }
      wake();
    }

    private void wake() {
      if (awake.compareAndSet(false, true)) {
        threads.execute(this::tell);
      }
    }

    /** Tells all there is to tell; what comes meanwhile wakes another thread. */
    private synchronized void tell() {
      awake.set(false);
      if (ended || !out.isReady()) {
        return;
      }
      FollowResponse.Builder news = FollowResponse.newBuilder().addAllNotHere(notHere);
      synchronized (changed) {
        int named = 0;
        for (Map.Entry<Integer, TimelineWatchers.News> one : changed.entrySet()) {
          List<String> readers = one.getValue().readers();
          named += readers.size();
          if (readers.isEmpty() || named > READERS_MAX) {
            news.addChanged(one.getKey());
          } else {
            news.addMovedBuilder().setId(one.getKey()).addAllReaders(readers);
          }
        }
        changed.clear();
      }
      if (asked || news.getChangedCount() > 0 || news.getMovedCount() > 0) {
        asked = false;
        notHere.clear();
        out.onNext(news.build());
      }
    }

    @Override
    public void onError(Throwable error) {
      end(Status.CANCELLED);
    }

    @Override
    public void onCompleted() {
      end(Status.OK);
    }

    synchronized void end(Status status) {
      if (ended) {
        return;
      }
      ended = true;
      followers.remove(this);
      partitions
          .values()
          .forEach(followed -> followed.watches.values().forEach(TimelineWatchers.Watch::end));
      partitions.clear();
      if (status.isOk()) {
        out.onCompleted();
      } else if (!out.isCancelled()) {
        out.onError(status.asException());
      }
    }
  }
}
