package io.tideline.server.cluster;

import io.grpc.ManagedChannel;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.TellTimeRequest;
import io.tideline.proto.internal.v1.TellTimeResponse;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Asks other nodes for the newest cluster version that their programs support. Nothing is
 * remembered, because a stopped node may return with an older program.
 */
public final class PeerVersions {

  /** A new connection to a node that may be busy starting. */
  private static final long ANSWER_MILLIS = 3_000;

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
    Broadcast.Outcomes<Integer> others =
        Broadcast.ask(members.others(), this::ask).whenDone().join();
    SortedMap<String, OptionalInt> told = new TreeMap<>();
    others.answers().forEach((nodeId, version) -> told.put(nodeId, OptionalInt.of(version)));
    others.failedIds().forEach(nodeId -> told.put(nodeId, OptionalInt.empty()));
    return told;
  }

  /** Over a new connection: the usual one refuses calls for a second after it has failed. */
  private CompletableFuture<Integer> ask(Member member) {
    ManagedChannel channel = channels.openForOneCall(member);
    long millis = ANSWER_MILLIS + members.transport().handshakeMillis();
    return Answers.of(
            ReplicaServiceGrpc.newFutureStub(channel)
                .withDeadlineAfter(millis, TimeUnit.MILLISECONDS)
                .tellTime(TellTimeRequest.getDefaultInstance()),
            TellTimeResponse::getSupportedVersion)
        .whenComplete((_, _) -> channel.shutdownNow());
  }
}
