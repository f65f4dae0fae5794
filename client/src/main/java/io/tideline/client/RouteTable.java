package io.tideline.client;

import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.ReplicaDescriptor;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Which nodes hold and lead each partition of a store, by the newest that any node has said.
 * Immutable.
 *
 * <p>Nodes hear of changes at different times, so what they say is ordered by its epoch: the
 * partition's id, then the version of its members. A partition that takes the place of others has a
 * larger id than they, and so have those of a store that is created again.
 */
final class RouteTable {

  /** Nothing is known. */
  static final RouteTable EMPTY = new RouteTable(unknown());

  /** A range of timelines up to the next one: a partition, or what is left of a former one. */
  private record Piece(
      long partitionId,
      long membershipVersion,
      @Nullable ServerAddress leader,
      Set<ServerAddress> replicas) {

    static final Comparator<Piece> BY_EPOCH =
        Comparator.comparingLong(Piece::partitionId).thenComparingLong(Piece::membershipVersion);
  }

  /** By the first identifier of each; null stands for "from the first". */
  private final NavigableMap<@Nullable Identifier, Piece> pieces;

  private RouteTable(NavigableMap<@Nullable Identifier, Piece> pieces) {
    this.pieces = pieces;
  }

  private static NavigableMap<@Nullable Identifier, Piece> unknown() {
    NavigableMap<@Nullable Identifier, Piece> all =
        new TreeMap<>(Comparator.<Identifier>nullsFirst(Comparator.naturalOrder()));
    all.put(null, new Piece(0, 0, null, Set.of()));
    return all;
  }

  /**
   * This, with what a node says of some partitions, unless something newer is known.
   *
   * @return the same table if nothing was new
   * @throws IllegalArgumentException if a bound or an address cannot be read
   */
  RouteTable with(List<PartitionDescriptor> partitions) {
    NavigableMap<@Nullable Identifier, Piece> all = null;
    for (PartitionDescriptor partition : partitions) {
      Identifier start = bound(partition.getStartKey().toByteArray());
      Identifier end = bound(partition.getEndKey().toByteArray());
      Piece news = news(partition, all == null ? pieces : all, start, end);
      if (news != null) {
        all = all == null ? new TreeMap<>(pieces) : all;
        if (end != null) {
          all.put(end, at(all, end));
        }
        inside(all, start, end).clear();
        all.put(start, news);
      }
    }
    return all == null ? this : new RouteTable(all);
  }

  /** What stands for a partition's range from now on; null if that is known, or outdated. */
  private static @Nullable Piece news(
      PartitionDescriptor partition,
      NavigableMap<@Nullable Identifier, Piece> known,
      @Nullable Identifier start,
      @Nullable Identifier end) {
    Piece before = at(known, start);
    ServerAddress leader = leader(partition);
    // A node knows who leads only the partitions that it has copies of.
    boolean keepsLeader = leader == null && before.partitionId() == partition.getPartitionId();
    Piece told =
        new Piece(
            partition.getPartitionId(),
            partition.getMembershipVersion(),
            keepsLeader ? before.leader() : leader,
            voters(partition));
    boolean isOutdated =
        Piece.BY_EPOCH.compare(before, told) > 0
            || inside(known, start, end).values().stream()
                .anyMatch(other -> Piece.BY_EPOCH.compare(other, told) > 0);
    return isOutdated || told.equals(before) ? null : told;
  }

  private static Piece at(
      NavigableMap<@Nullable Identifier, Piece> pieces, @Nullable Identifier timeline) {
    return Objects.requireNonNull(pieces.floorEntry(timeline)).getValue();
  }

  /** Those that begin between two bounds. */
  private static NavigableMap<@Nullable Identifier, Piece> inside(
      NavigableMap<@Nullable Identifier, Piece> pieces,
      @Nullable Identifier start,
      @Nullable Identifier end) {
    return end == null ? pieces.tailMap(start, false) : pieces.subMap(start, false, end, false);
  }

  private static @Nullable Identifier bound(byte[] key) {
    return key.length == 0 ? null : EncodedIdentifier.decode(key);
  }

  private static @Nullable ServerAddress leader(PartitionDescriptor partition) {
    for (ReplicaDescriptor replica : partition.getReplicasList()) {
      if (replica.getNodeId().equals(partition.getLeaderNodeId())) {
        return ServerAddress.parse(replica.getGrpcAddress());
      }
    }
    return null;
  }

  /** A learner may still lack the data. */
  private static Set<ServerAddress> voters(PartitionDescriptor partition) {
    return partition.getReplicasList().stream()
        .filter(replica -> !replica.getLearner() && !replica.getGrpcAddress().isEmpty())
        .map(replica -> ServerAddress.parse(replica.getGrpcAddress()))
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Where the voting replicas of a timeline's partition listen; empty if that is not known. */
  Set<ServerAddress> replicasOf(Identifier timeline) {
    return at(pieces, timeline).replicas();
  }

  /** Where the known leaders and voting replicas listen. */
  Set<ServerAddress> nodes() {
    Set<ServerAddress> all = new HashSet<>();
    for (Piece piece : pieces.values()) {
      all.addAll(piece.replicas());
      if (piece.leader() != null) {
        all.add(piece.leader());
      }
    }
    return all;
  }

  /** Where the leader of a timeline's partition listens; null if that is not known. */
  @Nullable ServerAddress leaderOf(Identifier timeline) {
    return at(pieces, timeline).leader();
  }

  /** This, but for who leads the partition of a timeline. */
  RouteTable withoutLeaderOf(Identifier timeline) {
    Piece known = at(pieces, timeline);
    if (known.leader() == null) {
      return this;
    }
    NavigableMap<@Nullable Identifier, Piece> all = new TreeMap<>(pieces);
    all.put(
        all.floorKey(timeline),
        new Piece(known.partitionId(), known.membershipVersion(), null, known.replicas()));
    return new RouteTable(all);
  }
}
