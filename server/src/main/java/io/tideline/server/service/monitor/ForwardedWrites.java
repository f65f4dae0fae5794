package io.tideline.server.service.monitor;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.WriteRequest;
import io.tideline.proto.internal.v1.WriteResponse;
import io.tideline.proto.v1.SlowCall;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.cluster.ReplicaWrites;
import io.tideline.server.slowlog.CallKind;
import io.tideline.server.slowlog.CallWatch;
import io.tideline.server.slowlog.Phase;
import io.tideline.server.slowlog.SlowLog;
import io.tideline.server.trace.Trace;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Measures the writes that other nodes forward to this one. Their own slow logs can only say that
 * they have waited for this node.
 */
public final class ForwardedWrites implements ServerInterceptor {

  private static final String METHOD = "ReplicaService/Write";

  private final SlowLog log;
  private final Catalog catalog;

  public ForwardedWrites(SlowLog log, Catalog catalog) {
    this.log = log;
    this.catalog = catalog;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String name = call.getMethodDescriptor().getFullMethodName();
    if (!name.equals(ReplicaServiceGrpc.getWriteMethod().getFullMethodName())) {
      return next.startCall(call, headers);
    }
    Write<Q, R> write = new Write<>(call);
    return new SimpleForwardingServerCallListener<>(next.startCall(write, headers)) {
      @Override
      public void onMessage(Q message) {
        // The cluster's own commands, such as splits, may wait by design.
        if (message instanceof WriteRequest request && !request.getInternal()) {
          write.partitionId = request.getPartitionId();
          write.requestBytes = request.getSerializedSize();
          write.isOpen.set(true);
        }
        super.onMessage(message);
      }

      @Override
      public void onHalfClose() {
        write.watch.end(Phase.QUEUE);
        write.watch.wrap(super::onHalfClose).run();
      }

      @Override
      public void onCancel() {
        write.end(Status.Code.CANCELLED, 0);
        super.onCancel();
      }
    };
  }

  private final class Write<Q, R> extends SimpleForwardingServerCall<Q, R> {
    final CallWatch watch = log.watch(CallKind.WRITE);
    final @Nullable Trace trace = Trace.current();

    /** Publishes the fields below. */
    final AtomicBoolean isOpen = new AtomicBoolean();

    long partitionId;
    int requestBytes;

    Write(ServerCall<Q, R> call) {
      super(call);
    }

    @Override
    public void sendMessage(R message) {
      if (message instanceof WriteResponse response) {
        end(ReplicaWrites.statusOf(response), response.getSerializedSize());
      }
      super.sendMessage(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      end(status.getCode(), 0);
      super.close(status, trailers);
    }

    void end(Status.Code code, int replyBytes) {
      if (!isOpen.getAndSet(false) || !log.isSlow(CallKind.WRITE, watch)) {
        return;
      }
      catalog.storeOf(partitionId).ifPresent(it -> watch.usesStore(it.storeId(), it.name()));
      watch.usesPartition(partitionId);
      log.add(
          watch,
          SlowCall.newBuilder()
              .setMethod(METHOD)
              .setStatus(code.name())
              .setTraceId(trace == null ? "" : trace.id())
              .setRequestBytes(requestBytes)
              .setReplyBytes(replyBytes)
              .build());
    }
  }
}
