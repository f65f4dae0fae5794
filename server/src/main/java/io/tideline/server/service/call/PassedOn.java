package io.tideline.server.service.call;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Metadata;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.ReplicaDescriptor;
import io.tideline.server.replica.Partition;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Which writes of a call other nodes have decided. The reply's trailers say so, and the client can
 * go to those nodes the next time.
 *
 * <p>Threading: confined to the call's.
 */
final class PassedOn {

  private static final Metadata.Key<String> PASSED_ON =
      Metadata.Key.of("tideline-passed-on", Metadata.ASCII_STRING_MARSHALLER);

  /** A {@link PartitionDescriptor}. */
  private static final Metadata.Key<byte[]> ROUTE =
      Metadata.Key.of("tideline-route-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /** Clients and proxies take 8 KiB of trailers, and two bounds may have as much. */
  private static final int ROUTE_BYTES_MAX = 2 << 10;

  private @Nullable Partition first;
  private boolean toSeveral;

  /** Notes where the call is about to write. */
  void writesTo(Partition partition) {
    if (partition.leads()) {
      return;
    }
    if (first == null) {
      first = partition;
    } else {
      toSeveral |= first.partitionId() != partition.partitionId();
    }
  }

  /** Forgets it: the call begins anew. */
  void clear() {
    first = null;
    toSeveral = false;
  }

  /** Of a reply. */
  Metadata trailers() {
    Metadata trailers = new Metadata();
    if (first != null) {
      trailers.put(PASSED_ON, "1");
      route(first).ifPresent(route -> trailers.put(ROUTE, route.toByteArray()));
    }
    return trailers;
  }

  /** The same as fields of a reply on a stream. */
  MultiplexReply fields() {
    if (first == null) {
      return MultiplexReply.getDefaultInstance();
    }
    MultiplexReply.Builder fields = MultiplexReply.newBuilder().setPassedOn(true);
    route(first).ifPresent(fields::setRoute);
    return fields.build();
  }

  private Optional<PartitionDescriptor> route(Partition partition) {
    return partition
        .route()
        .filter(route -> !toSeveral)
        .map(PassedOn::describe)
        .filter(route -> route.getSerializedSize() <= ROUTE_BYTES_MAX);
  }

  private static PartitionDescriptor describe(Partition.Route route) {
    return PartitionDescriptor.newBuilder()
        .setPartitionId(route.partition().partitionId())
        .setStore(route.store())
        .setStartKey(UnsafeByteOperations.unsafeWrap(route.partition().start()))
        .setEndKey(UnsafeByteOperations.unsafeWrap(route.partition().end()))
        .setMembershipVersion(route.partition().membershipVersion())
        .setRangeVersion(route.partition().rangeVersion())
        .setLeaderNodeId(route.leaderId())
        .addReplicas(
            ReplicaDescriptor.newBuilder()
                .setNodeId(route.leaderId())
                .setGrpcAddress(route.leaderAddress()))
        .build();
  }
}
