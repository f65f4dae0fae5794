package io.tideline.server.service.multiplex;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Status;
import io.tideline.lsm.MemoryOnly;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.WriteRequest;
import io.tideline.proto.internal.v1.WriteResponse;
import io.tideline.server.access.MethodRule;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.cluster.ReplicaWrites;
import io.tideline.server.command.Command;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.RequestReader;
import io.tideline.server.service.call.Write;
import io.tideline.server.service.call.WriteHandler;
import io.tideline.server.service.rpc.ServedMethod;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** Serves ReplicaService.Write on the stream of another node. Holds no state. */
record CarriedWrites(ReplicaWrites writes, Catalog catalog) implements WriteHandler<WriteRequest> {
  CarriedMethod method() {
    var method = ReplicaServiceGrpc.getWriteMethod();
    return new CarriedMethod(
        MethodRule.of(method),
        ServedMethod.of(
            method, RequestReader.of(WriteRequest.getDefaultInstance()), this, false, null),
        null);
  }

  @Override
  public Write<Reply> plan(WriteRequest request, CallContext context) throws FormatException {
    long partitionId = request.getPartitionId();
    List<Command> commands = ReplicaWrites.commandsOf(request);
    if (!writes.writesAtOnce(partitionId, commands)) {
      MemoryOnly.beforeWaiting();
    }
    catalog
        .storeOf(partitionId)
        .ifPresent(it -> context.watch().usesStore(it.storeId(), it.name()));
    context.watch().usesPartition(partitionId);
    context.giveUpRightOfWay(); // Deliveries may wait for a whole interval.
    return new Write<>() {
      private @Nullable CompletableFuture<WriteResponse> response;

      @Override
      public CompletableFuture<?> propose() {
        response = writes.write(request, commands, context.watch());
        return response;
      }

      /** No want of memory may hide what was written, so the reply reserves none. */
      @Override
      public Reply finish() throws InterruptedException, ExecutionException {
        return Reply.of(context.awaitWrite(Objects.requireNonNull(response)));
      }
    };
  }

  @Override
  public Status.Code slowLogStatus(Reply reply) {
    try {
      return ReplicaWrites.statusOf(
          WriteResponse.parser().parseFrom(reply.bytes(), 0, reply.size()));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("this node has encoded the reply", e);
    }
  }
}
