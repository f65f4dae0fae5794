package io.tideline.server.service.local;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.server.access.AccessRefusal;
import io.tideline.server.access.Caller;
import io.tideline.server.access.MethodRule;
import io.tideline.server.access.Permit;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.RequestMemory;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.rpc.ServedCall;
import io.tideline.server.service.rpc.ServedMethod;
import io.tideline.server.trace.Trace;
import java.net.SocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One request to an adapter, from {@link LocalDoor#open} until it is closed.
 *
 * <p>Threading: safe for many threads. {@link #cancel} and {@link #close} do not block.
 */
public final class LocalRequest implements LocalCalls, AutoCloseable {

  private final LocalDoor door;
  private final Caller caller;
  private final @Nullable SocketAddress remote;
  private final Deadline deadline;
  private final Context.CancellableContext lifetime;
  private final RequestMemory memory;
  private final Workers workers = new Workers();
  private final Part whole;

  LocalRequest(
      LocalDoor door,
      Caller caller,
      @Nullable SocketAddress remote,
      Deadline deadline,
      @Nullable Trace trace) {
    this.door = door;
    this.caller = caller;
    this.remote = remote;
    this.deadline = deadline;
    this.lifetime = (trace == null ? Context.ROOT : trace.addedTo(Context.ROOT)).withCancellation();
    this.memory =
        new RequestMemory(door.runner.memory(), door.doorkeeper.isOpen() ? null : caller.name());
    this.whole = new Part();
  }

  @Override
  public <Q extends Message, R extends Message> R call(MethodDescriptor<Q, R> method, Q request) {
    return whole.call(method, request);
  }

  @Override
  public <R extends Message> R callEncoded(MethodDescriptor<?, R> method, byte[] request) {
    return whole.callEncoded(method, request);
  }

  @Override
  public <T, R> List<R> mapConcurrently(List<T> items, Function<? super T, ? extends R> work) {
    return workers.map(items, work);
  }

  @Override
  public Scope scope() {
    return new Part();
  }

  @Override
  public Store store(String name) {
    door.runner.requireServing();
    MethodRule rule = door.method(StoreServiceGrpc.getDescribeStoreMethod()).rule();
    try {
      door.doorkeeper.requireStore(rule, caller, remote, name);
    } catch (AccessRefusal refusal) {
      throw CallErrors.toFailure(refusal).toException();
    }
    return door.findStore(name).orElseGet(() -> askForStore(name));
  }

  /** Other nodes may have to be asked, so it counts as a call. */
  private Store askForStore(String name) {
    DescribeStoreRequest request =
        DescribeStoreRequest.newBuilder()
            .setName(name)
            .setSelfOnly(true)
            .setWithoutPartitions(true)
            .build();
    Store told = call(StoreServiceGrpc.getDescribeStoreMethod(), request).getStore();
    return door.findStore(name).orElse(told);
  }

  @Override
  public void reserve(long bytes) {
    whole.reserve(bytes);
  }

  @Override
  public long remainingMillis() {
    return lifetime.isCancelled() ? 0 : Math.max(0, deadline.timeRemaining(TimeUnit.MILLISECONDS));
  }

  /** The caller has gone: long work ends, and no call begins. The memory stays counted. */
  public void cancel() {
    var _ = lifetime.cancel(null);
  }

  /** Ends the request and gives back its memory. Safe to call again. */
  @Override
  public void close() {
    cancel();
    memory.close();
  }

  /** Its context only tells when the request is over; no call is made with it. */
  private Pace newPace() {
    Context before = lifetime.attach();
    try {
      return new Pace(door.runner.newContext(deadline, Permit.OPEN));
    } finally {
      lifetime.detach(before);
    }
  }

  private CallContext admit(MethodRule rule) {
    // While it starts, the node's accounts are those of the last flush.
    door.runner.requireServing();
    Permit permit;
    try {
      permit = door.doorkeeper.admit(rule, caller, remote);
    } catch (AccessRefusal refusal) {
      throw CallErrors.toFailure(refusal).toException();
    }
    CallContext context = door.runner.newContext(deadline, permit);
    context.belongTo(memory);
    return context;
  }

  /** Carries a call in this thread. The caller gives back the memory of its context. */
  private Reply serve(ServedMethod<?> method, byte[] request, CallContext context) {
    ServedCall<?> call = new ServedCall<>(door.runner, method, context, remote);
    try {
      call.admit(request);
      Reply reply = call.run();
      call.succeed(reply);
      return reply;
    } catch (Exception e) {
      Failure told = call.fail(CallErrors.toFailure(e));
      CompletableFuture<Void> delay = call.delayOf(told);
      if (delay != null) {
        delay.join();
      }
      throw told.toException();
    } finally {
      call.finishWithTrace();
    }
  }

  private static <R extends Message> R parse(MethodDescriptor<?, R> method, Reply reply) {
    var marshaller = (PrototypeMarshaller<R>) method.getResponseMarshaller();
    R prototype = Objects.requireNonNull(marshaller.getMessagePrototype());
    try {
      return marshaller
          .getMessageClass()
          .cast(prototype.getParserForType().parseFrom(reply.bytes(), 0, reply.size()));
    } catch (InvalidProtocolBufferException defect) {
      throw CallErrors.toFailure(new IllegalStateException("an unreadable reply", defect))
          .toException();
    }
  }

  /** Holds the memory of its replies. */
  private final class Part implements Scope {
    private final RequestMemory.Part held = memory.newPart();

    /** Null until there is work. */
    private @Nullable Pace pace;

    @Override
    public void work(long bytes) {
      if (pace == null) {
        pace = newPace();
      }
      try {
        pace.work(bytes);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw CallErrors.toFailure(e).toException();
      }
    }

    @Override
    public <Q extends Message, R extends Message> R call(MethodDescriptor<Q, R> method, Q request) {
      return callEncoded(method, request.toByteArray());
    }

    @Override
    public <R extends Message> R callEncoded(MethodDescriptor<?, R> method, byte[] request) {
      LocalDoor.Method bound = door.method(method);
      Context before = lifetime.attach();
      try {
        CallContext context = admit(bound.rule());
        try {
          Reply reply = serve(bound.served(), request, context);
          held.keep(bound.replySize().measure(reply.bytes(), reply.size()));
          return parse(method, reply);
        } finally {
          context.releaseAll();
        }
      } finally {
        lifetime.detach(before);
      }
    }

    @Override
    public <T, R> List<R> mapConcurrently(List<T> items, Function<? super T, ? extends R> work) {
      return workers.map(items, work);
    }

    @Override
    public Scope scope() {
      return new Part();
    }

    @Override
    public Store store(String name) {
      return LocalRequest.this.store(name);
    }

    @Override
    public void reserve(long bytes) {
      held.reserve(bytes);
    }

    @Override
    public long remainingMillis() {
      return LocalRequest.this.remainingMillis();
    }

    @Override
    public void close() {
      if (pace != null) {
        pace.close();
      }
      held.release();
    }
  }
}
