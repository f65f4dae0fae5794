package io.tideline.server.service.admin;

import io.tideline.lsm.ReadView;
import io.tideline.lsm.TimelineCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.EstimateRemovalRequest;
import io.tideline.proto.v1.EstimateRemovalResponse;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.PartitionFailures;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.StoreValidator;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;

/**
 * Estimates what a store would lose to a shorter TTL or a lower cap.
 *
 * <p>It looks at evenly spaced partitions, and in each at a priority sample of the timelines
 * (Duffield, Lund and Thorup, 2007). Long timelines are thus always in the sample, and each short
 * one stands for several.
 */
public final class RemovalEstimates {

  private static final int PARTITIONS_MAX = 16;

  /** The relative error of such a sample is about one over the root of its size. */
  private static final int TIMELINES_MAX = 1_024;

  private record Candidate(byte[] timeline, double weight, double priority) {}

  private final Stores stores;
  private final PartitionReads partitions;
  private final InstantSource clock;

  public RemovalEstimates(Stores stores, PartitionReads partitions, InstantSource clock) {
    this.stores = stores;
    this.partitions = partitions;
    this.clock = clock;
  }

  public Reply estimate(EstimateRemovalRequest request, CallContext context) throws Exception {
    StoreValidator.validate(request);
    StoreDescriptor store = stores.require(request.getName(), context);
    List<PartitionDescriptor> all = new ArrayList<>(store.partitions());
    int sampled = Math.min(PARTITIONS_MAX, all.size());
    Amounts sum = Amounts.NONE;
    long only = request.getPartitionId();
    if (only != 0) {
      PartitionDescriptor partition =
          store.partition(only).orElseThrow(() -> PartitionFailures.notFound(only).toException());
      sum = of(store, partition, TIMELINES_MAX / sampled, request, context);
    } else {
      for (int i = 0; i < sampled; i++) {
        PartitionDescriptor partition = all.get((2 * i + 1) * all.size() / (2 * sampled));
        Amounts one = of(store, partition, TIMELINES_MAX / sampled, request, context);
        sum = sum.plus(one, (double) all.size() / sampled);
      }
    }
    return Reply.of(rounded(sum));
  }

  private static EstimateRemovalResponse rounded(Amounts sum) {
    return EstimateRemovalResponse.newBuilder()
        .setEntries(Math.round(sum.entries()))
        .setBytes(Math.round(sum.bytes()))
        .setRemovedEntries(Math.round(sum.removedEntries()))
        .setRemovedBytes(Math.round(sum.removedBytes()))
        .build();
  }

  private Amounts of(
      StoreDescriptor store,
      PartitionDescriptor partition,
      int timelines,
      EstimateRemovalRequest request,
      CallContext context)
      throws Exception {
    EstimateRemovalResponse one =
        partitions.parsed(
            store,
            partition.start(),
            StoreServiceGrpc.getEstimateRemovalMethod(),
            request.toBuilder().setPartitionId(partition.partitionId()).build(),
            context,
            (view, _) -> {
              try (Pace pace = new Pace(context)) {
                return rounded(of(view, timelines, request.getOptions(), pace));
              }
            });
    return new Amounts(
        one.getEntries(), one.getBytes(), one.getRemovedEntries(), one.getRemovedBytes());
  }

  private Amounts of(ReadView view, int timelines, StoreOptions limits, Pace pace)
      throws IOException, InterruptedException {
    PriorityQueue<Candidate> sample =
        new PriorityQueue<>(Comparator.comparingDouble(Candidate::priority));
    // Seeded, so that asking twice gives one answer.
    SplittableRandom random = new SplittableRandom(0);
    double threshold = 0;
    try (TimelineCursor heads = view.timelines(null, null)) {
      while (heads.next()) {
        pace.work(Pace.TIMELINE_BYTES);
        TimelineHead head = heads.head();
        double ids = (double) head.lastSequenceId() - head.trimmedThrough();
        double weight = Math.max(1, Math.min(head.appendedCount(), ids));
        sample.add(new Candidate(heads.key(), weight, weight / (1 - random.nextDouble())));
        if (sample.size() > timelines) {
          threshold = Math.max(threshold, sample.remove().priority());
        }
      }
    }
    Amounts sum = Amounts.NONE;
    for (Candidate one : sample) {
      Amounts amounts = TimelineSurvey.of(view, one.timeline(), limits, clock.millis(), pace);
      sum = sum.plus(amounts, Math.max(1, threshold / one.weight()));
    }
    return sum;
  }
}
