package io.tideline.client;

import io.tideline.proto.v1.ListPartitionsResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A listing of replicas with their hot and cold bytes. Immutable. */
public final class ReplicaSizes {

  private final ReplicaListing listing;
  private final Map<PartitionStatus, FileSizes> sizes = new HashMap<>();

  ReplicaSizes(ListPartitionsResponse reply) {
    List<PartitionStatus> replicas = new ArrayList<>();
    for (io.tideline.proto.v1.PartitionStatus told : reply.getPartitionsList()) {
      PartitionStatus replica = WireStores.fromWire(told);
      replicas.add(replica);
      if (told.hasFiles()) {
        sizes.put(replica, FileSizes.fromWire(told.getFiles()));
      }
    }
    listing = new ReplicaListing(replicas, reply.getSilentNodeIdsList());
  }

  /** The replicas, as {@link AdminClient#replicas} gives them. */
  public ReplicaListing listing() {
    return listing;
  }

  /** Of a replica in the listing; empty if it is not open, or its node is silent. */
  public Optional<FileSizes> of(PartitionStatus replica) {
    return Optional.ofNullable(sizes.get(replica));
  }
}
