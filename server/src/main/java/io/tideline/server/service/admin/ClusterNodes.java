package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;

import com.google.protobuf.Message;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.FileSizes;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerAdmin;
import io.tideline.server.partition.PartitionFailure;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.PartitionStatus.Role;
import io.tideline.server.replica.Replica;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.PartitionFailures;
import io.tideline.server.service.error.Texts;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;

/**
 * What calls about several nodes share: who answers, who has a partition, and passing a call on.
 */
public final class ClusterNodes {

  private final Catalog catalog;
  private final LocalReplicas localReplicas;
  private final Members members;
  private final PeerAdmin peers;

  public ClusterNodes(
      Catalog catalog, LocalReplicas localReplicas, Members members, PeerAdmin peers) {
    this.catalog = catalog;
    this.localReplicas = localReplicas;
    this.members = members;
    this.peers = peers;
  }

  String self() {
    return members.self().nodeId();
  }

  Member requireNode(String field, String nodeId) {
    return requireNode(members, field, nodeId);
  }

  /** The member that a field of a request names; any other name is refused. */
  public static Member requireNode(Members members, String field, String nodeId) {
    return members
        .byId(nodeId)
        .orElseThrow(
            () ->
                Check.refuse(
                    ERROR_REASON_OUT_OF_RANGE,
                    FieldPath.of(field),
                    nodeId,
                    members.ids().toString(),
                    "names \"%s\", which is no node of this cluster; its nodes are %s"
                        .formatted(
                            Texts.shorten(nodeId, Limits.ERROR_VALUE_CHARS_MAX), members.ids())));
  }

  Optional<Member> catalogLeader() {
    return localReplicas
        .partition(PartitionHost.CATALOG_PARTITION)
        .flatMap(Replica::leader)
        .flatMap(members::byId);
  }

  List<Member> holders(long partitionId) {
    if (partitionId == 0) {
      return members.all();
    }
    return catalog
        .storeOf(partitionId)
        .flatMap(
            store ->
                store.partitions().stream()
                    .filter(partition -> partition.partitionId() == partitionId)
                    .findFirst())
        .map(partition -> members.of(partition.replicas()))
        .orElseThrow(() -> PartitionFailures.notFound(partitionId).toException());
  }

  /** Ids of the nodes that answer, this one included. */
  public List<String> answering() throws InterruptedException {
    List<String> answering = new ArrayList<>(List.of(self()));
    answering.addAll(Broadcast.ask(members.others(), peers::describe).await().answers().keySet());
    return answering;
  }

  /**
   * Which nodes of these partitions do not answer, as the end of a sentence for people; empty text
   * if all do.
   */
  String silence(List<PartitionDescriptor> partitions) throws InterruptedException {
    List<Member> holders =
        members.others().stream()
            .filter(
                node -> partitions.stream().anyMatch(one -> one.members().mayBeOn(node.nodeId())))
            .toList();
    StringBuilder silence = new StringBuilder();
    for (String node : Broadcast.ask(holders, peers::describe).await().failedIds()) {
      silence.append("; node ").append(node).append(" does not answer: start it");
    }
    return silence.toString();
  }

  /** What a new copy takes, with indexes and with all of the tables that it shares. */
  record CopySize(long bytes, long coldBytes) {

    static CopySize of(long tableBytes, FileSizes files) {
      double coldShare =
          (double) files.getColdTableBytes()
              / Math.max(1, files.getHotTableBytes() + files.getColdTableBytes());
      return new CopySize(
          tableBytes + files.getHotIndexBytes() + files.getColdIndexBytes(),
          Math.round(coldShare * tableBytes) + files.getColdIndexBytes());
    }
  }

  /** As any copy tells; 0 if none does. */
  CopySize copySize(StoreDescriptor store, PartitionDescriptor partition)
      throws InterruptedException {
    long id = partition.partitionId();
    Optional<Replica> here = localReplicas.partition(id);
    if (here.isPresent()) {
      return CopySize.of(here.get().status().stats().tableBytes(), here.get().fileSizes());
    }
    for (Member holder : members.of(partition.replicas())) {
      for (PartitionStatus status :
          answer(peers.replicas(holder, store.name())).orElse(List.of())) {
        if (status.getPartition().getPartitionId() == id) {
          return CopySize.of(status.getTableBytes(), status.getFiles());
        }
      }
    }
    return new CopySize(0, 0);
  }

  /**
   * Refuses to change a partition whose only copy is FAILED: nobody would lead the change, or take
   * it back.
   *
   * @param field of the request, which names the partition
   * @param changed as in "cannot be moved"
   */
  void requireNoFailedOnlyCopy(StoreDescriptor store, long id, String field, String changed)
      throws InterruptedException {
    Optional<String> failure = failureOfOnlyCopy(store, id);
    if (failure.isPresent()) {
      throw Failure.of(
              ERROR_REASON_OUT_OF_RANGE,
              "partition %d cannot be %s while its only copy is FAILED: %s"
                  .formatted(
                      id,
                      changed,
                      failure.get().isEmpty() ? "the log of its node says why" : failure.get()))
          .withField(field)
          .toException();
    }
  }

  /**
   * Why the only copy of a partition could not be opened, or "" if it has stopped since; empty if
   * it runs, if there are more, or if its node does not tell.
   */
  private Optional<String> failureOfOnlyCopy(StoreDescriptor store, long id)
      throws InterruptedException {
    List<Member> holders =
        store.partition(id).map(found -> members.of(found.replicas())).orElse(List.of());
    if (holders.size() != 1) {
      return Optional.empty();
    }
    if (holders.getFirst().equals(members.self())) {
      boolean hasStopped =
          localReplicas
              .partition(id)
              .filter(copy -> copy.status().role() == Role.FAILED)
              .isPresent();
      return hasStopped
          ? Optional.of("")
          : localReplicas.failure(id).map(PartitionFailure::message);
    }
    return answer(peers.replicas(holders.getFirst(), store.name())).orElse(List.of()).stream()
        .filter(status -> status.getPartition().getPartitionId() == id)
        .filter(status -> status.getRole().equals("FAILED"))
        .map(PartitionStatus::getFailure)
        .findFirst();
  }

  /** What a node answered; empty if it did not. The calls have deadlines of their own. */
  static <T> Optional<T> answer(CompletableFuture<T> call) throws InterruptedException {
    try {
      return Optional.of(call.get());
    } catch (ExecutionException silent) {
      return Optional.empty();
    }
  }

  /** What another node answers about a partition. */
  static Reply passOn(
      Member member,
      long partitionId,
      CompletableFuture<? extends Message> call,
      CallContext context)
      throws Exception {
    return Reply.of(await(member, partitionId, call, context));
  }

  /** The same, for a caller that adds to it. */
  static <T> T await(
      Member member, long partitionId, CompletableFuture<T> call, CallContext context)
      throws Exception {
    try {
      return context.awaitRead(call);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof StatusRuntimeException told) {
        throw ErrorMapper.fromStatus(told)
            .map(Failure::toException)
            .orElseGet(
                () ->
                    PartitionFailures.unavailable(
                        partitionId,
                        "is on node "
                            + member.nodeId()
                            + ", which does not answer: "
                            + told.getStatus()));
      }
      throw e;
    }
  }

  /** Asks nodes with a replica in turn: any that is up can answer. */
  Reply passOn(
      List<Member> holders,
      long partitionId,
      Function<Member, CompletableFuture<? extends Message>> call,
      CallContext context)
      throws Exception {
    FailureException last = PartitionFailures.unavailable(partitionId, "has no replica");
    for (Member holder : holders) {
      if (holder.equals(members.self())) {
        continue;
      }
      try {
        return passOn(holder, partitionId, call.apply(holder), context);
      } catch (FailureException e) {
        if (ErrorMapper.code(e.failure().reason()) != Status.Code.UNAVAILABLE) {
          throw e;
        }
        last = e;
      }
    }
    throw last;
  }
}
