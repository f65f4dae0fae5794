package io.tideline.server.service.tail;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.FollowRequest;
import io.tideline.proto.internal.v1.FollowResponse;
import io.tideline.proto.internal.v1.FollowedTimeline;
import io.tideline.server.cluster.Member;
import io.tideline.server.replica.TimelineWatchers;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.routing.Forwarding;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hears from other nodes of news in timelines without a replica here, and passes them to those who
 * watch these timelines.
 *
 * <p>Each node that is asked has one stream, and each timeline one place in it, however many tails
 * there are. A node that is gone, silent, or has no replica that works is left for the next one
 * that has the partition. Each timeline counts as changed when a node begins to follow it, which
 * brings what was written while nobody did.
 *
 * <p>Threading: safe for many threads; {@code this} guards the state. Watchers are told without the
 * lock.
 */
public final class NewsElsewhere {

  /** As {@link io.tideline.server.cluster.PeerCalls#follow}. */
  public interface Peer {
    StreamObserver<FollowRequest> follow(Member target, StreamObserver<FollowResponse> news);
  }

  /**
   * Tells which partition has a timeline by now, and where: the one it was in may have been split,
   * or its replicas moved.
   */
  public interface Present {
    PartitionDescriptor partition(PartitionDescriptor before, byte[] timeline);
  }

  /** How often nodes are asked whether they are there, and left ones are replaced. */
  private static final long LOOK_MILLIS = 500;

  /** A node that leaves so many looks unanswered hangs: two seconds, as a busy one may take one. */
  private static final int UNANSWERED_MAX = 4;

  /**
   * A request is sent when it has so many bytes. With the longest name more it still counts as
   * small, and a node that is full of large ones takes it: a refusal would end the whole stream.
   */
  private static final long REQUEST_BYTES = CallMemory.SMALL_BYTES_MAX / 2;

  /** Of a timeline in a request, beside its key: an id, tags and lengths. */
  private static final int TIMELINE_BYTES = 16;

  private static final Logger log = LoggerFactory.getLogger(NewsElsewhere.class);

  private final Forwarding forwarding;
  private final Peer peers;
  private final TimelineWatchers watchers;
  private final Present present;

  // Guarded by this.
  private final Map<Long, Followed> partitions = new HashMap<>();

  /** By the partition by which their watchers here know them, and by identifier. */
  private final Map<Long, Map<ByteString, Timeline>> tailed = new HashMap<>();

  private final Map<Integer, Timeline> timelines = new HashMap<>();
  private final Map<Member, Source> sources = new HashMap<>();
  private int lastId;
  private boolean closed;

  /**
   * A partition without a replica here, with its timelines that somebody tails. It is one of the
   * present: what a tail knows as one may have been split, and the parts be on different nodes.
   */
  private static final class Followed {
    final PartitionDescriptor partition;
    final Set<Timeline> timelines = new HashSet<>();

    /** Null until the next look if the last one was left. */
    @Nullable Source source;

    Followed(PartitionDescriptor partition) {
      this.partition = partition;
    }
  }

  private static final class Timeline {
    final int id;

    /** By which its watchers here know it. */
    final PartitionDescriptor partition;

    final byte[] key;
    int tails;

    /** Where it was when a node was asked for it last. */
    Followed followed;

    /** Whether its only copy has come here since it is tailed. */
    boolean isHere;

    Timeline(int id, PartitionDescriptor partition, byte[] key, Followed followed) {
      this.id = id;
      this.partition = partition;
      this.key = key;
      this.followed = followed;
    }
  }

  public NewsElsewhere(
      Forwarding forwarding, Peer peers, TimelineWatchers watchers, Present present) {
    this.forwarding = forwarding;
    this.peers = peers;
    this.watchers = watchers;
    this.present = present;
  }

  /** Looks after the streams from now on. */
  public void lookBy(ScheduledExecutorService timer) {
    var _ =
        timer.scheduleWithFixedDelay(
            () -> {
              try {
                look();
              } catch (RuntimeException defect) {
                // Thrown on, it would be the last look.
                log.error("a defect while looking after news of other nodes", defect);
              }
            },
            LOOK_MILLIS,
            LOOK_MILLIS,
            TimeUnit.MILLISECONDS);
  }

  /**
   * Has timelines followed; who watches them here is told of news.
   *
   * @param partition without a replica here
   * @return ends it; to be run once
   */
  synchronized Runnable follow(PartitionDescriptor partition, List<byte[]> keys) {
    Map<ByteString, Timeline> known =
        tailed.computeIfAbsent(partition.partitionId(), id -> new HashMap<>());
    List<Timeline> all = new ArrayList<>(keys.size());
    List<Timeline> begun = new ArrayList<>();
    for (byte[] key : keys) {
      Timeline timeline = known.get(UnsafeByteOperations.unsafeWrap(key));
      if (timeline == null) {
        timeline = new Timeline(freeId(), partition, key, followed(partition, key));
        known.put(UnsafeByteOperations.unsafeWrap(key), timeline);
        timelines.put(timeline.id, timeline);
        begun.add(timeline);
      }
      timeline.tails++;
      all.add(timeline);
    }
    begin(begun);
    return () -> end(all);
  }

  private int freeId() {
    do {
      lastId++;
    } while (timelines.containsKey(lastId));
    return lastId;
  }

  private synchronized void end(List<Timeline> all) {
    List<Timeline> ended = new ArrayList<>();
    for (Timeline timeline : all) {
      timeline.tails--;
      if (timeline.tails == 0) {
        tailed.computeIfPresent(
            timeline.partition.partitionId(),
            (id, known) -> {
              known.remove(UnsafeByteOperations.unsafeWrap(timeline.key));
              return known.isEmpty() ? null : known;
            });
        timelines.remove(timeline.id);
        ended.add(timeline);
      }
    }
    byPartition(ended)
        .forEach(
            (followed, there) -> {
              there.forEach(followed.timelines::remove);
              if (followed.source != null) {
                followed.source.end(followed, there);
              }
              if (followed.timelines.isEmpty()) {
                forget(followed);
              }
            });
  }

  private static Map<Followed, List<Timeline>> byPartition(Collection<Timeline> all) {
    return all.stream().collect(Collectors.groupingBy(one -> one.followed));
  }

  private void forget(Followed followed) {
    partitions.remove(followed.partition.partitionId());
    if (followed.source != null) {
      followed.source.partitions.remove(followed);
    }
  }

  /** The partition that has a timeline by now. */
  private Followed followed(PartitionDescriptor before, byte[] key) {
    PartitionDescriptor now = present.partition(before, key);
    Followed known = partitions.get(now.partitionId());
    if (known != null) {
      return known;
    }
    Followed followed = new Followed(now);
    partitions.put(now.partitionId(), followed);
    // The node that is asked for reads as well: both know best who answers.
    List<Member> holders = forwarding.holders(now);
    if (!closed && !holders.isEmpty()) {
      Source source = sources.computeIfAbsent(holders.getFirst(), Source::new);
      followed.source = source;
      source.partitions.add(followed);
    }
    return followed;
  }

  private void begin(Collection<Timeline> begun) {
    byPartition(begun)
        .forEach(
            (followed, there) -> {
              followed.timelines.addAll(there);
              if (followed.source != null) {
                followed.source.begin(followed, there);
              }
            });
  }

  /** Called by {@link #lookBy}. */
  void look() {
    lookForNodes()
        .forEach(arrived -> watchers.changed(arrived.partition.partitionId(), arrived.key));
  }

  /** Returns timelines that are here by now, of which something may have been missed. */
  private synchronized List<Timeline> lookForNodes() {
    for (Source source : List.copyOf(sources.values())) {
      if (source.partitions.isEmpty()) {
        sources.remove(source.member);
        source.requests.onCompleted();
      } else if (source.unanswered >= UNANSWERED_MAX) {
        source.leave("it does not answer");
      } else {
        source.unanswered++;
        source.requests.onNext(FollowRequest.getDefaultInstance());
      }
    }
    List<Followed> left =
        partitions.values().stream().filter(followed -> followed.source == null).toList();
    left.forEach(this::forget);
    List<Timeline> arrived = new ArrayList<>();
    for (Followed followed : left) {
      for (Timeline one : followed.timelines) {
        one.followed = followed(one.partition, one.key);
        boolean wasHere = one.isHere;
        one.isHere = one.followed.source == null && forwarding.hasReplica(one.followed.partition);
        if (one.isHere && !wasHere) {
          hearHere(one);
          arrived.add(one);
        }
      }
      begin(followed.timelines);
    }
    return arrived;
  }

  /** What is applied here is told by the name that a partition has now. */
  private void hearHere(Timeline timeline) {
    long before = timeline.partition.partitionId();
    long now = timeline.followed.partition.partitionId();
    if (now != before) {
      watchers.split(before, List.of(now));
    }
  }

  /** Ends all streams: no more news. */
  public synchronized void close() {
    closed = true;
    List.copyOf(sources.values()).forEach(source -> source.leave("this node stops"));
  }

  /** The stream from one node. */
  private final class Source implements StreamObserver<FollowResponse> {
    private final Member member;
    private final StreamObserver<FollowRequest> requests;

    // Guarded by NewsElsewhere.this.
    private final Set<Followed> partitions = new HashSet<>();
    private int unanswered;

    Source(Member member) {
      this.member = member;
      // In the context of the call that needs it first, it would end with that.
      Context call = Context.ROOT.attach();
      try {
        this.requests = peers.follow(member, this);
      } finally {
        Context.ROOT.detach(call);
      }
    }

    void begin(Followed followed, Collection<Timeline> begun) {
      ask(
          followed,
          begun,
          (request, one) ->
              request.addBegin(
                  FollowedTimeline.newBuilder()
                      .setId(one.id)
                      .setTimeline(UnsafeByteOperations.unsafeWrap(one.key))));
    }

    void end(Followed followed, Collection<Timeline> ended) {
      ask(followed, ended, (request, one) -> request.addEnd(one.id));
    }

    private void ask(
        Followed followed,
        Collection<Timeline> all,
        BiConsumer<FollowRequest.Builder, Timeline> what) {
      for (Iterator<Timeline> left = all.iterator(); left.hasNext(); ) {
        FollowRequest.Builder request =
            FollowRequest.newBuilder().setPartitionId(followed.partition.partitionId());
        for (long bytes = 0; left.hasNext() && bytes < REQUEST_BYTES; ) {
          Timeline one = left.next();
          what.accept(request, one);
          bytes += TIMELINE_BYTES + one.key.length;
        }
        requests.onNext(request.build());
      }
    }

    @Override
    public void onNext(FollowResponse news) {
      Map<Timeline, List<String>> changed = new LinkedHashMap<>();
      synchronized (NewsElsewhere.this) {
        unanswered = 0;
        news.getChangedList().forEach(id -> note(id, List.of(), changed));
        news.getMovedList().forEach(moved -> note(moved.getId(), moved.getReadersList(), changed));
        news.getNotHereList().forEach(this::lost);
      }
      changed.forEach(
          (timeline, readers) ->
              watchers.changed(timeline.partition.partitionId(), timeline.key, readers));
    }

    private void note(int id, List<String> readers, Map<Timeline, List<String>> changed) {
      Timeline timeline = timelines.get(id);
      if (timeline != null) {
        changed.put(timeline, List.copyOf(readers));
      }
    }

    @Override
    public void onError(Throwable error) {
      synchronized (NewsElsewhere.this) {
        leave(error.toString());
      }
    }

    @Override
    public void onCompleted() {
      synchronized (NewsElsewhere.this) {
        leave("it has ended the stream");
      }
    }

    /** The node has a partition no more, or none that works. */
    private void lost(long partitionId) {
      Followed followed = NewsElsewhere.this.partitions.get(partitionId);
      if (followed != null && followed.source == this) {
        // What was begun after it had said so may be followed there.
        end(followed, followed.timelines);
        leave(followed);
      }
    }

    /** Its partitions are followed elsewhere from the next look on. */
    private void leave(String why) {
      if (sources.remove(member, this)) {
        log.debug(
            "news of {} partitions come no longer from {}: {}", partitions.size(), member, why);
        requests.onError(Status.CANCELLED.withDescription(why).asException());
        List.copyOf(partitions).forEach(this::leave);
      }
    }

    private void leave(Followed followed) {
      partitions.remove(followed);
      followed.source = null;
      forwarding.avoid(followed.partition, member);
    }
  }
}
