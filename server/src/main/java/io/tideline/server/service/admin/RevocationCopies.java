package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_BACKUP_FAILED;

import io.tideline.proto.internal.v1.AccessChange;
import io.tideline.proto.internal.v1.AlterIssuer;
import io.tideline.proto.internal.v1.CatchUpRequest;
import io.tideline.proto.internal.v1.CatchUpResponse;
import io.tideline.proto.internal.v1.NodeAccessServiceGrpc;
import io.tideline.server.backup.create.AccessMirror;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.erasure.UsedTargets;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Failure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Lets a change that takes access away succeed only once the backup targets have it. Otherwise a
 * restore into a new cluster would undo it. Holds no state.
 */
public record RevocationCopies(
    Catalog catalog, Members members, PeerCalls peers, AccessMirror mirror) {

  /** The targets get this part of a call's time, so that the answer can name a slow one. */
  private static final long WAIT_DIVISOR = 4;

  /** What another node needs beside that wait. */
  private static final long ANSWER_MILLIS = 1_000;

  /** Call it after the change is made. It does not wait for one that only gives. */
  void require(AccessChange change, CallContext context) throws InterruptedException {
    if (takesAway(change)) {
      require(context);
    }
  }

  /** Waits until the targets have all that this node's catalog has revoked. */
  void require(CallContext context) throws InterruptedException {
    List<String> targets = AccessMirror.targetsOf(catalog.image());
    if (targets.isEmpty()) {
      return;
    }
    long millis = Math.max(1, context.millisLeft() / WAIT_DIVISOR);
    Broadcast<byte[]> asked =
        Broadcast.call(
            members.others(),
            peers,
            NodeAccessServiceGrpc.getCatchUpMethod(),
            CatchUpRequest.newBuilder().setTargetsWaitMs(millis).build(),
            millis + ANSWER_MILLIS);
    List<CatchUpResponse> answers = new ArrayList<>(List.of(mirror.await(millis)));
    answers.addAll(asked.await().parse(CatchUpResponse::parseFrom).answers().values());

    // One name may be another folder on each node, so any failure counts.
    Map<String, String> missed = new HashMap<>();
    answers.forEach(answer -> missed.putAll(answer.getMissedTargetsMap()));
    for (String target : targets) {
      if (answers.stream().noneMatch(answer -> answer.getUpdatedTargetsList().contains(target))) {
        missed.putIfAbsent(target, "the node that has used it is away");
      }
    }
    if (!missed.isEmpty()) {
      throw Failure.of(
              ERROR_REASON_BACKUP_FAILED,
              "the change is made and in force, but a restore could undo it: %s. The nodes keep trying"
                  .formatted(UsedTargets.describeMissed(missed)))
          .toException();
    }
  }

  /** This node's answer to another, once its catalog is current. */
  CatchUpResponse answer(CatchUpRequest request, CallContext context) throws InterruptedException {
    return request.getTargetsWaitMs() <= 0
        ? CatchUpResponse.getDefaultInstance()
        : mirror.await(Math.min(request.getTargetsWaitMs(), context.millisLeft()));
  }

  private static boolean takesAway(AccessChange change) {
    AlterIssuer issuer = change.getAlterIssuer();
    return change.hasDropAccount()
        || change.hasRevokeToken()
        || change.hasRevokeAccessKey()
        || change.getAlterAccount().getRevokeCount() > 0
        || change.hasDropIssuer()
        || change.hasRevokeUser()
        || issuer.getRemoveKeyIdsCount() > 0
        || issuer.hasPolicy()
        || issuer.getTtlMaxMs() != 0;
  }
}
