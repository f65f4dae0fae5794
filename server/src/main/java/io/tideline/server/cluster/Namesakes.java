package io.tideline.server.cluster;

import io.grpc.ConnectivityState;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.FitToLeadRequest;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.JoinResponse;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the other members whether a node with this one's id runs. That comes before this one tells
 * them its address, for they would take it for the same node that has moved, and before it listens.
 */
final class Namesakes {

  /** The first call of a cold JVM, and that of the asked member to a machine that may be off. */
  private static final long ANSWER_MILLIS = 3_000;

  /** After the first "no", for the others: that member may only be unable to reach the node. */
  private static final long REST_MILLIS = 300;

  /** For a node that runs, even on a busy machine; less than the one that asks waits. */
  private static final long PROBE_MILLIS = 2_000;

  private static final Logger LOG = LoggerFactory.getLogger(Namesakes.class);

  private Namesakes() {}

  /** As {@link Peers#namesake}. */
  static Optional<String> ask(Members members, PeerChannels channels) {
    JoinRequest question =
        JoinRequest.newBuilder()
            .setStarting(true)
            .setSupportedVersion(ClusterVersion.NEWEST.number())
            // So a build that does not know this question only answers, and enters no node.
            .setConfigured(true)
            .setNode(ClusterNode.newBuilder().setNodeId(members.self().nodeId()))
            .build();
    long millis = ANSWER_MILLIS + members.transport().handshakeMillis();
    CompletableFuture<String> verdict = new CompletableFuture<>();
    Broadcast<Void> asked =
        Broadcast.ask(
            members.others(),
            member ->
                Answers.of(
                        ReplicaServiceGrpc.newFutureStub(channels.to(member))
                            .withDeadlineAfter(millis, TimeUnit.MILLISECONDS)
                            .join(question),
                        JoinResponse::getDismissal)
                    .thenAccept(why -> note(why, verdict)));
    var _ = asked.whenDone().thenRun(() -> verdict.complete(""));
    return Optional.of(verdict.join()).filter(why -> !why.isEmpty());
  }

  private static void note(String why, CompletableFuture<String> verdict) {
    if (why.isEmpty()) {
      var _ = verdict.completeOnTimeout(why, REST_MILLIS, TimeUnit.MILLISECONDS);
    } else {
      verdict.complete(why);
    }
  }

  /**
   * As {@link Peers#runs}. Over a new connection, for the usual one may wait to be made again; and
   * over that if it stands, for the member's name may lead to another machine by now.
   */
  static boolean runs(Member member, Members members, PeerChannels channels) {
    long millis = PROBE_MILLIS + members.transport().handshakeMillis();
    ManagedChannel usual = channels.to(member);
    ManagedChannel fresh = channels.openForOneCall(member);
    // The end of the call that asks says nothing about the member.
    Context own = Context.current().fork();
    Context asking = own.attach();
    try {
      CompletableFuture<Boolean> anew = answers(member, fresh, millis);
      if (usual.getState(false) != ConnectivityState.READY) {
        return anew.join();
      }
      CompletableFuture<Boolean> standing = answers(member, usual, millis);
      return anew.applyToEither(standing, Function.identity()).join()
          || anew.join()
          || standing.join();
    } finally {
      own.detach(asking);
      fresh.shutdownNow();
    }
  }

  private static CompletableFuture<Boolean> answers(
      Member member, ManagedChannel channel, long millis) {
    // Of partition 0, the catalog, which every node has.
    return Answers.of(
            ReplicaServiceGrpc.newFutureStub(channel)
                .withDeadlineAfter(millis, TimeUnit.MILLISECONDS)
                .fitToLead(FitToLeadRequest.getDefaultInstance()),
            _ -> true)
        .exceptionally(
            error -> {
              LOG.debug("node {} does not say how it is", member.nodeId(), error);
              // So says one whose catalog is being repaired. Anything else may be another program.
              return Status.fromThrowable(error).getCode() == Status.Code.NOT_FOUND;
            });
  }
}
