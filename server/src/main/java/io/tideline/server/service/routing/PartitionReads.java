package io.tideline.server.service.routing;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.grpc.MethodDescriptor;
import io.tideline.lsm.ReadView;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.RouteHint;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import java.util.Objects;

/**
 * Reads one partition from any node. {@link ManyTimelines} and {@link Listing} read several.
 *
 * <p>Usually this node has a replica. It then waits for a view, runs the handler's function on it,
 * and closes it. Otherwise it forwards the request to a node that has one, and the same handler
 * runs the function there.
 *
 * <p>Invariants:
 *
 * <ol>
 *   <li>A call is forwarded at most once; see {@link Forwarding#isElsewhere}.
 *   <li>The view is closed however the function ends, so the result must not refer to it.
 *   <li>The function has no effect beside its result. An attempt on the network thread may end at
 *       any point, and the read then begins again.
 * </ol>
 *
 * <p>Holds no state.
 */
public record PartitionReads(Stores stores, Forwarding forwarding) {

  /** The part of a read that runs beside the replica. */
  public interface Local<R> {
    /**
     * @param reads gives the session token of the reply
     */
    R read(ReadView view, Reads reads) throws Exception;
  }

  /** Reads a timeline's partition. Another node's reply is passed through without being parsed. */
  public Reply encoded(
      StoreDescriptor store,
      byte[] key,
      MethodDescriptor<?, ?> method,
      Message request,
      CallContext context,
      Local<Reply> local)
      throws Exception {
    PartitionDescriptor placed = store.partitionOf(key);
    return forwarding.isElsewhere(placed, context)
        ? forwarding.read(placed, method, request, context)
        : here(stores.route(store, key), ReadOptions.getDefaultInstance(), context, local);
  }

  /** As above, for a request with a route hint and read options. A stale hint is refused first. */
  public Reply encoded(
      StoreDescriptor store,
      byte[] key,
      RouteHint hint,
      ReadOptions options,
      MethodDescriptor<?, ?> method,
      Message request,
      CallContext context,
      Local<Reply> local)
      throws Exception {
    Partition partition = stores.route(store, key, hint);
    PartitionDescriptor placed = store.partitionOf(key);
    return forwarding.isElsewhere(placed, context)
        ? forwarding.read(placed, method, request, context)
        : here(partition, options, context, local);
  }

  /** Reads the partition that has a key, for a caller that works on with the reply. */
  public <R extends Message> R parsed(
      StoreDescriptor store,
      byte[] key,
      MethodDescriptor<?, R> method,
      Message request,
      CallContext context,
      Local<R> local)
      throws Exception {
    PartitionDescriptor placed = store.partitionOf(key);
    return forwarding.isElsewhere(placed, context)
        ? forwarding.read(placed, method, request, parserOf(method), context)
        : here(stores.route(store, key), ReadOptions.getDefaultInstance(), context, local);
  }

  /**
   * Waits for a view of a replica on this node, for work that cannot move. The caller closes it.
   */
  public static ReadView view(Partition partition, CallContext context) throws Exception {
    return new Reads(ReadOptions.getDefaultInstance(), context).view(partition);
  }

  private static <R> R here(
      Partition partition, ReadOptions options, CallContext context, Local<R> local)
      throws Exception {
    Reads reads = new Reads(options, context);
    try (ReadView view = reads.view(partition)) {
      return local.read(view, reads);
    }
  }

  @SuppressWarnings("unchecked") // A message's parser makes messages of its own type.
  private static <R extends Message> Parser<R> parserOf(MethodDescriptor<?, R> method) {
    var marshaller = (MethodDescriptor.PrototypeMarshaller<R>) method.getResponseMarshaller();
    return (Parser<R>) Objects.requireNonNull(marshaller.getMessagePrototype()).getParserForType();
  }
}
