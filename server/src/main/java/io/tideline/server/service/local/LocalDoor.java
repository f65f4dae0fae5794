package io.tideline.server.service.local;

import com.google.common.collect.MapMaker;
import com.google.protobuf.Descriptors;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.Store;
import io.tideline.server.access.Caller;
import io.tideline.server.access.Doorkeeper;
import io.tideline.server.access.MethodRule;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.service.call.ObjectSize;
import io.tideline.server.service.routing.StoreProtos;
import io.tideline.server.service.rpc.CallRunner;
import io.tideline.server.service.rpc.ServedMethod;
import io.tideline.server.service.rpc.UnaryMethod;
import io.tideline.server.trace.Trace;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Opens {@link LocalCalls} for the requests of an adapter.
 *
 * <p>Threading: safe for many threads.
 */
public final class LocalDoor {

  /** A public unary method. */
  record Method(MethodRule rule, ServedMethod<?> served, ObjectSize replySize) {}

  final CallRunner runner;
  final Doorkeeper doorkeeper;
  private final Catalog catalog;

  /** By full name. */
  private final Map<String, Method> methods = new HashMap<>();

  /** By identity, as long as the catalog has the descriptor. */
  private final Map<StoreDescriptor, Store> described = new MapMaker().weakKeys().makeMap();

  /**
   * @param services what the node serves by gRPC
   */
  public LocalDoor(
      List<ServerServiceDefinition> services,
      CallRunner runner,
      Doorkeeper doorkeeper,
      Catalog catalog) {
    this.runner = runner;
    this.doorkeeper = doorkeeper;
    this.catalog = catalog;
    services.forEach(service -> service.getMethods().forEach(this::addIfPublic));
  }

  private void addIfPublic(ServerMethodDefinition<?, ?> bound) {
    MethodDescriptor<?, ?> method = bound.getMethodDescriptor();
    MethodRule rule = MethodRule.of(method);
    if (rule.audience() == MethodRule.Audience.ACCOUNTS
        && bound.getServerCallHandler() instanceof UnaryMethod unary) {
      var schema = (ProtoMethodDescriptorSupplier) method.getSchemaDescriptor();
      Descriptors.Descriptor reply =
          Objects.requireNonNull(schema).getMethodDescriptor().getOutputType();
      methods.put(
          method.getFullMethodName(), new Method(rule, unary.served(), ObjectSize.of(reply)));
    }
  }

  /**
   * Begins a request. It checks nothing yet, and does not block.
   *
   * @param caller whom the adapter has authenticated; an open node does not look at it
   * @param remote the caller's address; null if there is none
   * @param traceparent null if there is none; an invalid one is ignored
   */
  public LocalRequest open(
      Caller caller,
      @Nullable SocketAddress remote,
      Deadline deadline,
      @Nullable String traceparent) {
    return new LocalRequest(
        this, caller, remote, deadline, traceparent == null ? null : Trace.parse(traceparent));
  }

  Method method(MethodDescriptor<?, ?> method) {
    Method found = methods.get(method.getFullMethodName());
    if (found == null) {
      throw new IllegalArgumentException(
          method.getFullMethodName() + " is not a public method with one reply");
    }
    return found;
  }

  /** As this node knows it. The caller's right must have been checked. */
  Optional<Store> findStore(String name) {
    return catalog.find(name).map(store -> described.computeIfAbsent(store, StoreProtos::store));
  }
}
