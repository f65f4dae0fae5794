package io.tideline.server.cluster;

import io.grpc.ManagedChannel;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.TellTimeRequest;
import io.tideline.proto.internal.v1.TellTimeResponse;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks other nodes for the newest cluster version that their programs support. Nothing is
 * remembered, because a stopped node may return with an older program.
 */
public final class PeerVersions {

  /** A new connection to a node that may be busy starting. */
  private static final long ANSWER_MILLIS = 3_000;

  private static final Logger LOG = LoggerFactory.getLogger(PeerVersions.class);

  private final Members members;
  private final PeerChannels channels;

  PeerVersions(Members members, PeerChannels channels) {
    this.members = members;
    this.channels = channels;
  }

  /**
   * Asks all other members, also those that do not serve yet. Blocks.
   *
   * @return the number of the version by node id; empty for a node that does not answer
   */
  public SortedMap<String, OptionalInt> ask() {
    Map<String, CompletableFuture<OptionalInt>> asked = new TreeMap<>();
    members.others().forEach(member -> asked.put(member.nodeId(), ask(member)));
    SortedMap<String, OptionalInt> told = new TreeMap<>();
    asked.forEach((nodeId, answer) -> told.put(nodeId, answer.join()));
    return told;
  }

  /** Over a new connection: the usual one refuses calls for a second after it has failed. */
  private CompletableFuture<OptionalInt> ask(Member member) {
    ManagedChannel channel = channels.openForOneCall(member);
    long millis = ANSWER_MILLIS + members.transport().handshakeMillis();
    return Answers.of(
            ReplicaServiceGrpc.newFutureStub(channel)
                .withDeadlineAfter(millis, TimeUnit.MILLISECONDS)
                .tellTime(TellTimeRequest.getDefaultInstance()),
            TellTimeResponse::getSupportedVersion)
        .thenApply(OptionalInt::of)
        .exceptionally(
            error -> {
              LOG.debug("node {} does not say which version it supports", member.nodeId(), error);
              return OptionalInt.empty();
            })
        .whenComplete((_, _) -> channel.shutdownNow());
  }
}
