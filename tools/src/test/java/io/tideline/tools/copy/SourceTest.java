package io.tideline.tools.copy;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Any;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.DescribeStoreResponse;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.GetNodeStatusRequest;
import io.tideline.proto.v1.GetNodeStatusResponse;
import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.ReadMemberExtrasRequest;
import io.tideline.proto.v1.ReadMemberExtrasResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.tools.Main;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.TestSurroundings;
import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A source below cluster version 0.7 is refused before anything is read or written. */
@NullMarked
final class SourceTest {

  @ParameterizedTest
  @ValueSource(strings = {"store copy notes", "messenger copy chat"})
  void aNodeOfAnOlderReleaseIsRefused(String command) throws Exception {
    assertRefused(command, "0.6.0", Status.UNIMPLEMENTED.asRuntimeException());
  }

  @ParameterizedTest
  @ValueSource(strings = {"store copy notes", "messenger copy chat --prepare"})
  void aClusterThatIsNotFinalizedIsRefused(String command) throws Exception {
    assertRefused(command, "0.7.0", featureNotActive());
  }

  private static void assertRefused(String command, String version, StatusRuntimeException answer)
      throws Exception {
    Server source =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(new Admin(version))
            .addService(new Stores())
            .addService(new History(answer))
            .build()
            .start();
    try {
      String endpoint = "127.0.0.1:" + source.getPort();
      String line = command + " --timeout 1m --from " + endpoint + " --endpoint " + endpoint;
      TestSurroundings surroundings = new TestSurroundings();

      assertThat(Main.execute(surroundings.context(), line.split(" "))).isEqualTo(ExitCode.FAILED);
      assertThat(surroundings.err())
          .contains(endpoint + " has a cluster version below 0.7", "Upgrade the source");
    } finally {
      source.shutdownNow().awaitTermination();
    }
  }

  private static StatusRuntimeException featureNotActive() {
    ErrorDetail detail =
        ErrorDetail.newBuilder().setReason(ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE).build();
    UnknownFieldSet.Field details =
        UnknownFieldSet.Field.newBuilder()
            .addLengthDelimited(Any.pack(detail).toByteString())
            .build();
    Metadata trailers = new Metadata();
    trailers.put(
        Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER),
        // Field 3 of google.rpc.Status has the details.
        UnknownFieldSet.newBuilder().addField(3, details).build().toByteArray());
    return Status.FAILED_PRECONDITION.asRuntimeException(trailers);
  }

  private static final class Admin extends AdminServiceGrpc.AdminServiceImplBase {
    private final String version;

    Admin(String version) {
      this.version = version;
    }

    @Override
    public void getNodeStatus(
        GetNodeStatusRequest request, StreamObserver<GetNodeStatusResponse> reply) {
      reply.onNext(GetNodeStatusResponse.newBuilder().setVersion(version).build());
      reply.onCompleted();
    }
  }

  private static final class Stores extends StoreServiceGrpc.StoreServiceImplBase {
    @Override
    public void describeStore(
        DescribeStoreRequest request, StreamObserver<DescribeStoreResponse> reply) {
      DescribeStoreResponse.Builder described = DescribeStoreResponse.newBuilder();
      described
          .getStoreBuilder()
          .setName(request.getName())
          .getOptionsBuilder()
          .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE);
      reply.onNext(described.build());
      reply.onCompleted();
    }
  }

  private static final class History extends HistoryServiceGrpc.HistoryServiceImplBase {
    private final StatusRuntimeException answer;

    History(StatusRuntimeException answer) {
      this.answer = answer;
    }

    @Override
    public void readMemberExtras(
        ReadMemberExtrasRequest request, StreamObserver<ReadMemberExtrasResponse> reply) {
      reply.onError(answer);
    }
  }
}
