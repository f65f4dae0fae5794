package io.tideline.server.service.read;

import com.google.protobuf.ByteString;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.InspectRequest;
import io.tideline.proto.internal.v1.InspectResponse;
import io.tideline.proto.internal.v1.NodeRepairServiceGrpc;
import io.tideline.proto.v1.ReadConsistency;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.server.command.delivery.MemberStatus;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.Stores;
import java.util.List;
import java.util.Optional;

/** Reads what conversations know of one user, wherever their replicas are. Holds no state. */
public final class MemberStatuses {

  /** What the local replica has, without asking its leader. Other nodes answer linearizably. */
  public static final ReadOptions LOCAL =
      ReadOptions.newBuilder().setConsistency(ReadConsistency.READ_CONSISTENCY_SESSION).build();

  private final Stores stores;
  private final Forwarding forwarding;

  public MemberStatuses(Stores stores, Forwarding forwarding) {
    this.stores = stores;
    this.forwarding = forwarding;
  }

  /** Of 1 to 1,000 conversations, in their order; empty for one whose partition does not answer. */
  public List<Optional<MemberStatus>> read(
      StoreDescriptor store,
      List<byte[]> conversations,
      byte[] user,
      ReadOptions options,
      CallContext call)
      throws Exception {
    try (CallContext.Part part = call.part();
        ManyTimelines many =
            ManyTimelines.open(stores, forwarding, store, conversations, options, part.context())) {
      return many.answers(
          (partition, places) ->
              ask(partition, places.stream().map(many::key).toList(), user, part.context()),
          (view, place) -> {
            var _ = MemberStatus.read(view, many.key(place), user);
          },
          (view, place, _) -> Optional.of(MemberStatus.read(view, many.key(place), user)),
          _ -> Optional.empty());
    }
  }

  private List<Optional<MemberStatus>> ask(
      PartitionDescriptor partition, List<byte[]> conversations, byte[] user, CallContext context)
      throws Exception {
    InspectRequest.Builder request =
        InspectRequest.newBuilder().setPartitionId(partition.partitionId());
    for (byte[] conversation : conversations) {
      request
          .addProbesBuilder()
          .setConversation(ByteString.copyFrom(conversation))
          .setUser(ByteString.copyFrom(user));
    }
    return forwarding
        .read(
            partition,
            NodeRepairServiceGrpc.getInspectMethod(),
            request.build(),
            InspectResponse.parser(),
            context)
        .getFactsList()
        .stream()
        .map(facts -> Optional.of(MemberStatus.of(facts)))
        .toList();
  }
}
