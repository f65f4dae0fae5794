package io.tideline.tools;

import static io.tideline.proto.v1.IndexKind.INDEX_KIND_MESSAGES;
import static io.tideline.proto.v1.IndexKind.INDEX_KIND_META;
import static io.tideline.proto.v1.IndexState.INDEX_STATE_BUILDING;
import static io.tideline.proto.v1.IndexState.INDEX_STATE_FAILED;
import static io.tideline.proto.v1.IndexState.INDEX_STATE_READY;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.AlterStoreResponse;
import io.tideline.proto.v1.DescribeIndexesRequest;
import io.tideline.proto.v1.DescribeIndexesResponse;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.DescribeStoreResponse;
import io.tideline.proto.v1.IndexState;
import io.tideline.proto.v1.SearchServiceGrpc;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.TestSurroundings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How {@code store index add} ends, with a node that says what the test wants. */
@Timeout(10)
class IndexBuildingTest {
  private final TestSurroundings surroundings = new TestSurroundings();
  private Server node;

  private volatile StoreOptions options = StoreOptions.getDefaultInstance();
  private volatile Runnable afterAlter = () -> {};
  private volatile Supplier<IndexState> messageIndex = () -> INDEX_STATE_READY;
  private volatile IndexState metaIndex = INDEX_STATE_READY;

  @BeforeEach
  void start() throws IOException {
    node =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(new Stores())
            .addService(new Searches())
            .build()
            .start();
  }

  @AfterEach
  void stop() {
    node.shutdownNow();
  }

  @Test
  void fieldsThatAnotherCommandOverwroteAreNotReportedAsAdded() {
    add(ExitCode.OK, "a:long");
    afterAlter =
        () -> {
          StoreOptions.Builder other = options.toBuilder();
          other.getMessageIndexBuilder().getFieldsBuilder(1).setName("c");
          options = other.build();
        };
    add(ExitCode.FAILED, "b:long", "--no-wait");
    assertThat(surroundings.err()).contains("was changed meanwhile", "a:long,c:long");
  }

  @Test
  void anIndexThatIsDroppedMeanwhileIsNotBuilt() {
    messageIndex =
        () -> {
          options = StoreOptions.getDefaultInstance();
          return INDEX_STATE_READY;
        };
    add(ExitCode.FAILED, "a:long");
    assertThat(surroundings.err()).contains("was dropped meanwhile");
  }

  @Test
  void theOtherIndexIsNotWaitedFor() {
    metaIndex = INDEX_STATE_BUILDING;
    add(ExitCode.OK, "a:long");
  }

  @Test
  void aFailureThatLastsEndsTheWait() {
    everyMinute(INDEX_STATE_FAILED, INDEX_STATE_BUILDING, INDEX_STATE_FAILED, INDEX_STATE_READY);
    add(ExitCode.FAILED, "a:long");
    assertThat(surroundings.err()).contains("keeps failing");
  }

  @Test
  void aFailureThatPassesDoesNot() {
    everyMinute(INDEX_STATE_FAILED, INDEX_STATE_BUILDING, INDEX_STATE_READY);
    add(ExitCode.OK, "a:long");
  }

  private void everyMinute(IndexState... states) {
    Iterator<IndexState> next = List.of(states).iterator();
    messageIndex =
        () -> {
          surroundings.advance(Duration.ofMinutes(1));
          return next.next();
        };
  }

  private void add(int exitCode, String... arguments) {
    List<String> all = new ArrayList<>(List.of("store", "index", "add", "chat"));
    all.addAll(List.of(arguments));
    all.add("--endpoint=127.0.0.1:" + node.getPort());
    int ended = Main.execute(surroundings.context(), all.toArray(String[]::new));
    assertThat(ended).as(surroundings.err()).isEqualTo(exitCode);
  }

  private static <R> void answer(StreamObserver<R> out, R response) {
    out.onNext(response);
    out.onCompleted();
  }

  private final class Stores extends StoreServiceGrpc.StoreServiceImplBase {
    @Override
    public void describeStore(
        DescribeStoreRequest request, StreamObserver<DescribeStoreResponse> out) {
      DescribeStoreResponse.Builder response = DescribeStoreResponse.newBuilder();
      response.getStoreBuilder().setName("chat").setOptions(options);
      answer(out, response.build());
    }

    @Override
    public void alterStore(AlterStoreRequest request, StreamObserver<AlterStoreResponse> out) {
      options = request.getOptions();
      AlterStoreResponse.Builder response = AlterStoreResponse.newBuilder();
      response.getStoreBuilder().setName("chat").setOptions(options);
      afterAlter.run();
      answer(out, response.build());
    }
  }

  private final class Searches extends SearchServiceGrpc.SearchServiceImplBase {
    @Override
    public void describeIndexes(
        DescribeIndexesRequest request, StreamObserver<DescribeIndexesResponse> out) {
      DescribeIndexesResponse.Builder response = DescribeIndexesResponse.newBuilder();
      response.addReplicasBuilder().setKind(INDEX_KIND_MESSAGES).setState(messageIndex.get());
      response.addReplicasBuilder().setKind(INDEX_KIND_META).setState(metaIndex);
      answer(out, response.build());
    }
  }
}
