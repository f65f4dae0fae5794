package io.tideline.server.cluster;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import io.tideline.lsm.RangeHash;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.FitToLeadRequest;
import io.tideline.proto.internal.v1.FitToLeadResponse;
import io.tideline.proto.internal.v1.HashRequest;
import io.tideline.proto.internal.v1.HashResponse;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.JoinResponse;
import io.tideline.proto.internal.v1.MakeMergedRequest;
import io.tideline.proto.internal.v1.MakeMergedResponse;
import io.tideline.proto.internal.v1.NodeReport;
import io.tideline.proto.internal.v1.OfferSnapshotRequest;
import io.tideline.proto.internal.v1.OfferSnapshotResponse;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.ReportAnswer;
import io.tideline.proto.internal.v1.ShowSealRequest;
import io.tideline.proto.internal.v1.ShowSealResponse;
import io.tideline.proto.internal.v1.TellTimeRequest;
import io.tideline.proto.internal.v1.TellTimeResponse;
import io.tideline.proto.internal.v1.WriteRequest;
import io.tideline.proto.internal.v1.WriteResponse;
import io.tideline.server.command.Command;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.ReplicaFitness;
import io.tideline.server.slowlog.CallWatch;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;

/** What other nodes ask of this one's replicas. gRPC calls it on threads that may block. */
final class ReplicaCalls extends ReplicaServiceGrpc.ReplicaServiceImplBase {

  private final LongFunction<Optional<PartitionReplica>> replicas;
  private final ReplicaWrites writes;
  private final Members members;
  private final ClusterClock clock;
  private final Joins joins;
  private final LoadReceiver load;
  private final Merges merges;
  private final HeartbeatReceiver heartbeats;

  ReplicaCalls(
      LongFunction<Optional<PartitionReplica>> replicas,
      ReplicaWrites writes,
      Members members,
      ClusterClock clock,
      Joins joins,
      LoadReceiver load,
      Merges merges) {
    this.replicas = replicas;
    this.writes = writes;
    this.members = members;
    this.clock = clock;
    this.joins = joins;
    this.load = load;
    this.merges = merges;
    this.heartbeats = new HeartbeatReceiver(members);
  }

  @Override
  public void tellTime(TellTimeRequest request, StreamObserver<TellTimeResponse> answer) {
    boolean isStale = heartbeats.receive(request);
    answer.onNext(
        TellTimeResponse.newBuilder()
            .setTimeMs(clock.machineMillis())
            .setOldData(isStale)
            .setSupportedVersion(ClusterVersion.NEWEST.number())
            .build());
    answer.onCompleted();
  }

  @Override
  public void join(JoinRequest request, StreamObserver<JoinResponse> answer) {
    try {
      answer.onNext(joins.join(request));
      answer.onCompleted();
    } catch (StatusException e) {
      answer.onError(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      answer.onError(Status.UNAVAILABLE.withDescription("the node stops").asException());
    }
  }

  @Override
  public void report(NodeReport report, StreamObserver<ReportAnswer> observer) {
    Optional<ReportAnswer> answer = load.report(report);
    if (answer.isPresent()) {
      observer.onNext(answer.get());
      observer.onCompleted();
    } else {
      observer.onError(
          Status.UNAVAILABLE
              .withDescription(members.self().nodeId() + " does not lead the catalog")
              .asException());
    }
  }

  @Override
  public void write(WriteRequest request, StreamObserver<WriteResponse> answer) {
    List<Command> commands;
    try {
      commands = ReplicaWrites.commandsOf(request);
    } catch (FormatException e) {
      answer.onError(
          Status.INVALID_ARGUMENT.withDescription(e.getMessage()).withCause(e).asException());
      return;
    }
    var _ =
        writes
            .write(request, commands, CallWatch.current())
            .whenComplete(
                (done, error) -> {
                  if (error == null) {
                    answer.onNext(done);
                    answer.onCompleted();
                  } else {
                    answer.onError(Status.INTERNAL.withCause(error).asException());
                  }
                });
  }

  @Override
  public void hash(HashRequest request, StreamObserver<HashResponse> answer) {
    Optional<PartitionReplica> replica = replicas.apply(request.getPartitionId());
    if (replica.isEmpty()) {
      answer.onError(
          Status.NOT_FOUND
              .withDescription("no replica of partition " + request.getPartitionId() + " is here")
              .asException());
      return;
    }
    try {
      RangeHash hash = replica.get().contentHash();
      answer.onNext(
          HashResponse.newBuilder()
              .setAppliedIndex(hash.state().position().index())
              .setHigh(hash.high())
              .setLow(hash.low())
              .setTimelines(hash.timelines())
              .setRows(hash.rows())
              .setRecords(hash.records())
              .build());
      answer.onCompleted();
    } catch (IOException | RuntimeException e) {
      answer.onError(
          Status.UNAVAILABLE.withDescription("not hashed: " + e).withCause(e).asException());
    }
  }

  @Override
  public void offerSnapshot(
      OfferSnapshotRequest request, StreamObserver<OfferSnapshotResponse> answer) {
    Optional<PartitionReplica> replica = replicas.apply(request.getPartitionId());
    if (replica.isEmpty()) {
      answer.onError(
          Status.NOT_FOUND
              .withDescription("no replica of partition " + request.getPartitionId() + " is here")
              .asException());
      return;
    }
    var _ =
        replica
            .get()
            .offerSnapshot(request.getSettleMs())
            .whenComplete(
                (offer, error) -> {
                  if (error == null) {
                    // Its reader withdraws it; one that is gone leaves it to become idle.
                    answer.onNext(OfferSnapshotResponse.newBuilder().setUri(offer.uri()).build());
                    answer.onCompleted();
                  } else {
                    answer.onError(
                        Status.UNAVAILABLE
                            .withDescription("no snapshot: " + error)
                            .withCause(error)
                            .asException());
                  }
                });
  }

  @Override
  public void fitToLead(FitToLeadRequest request, StreamObserver<FitToLeadResponse> answer) {
    replicas
        .apply(request.getPartitionId())
        .ifPresentOrElse(
            replica -> {
              answer.onNext(
                  FitToLeadResponse.newBuilder()
                      .setUnfit(ReplicaFitness.unfitToLead(replica))
                      .setIncomplete(ReplicaFitness.incomplete(replica))
                      .build());
              answer.onCompleted();
            },
            () ->
                answer.onError(
                    Status.NOT_FOUND
                        .withDescription(
                            "no replica of partition " + request.getPartitionId() + " is here")
                        .asException()));
  }

  @Override
  public void showSeal(ShowSealRequest request, StreamObserver<ShowSealResponse> answer) {
    replicas
        .apply(request.getPartitionId())
        .ifPresentOrElse(
            replica -> {
              ReplicaSeal seal = ReplicaSeal.of(replica);
              answer.onNext(
                  ShowSealResponse.newBuilder()
                      .setMergeId(seal.mergeId())
                      .setUnfit(seal.unfit())
                      .setDisk(seal.disk())
                      .setBytes(seal.bytes())
                      .setRoomBytes(seal.roomBytes())
                      .build());
              answer.onCompleted();
            },
            () ->
                answer.onError(
                    Status.NOT_FOUND
                        .withDescription(
                            "no replica of partition " + request.getPartitionId() + " is here")
                        .asException()));
  }

  @Override
  public void makeMerged(MakeMergedRequest request, StreamObserver<MakeMergedResponse> answer) {
    long id = request.getMergedPartitionId();
    var _ =
        merges
            .make(id)
            .whenComplete(
                (isThere, error) -> {
                  if (error == null && isThere) {
                    answer.onNext(MakeMergedResponse.getDefaultInstance());
                    answer.onCompleted();
                  } else {
                    answer.onError(
                        Status.UNAVAILABLE
                            .withDescription("partition " + id + " is not made here yet")
                            .withCause(error)
                            .asException());
                  }
                });
  }
}
