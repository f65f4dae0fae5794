package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_BACKUP_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.MethodDescriptor;
import io.tideline.proto.v1.BackupServiceGrpc;
import io.tideline.proto.v1.DescribeBackupsRequest;
import io.tideline.proto.v1.DescribeBackupsResponse;
import io.tideline.proto.v1.StartBackupRequest;
import io.tideline.proto.v1.StartBackupResponse;
import io.tideline.server.backup.create.BackupOverview;
import io.tideline.server.backup.create.Backups;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** The calls about backups that any node takes, and that the node on duty decides. */
public final class BackupDutyCalls {

  private static final long PEER_MILLIS_MAX = 2_000;

  /** The node on duty, else the first with a target, else the first. */
  private static final Comparator<DescribeBackupsResponse> BEST_FIRST =
      Comparator.<DescribeBackupsResponse, Boolean>comparing(view -> !view.getOnDuty())
          .thenComparing(view -> view.getTarget().isEmpty())
          .thenComparing(DescribeBackupsResponse::getNodeId);

  /** A node that is behind names too few stores. */
  private static final Comparator<DescribeBackupsResponse> BY_LAST_BACKUP =
      Comparator.comparingLong(DescribeBackupsResponse::getLastBackupMs)
          .thenComparingInt(DescribeBackupsResponse::getStoresNotInBackupCount);

  private final Members members;
  private final PeerCalls calls;
  private final BackupOverview overview;
  private final Backups backups;

  public BackupDutyCalls(
      Members members, PeerCalls calls, BackupOverview overview, Backups backups) {
    this.members = members;
    this.calls = calls;
    this.overview = overview;
    this.backups = backups;
  }

  public Reply describe(DescribeBackupsRequest request, CallContext context)
      throws InterruptedException {
    return Reply.of(context.isForwarded() ? overview.describe() : ofCluster(context));
  }

  private DescribeBackupsResponse ofCluster(CallContext context) throws InterruptedException {
    Broadcast<byte[]> asked =
        Broadcast.ask(
            members.others(),
            other -> ask(other, BackupServiceGrpc.getDescribeBackupsMethod(), context));
    List<DescribeBackupsResponse> views = new ArrayList<>(List.of(overview.describe()));
    Broadcast.Outcomes<DescribeBackupsResponse> others =
        asked.await().parse(DescribeBackupsResponse::parseFrom);
    views.addAll(others.answers().values());
    DescribeBackupsResponse.Builder best = Collections.min(views, BEST_FIRST).toBuilder();
    DescribeBackupsResponse newest = Collections.max(views, BY_LAST_BACKUP);
    best.setLastBackupMs(newest.getLastBackupMs())
        .clearStoresNotInBackup()
        .addAllStoresNotInBackup(newest.getStoresNotInBackupList());
    for (DescribeBackupsResponse view : views) {
      if (!best.hasRunning() && view.hasRunning()) {
        best.setRunning(view.getRunning());
      }
    }
    return best.addAllSilentNodeIds(others.failedIds())
        .addAllTooOldNodeIds(others.tooOldIds())
        .build();
  }

  public Reply start(StartBackupRequest request, CallContext context)
      throws InterruptedException, InvalidProtocolBufferException {
    if (context.isForwarded()) {
      return Reply.of(startHere());
    }
    DescribeBackupsResponse cluster = ofCluster(context);
    Member maker = members.byId(cluster.getNodeId()).orElseThrow(() -> noTarget(cluster));
    return Reply.of(maker.equals(members.self()) ? startHere() : startOn(maker, context));
  }

  private StartBackupResponse startHere() {
    String self = members.self().nodeId();
    String target =
        backups.ownTarget().orElseThrow(() -> notStarted(self + " has no backup.target any more"));
    try {
      boolean isStarted = backups.startUnlessRunning(target);
      return StartBackupResponse.newBuilder()
          .setNodeId(self)
          .setTarget(target)
          .setAlreadyRunning(!isStarted)
          .build();
    } catch (IOException e) {
      throw notStarted(String.valueOf(e.getMessage()));
    }
  }

  private StartBackupResponse startOn(Member maker, CallContext context)
      throws InterruptedException, InvalidProtocolBufferException {
    try {
      return StartBackupResponse.parseFrom(
          ask(maker, BackupServiceGrpc.getStartBackupMethod(), context).get());
    } catch (ExecutionException e) {
      Optional<Failure> told =
          e.getCause() instanceof PeerCalls.PeerCallException failed
              ? ErrorMapper.fromStatus(failed.status())
              : Optional.empty();
      String silence =
          maker.nodeId() + " did not answer, and may have started the backup; try again";
      throw told.orElseGet(() -> Failure.of(ERROR_REASON_OUTCOME_UNKNOWN, silence)).toException();
    }
  }

  private CompletableFuture<byte[]> ask(
      Member node, MethodDescriptor<?, ?> method, CallContext context) {
    long millis = Math.min(PEER_MILLIS_MAX, context.millisLeft() / 2);
    return calls.call(node, method, new byte[0], millis, PeerCalls.NO_LIMIT);
  }

  private static FailureException noTarget(DescribeBackupsResponse cluster) {
    return notStarted(
        cluster.getSilentNodeIdsCount() == 0
            ? "no node has a backup.target; set one, and run 'tideline config reload'"
            : "no node that answers has a backup.target; there is no answer from "
                + String.join(", ", cluster.getSilentNodeIdsList()));
  }

  private static FailureException notStarted(String why) {
    return Failure.of(ERROR_REASON_BACKUP_FAILED, "no backup was started: " + why).toException();
  }
}
