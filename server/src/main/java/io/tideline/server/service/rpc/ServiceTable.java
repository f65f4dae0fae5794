package io.tideline.server.service.rpc;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.tideline.lsm.MemoryOnly;
import io.tideline.server.access.MethodRule;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.Marshallers;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.RefusalDelay;
import io.tideline.server.service.call.RequestReader;
import io.tideline.server.service.call.StreamHandler;
import io.tideline.server.service.call.Write;
import io.tideline.server.service.call.WriteHandler;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;

/**
 * Binds the methods of one service of the contract to handlers. Each method must have one, so that
 * none is forgotten.
 *
 * <p>An end user is served only by a handler that is bound for users, which keeps him to his
 * policy.
 */
@SuppressWarnings("varargs") // The arrays of options are only read.
public final class ServiceTable {

  private final ServiceDescriptor contract;
  private final CallRunner runner;
  private final boolean isRepeatable;
  private final Map<String, ServerCallHandler<InputStream, InputStream>> handlers = new HashMap<>();

  /**
   * @param isRepeatable as {@link ServedMethod} has it, for all methods
   */
  public ServiceTable(ServiceDescriptor contract, CallRunner runner, boolean isRepeatable) {
    this.isRepeatable = isRepeatable;
    this.contract = contract;
    this.runner = runner;
  }

  /** Binds a method with one request and one reply. */
  @SafeVarargs
  public final <Q extends Message> ServiceTable on(
      MethodDescriptor<Q, ?> method, Handler<Q> handler, Binding<Q>... options) {
    return bind(method, reader(method), handler, options);
  }

  /** Binds a write that needs no thread on a stream. The handler for end users gets one. */
  @SafeVarargs
  public final <Q extends Message> ServiceTable onWrite(
      MethodDescriptor<Q, ?> method, WriteHandler<Q> handler, Binding<Q>... options) {
    return bind(method, reader(method), handler, options);
  }

  /** The same for a write whose handlers take something else than its message. */
  @SafeVarargs
  public final <Q> ServiceTable onWrite(
      MethodDescriptor<?, ?> method,
      RequestReader<Q> reader,
      WriteHandler<Q> handler,
      Binding<Q>... options) {
    return bind(method, reader, handler, options);
  }

  @SafeVarargs
  private <Q> ServiceTable bind(
      MethodDescriptor<?, ?> method,
      RequestReader<Q> reader,
      Handler<Q> handler,
      Binding<Q>... options) {
    requireInContract(method);
    Handler<Q> forUsers = ServiceTable::refuseUser;
    boolean triesNetworkThread = false;
    RefusalDelay refusalDelay = null;
    for (Binding<Q> option : options) {
      switch (option) {
        case Binding.ForUsers<Q> users -> forUsers = users.handler();
        case Binding.NetworkThreadFirst<Q> _ -> triesNetworkThread = true;
        case Binding.DelayingRefusals<Q> refusals -> refusalDelay = refusals.delay();
      }
    }
    ServedMethod<Q> served =
        ServedMethod.of(method, reader, either(handler, forUsers), isRepeatable, refusalDelay);
    handlers.put(method.getFullMethodName(), new UnaryMethod(runner, served, triesNetworkThread));
    return this;
  }

  private static Reply refuseUser(Object request, CallContext context) {
    throw context.userPermit().notForUsers();
  }

  private static <Q> Handler<Q> either(Handler<Q> handler, Handler<Q> forUsers) {
    if (!(handler instanceof WriteHandler<Q> write)) {
      return (request, context) ->
          (context.isOfAUser() ? forUsers : handler).handle(request, context);
    }
    return (WriteHandler<Q>)
        (request, context) -> {
          if (!context.isOfAUser()) {
            return write.plan(request, context);
          }
          MemoryOnly.beforeWaiting();
          return Write.done(forUsers.handle(request, context));
        };
  }

  public <Q extends Message> ServiceTable onStream(
      MethodDescriptor<Q, ?> method, StreamHandler<Q> handler) {
    return onStream(
        method,
        handler,
        (request, context, out) -> {
          throw context.userPermit().notForUsers();
        });
  }

  public <Q extends Message> ServiceTable onStream(
      MethodDescriptor<Q, ?> method, StreamHandler<Q> handler, StreamHandler<Q> forUsers) {
    requireInContract(method);
    StreamHandler<Q> either =
        (request, context, out) ->
            (context.isOfAUser() ? forUsers : handler).open(request, context, out);
    handlers.put(
        method.getFullMethodName(),
        runner.streaming(MethodRule.of(method), reader(method), either));
    return this;
  }

  /** Binds a method with a stream in each direction. Its rule must keep end users out. */
  public ServiceTable onDuplex(MethodDescriptor<?, ?> method, DuplexStream.Opener opener) {
    requireInContract(method);
    handlers.put(method.getFullMethodName(), DuplexStream.handler(opener));
    return this;
  }

  private void requireInContract(MethodDescriptor<?, ?> method) {
    if (!contract.getMethods().contains(method)) {
      throw new IllegalArgumentException(
          method.getFullMethodName() + " is not a method of " + contract.getName());
    }
  }

  public ServerServiceDefinition build() {
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(contract.getName())
            .setSchemaDescriptor(contract.getSchemaDescriptor());
    Map<MethodDescriptor<InputStream, InputStream>, ServerCallHandler<InputStream, InputStream>>
        bound = new HashMap<>();
    for (MethodDescriptor<?, ?> method : contract.getMethods()) {
      MethodDescriptor<InputStream, InputStream> raw =
          method.toBuilder(Marshallers.STREAM, Marshallers.STREAM).build();
      var _ = MethodRule.of(method);
      descriptor.addMethod(raw);
      ServerCallHandler<InputStream, InputStream> handler = handlers.get(raw.getFullMethodName());
      if (handler == null) {
        throw new IllegalStateException(raw.getFullMethodName() + " has no handler");
      }
      bound.put(raw, handler);
    }
    ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(descriptor.build());
    bound.forEach(service::addMethod);
    return service.build();
  }

  @SuppressWarnings("unchecked")
  private static <Q extends Message> RequestReader<Q> reader(MethodDescriptor<?, ?> method) {
    var marshaller = (MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller();
    Object prototype = marshaller.getMessagePrototype();
    if (prototype == null) {
      throw new IllegalArgumentException(method.getFullMethodName() + " has no request type");
    }
    return RequestReader.of((Q) prototype);
  }
}
