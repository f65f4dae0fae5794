package io.tideline.server.recovery;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.GetGenerationRequest;
import io.tideline.proto.internal.v1.GetGenerationResponse;
import io.tideline.proto.internal.v1.ListCopiesRequest;
import io.tideline.proto.internal.v1.NodeCopies;
import io.tideline.proto.internal.v1.RecoverRequest;
import io.tideline.proto.internal.v1.RecoverResponse;
import io.tideline.proto.internal.v1.RecoveryServiceGrpc;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The calls of {@code RecoveryService}. gRPC runs them on threads that may block. */
public final class RecoveryCalls extends RecoveryServiceGrpc.RecoveryServiceImplBase {

  private static final Logger LOG = LoggerFactory.getLogger(RecoveryCalls.class);

  private final LocalCopies local;
  private final RecoveryCoordinator coordinator;

  public RecoveryCalls(LocalCopies local, RecoveryCoordinator coordinator) {
    this.local = local;
    this.coordinator = coordinator;
  }

  @Override
  public void recover(RecoverRequest request, StreamObserver<RecoverResponse> answer) {
    // A caller who hangs up must not make the other nodes look lost.
    Context own = Context.current().fork();
    Context calling = own.attach();
    try {
      answer.onNext(coordinator.recover(request));
      answer.onCompleted();
    } catch (StatusException e) {
      answer.onError(e);
    } catch (IOException e) {
      answer.onError(failed(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      answer.onError(Status.UNAVAILABLE.withDescription("the node stops").asException());
    } finally {
      own.detach(calling);
    }
  }

  @Override
  public void listCopies(ListCopiesRequest request, StreamObserver<NodeCopies> answer) {
    try {
      answer.onNext(local.list());
      answer.onCompleted();
    } catch (IOException e) {
      answer.onError(failed(e));
    }
  }

  @Override
  public void getGeneration(
      GetGenerationRequest request, StreamObserver<GetGenerationResponse> answer) {
    ClusterNodes nodes = local.catalog().image().nodes();
    GetGenerationResponse.Builder told =
        GetGenerationResponse.newBuilder()
            .setGeneration(nodes.getRecovery().getGeneration())
            .setLastIncarnation(nodes.getLastIncarnation());
    nodes.getNodesList().stream()
        .filter(node -> node.getNodeId().equals(request.getNodeId()))
        .forEach(told::setListed);
    answer.onNext(told.build());
    answer.onCompleted();
  }

  private StatusException failed(IOException cause) {
    LOG.warn("a step of a recovery has failed", cause);
    return Status.UNAVAILABLE
        .withDescription(local.members().self().nodeId() + ": " + cause.getMessage())
        .asException();
  }
}
