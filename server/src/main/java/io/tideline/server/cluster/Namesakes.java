package io.tideline.server.cluster;

import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.JoinResponse;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the other members whether a node with this one's id runs. That comes before this one tells
 * them its address, for they would take it for the same node that has moved, and before it listens.
 */
final class Namesakes {

  /** The first call of a cold JVM, and that of the asked member to a machine that may be off. */
  private static final long ANSWER_MILLIS = 3_000;

  private static final Logger LOG = LoggerFactory.getLogger(Namesakes.class);

  private Namesakes() {}

  /** As {@link Peers#namesake}. */
  static Optional<String> ask(Members members, PeerChannels channels) {
    JoinRequest question =
        JoinRequest.newBuilder()
            .setStarting(true)
            .setNode(ClusterNode.newBuilder().setNodeId(members.self().nodeId()))
            .build();
    long millis = ANSWER_MILLIS + members.transport().handshakeMillis();
    CompletableFuture<String> first = new CompletableFuture<>();
    CompletableFuture<?>[] calls =
        members.others().stream()
            .map(
                member ->
                    Answers.of(
                            ReplicaServiceGrpc.newFutureStub(channels.to(member))
                                .withDeadlineAfter(millis, TimeUnit.MILLISECONDS)
                                .join(question),
                            JoinResponse::getDismissal)
                        .thenAccept(first::complete)
                        .exceptionally(
                            error -> {
                              LOG.debug("{} does not say who runs", member.nodeId(), error);
                              return null;
                            }))
            .toArray(CompletableFuture<?>[]::new);
    var _ = CompletableFuture.allOf(calls).thenRun(() -> first.complete(""));
    return Optional.of(first.join()).filter(why -> !why.isEmpty());
  }
}
