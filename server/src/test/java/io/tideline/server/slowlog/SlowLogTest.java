package io.tideline.server.slowlog;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.grpc.MethodDescriptor;
import io.tideline.proto.internal.v1.CursorPageServiceGrpc;
import io.tideline.proto.internal.v1.NodeConversationServiceGrpc;
import io.tideline.proto.internal.v1.PartitionSearchServiceGrpc;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.SlowCall;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.access.MethodRule;
import io.tideline.server.trace.Trace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

final class SlowLogTest {

  @TempDir private Path directory;
  private long now;
  private long readMillis = 200;
  private final SlowLog log =
      new SlowLog(
          "n1",
          () -> readMillis,
          () -> 500,
          InstantSource.fixed(Instant.ofEpochMilli(9)),
          () -> now);

  private CallWatch begin(long storeId) {
    CallWatch watch = log.watch(CallKind.READ);
    watch.usesStore(storeId, "im");
    watch.usesTimeline(storeId, new byte[] {1});
    return watch;
  }

  private void end(CallWatch watch) {
    log.add(watch, SlowCall.newBuilder().setMethod("S/Scan").setStatus("OK").build());
  }

  private void add(long millis) {
    CallWatch watch = begin(1);
    now += millis;
    end(watch);
  }

  @Test
  void eachKindHasItsLiveThreshold() {
    CallWatch watch = log.watch(CallKind.READ);
    CallWatch admin = log.watch(CallKind.of(AdminServiceGrpc.getCompactStoreMethod()));
    now = 199;
    assertThat(log.isSlow(CallKind.READ, watch)).isFalse();
    now = 200;
    assertThat(log.isSlow(CallKind.READ, watch)).isTrue();
    assertThat(log.isSlow(CallKind.WRITE, watch)).isFalse();
    readMillis = 600;
    now = 500;
    assertThat(log.isSlow(CallKind.READ, watch)).isFalse();
    assertThat(log.isSlow(CallKind.WRITE, watch)).isTrue();
    now = 100_000;
    assertThat(log.isSlow(CallKind.NEVER_SLOW, admin)).isFalse();
  }

  @Test
  void methodsThatNeedMoreThanReadAreWrites() {
    List<MethodDescriptor<?, ?>> methods =
        Stream.of(
                TimelineServiceGrpc.getServiceDescriptor(),
                MetaServiceGrpc.getServiceDescriptor(),
                CursorServiceGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .filter(method -> method.getType() == MethodDescriptor.MethodType.UNARY)
            .filter(method -> MethodRule.of(method).need() != Need.NEED_READ)
            .toList();

    assertThat(methods).isNotEmpty().allMatch(method -> CallKind.of(method) == CallKind.WRITE);
  }

  @Test
  void loadsAndWhatNodesDoForCallsAreTimedByTheirOption() {
    assertThat(CallKind.of(HistoryServiceGrpc.getLoadTimelinesMethod())).isEqualTo(CallKind.WRITE);
    assertThat(CallKind.of(ReplicaServiceGrpc.getWriteMethod())).isEqualTo(CallKind.WRITE);
    assertThat(CallKind.of(ReplicaServiceGrpc.getHashMethod())).isEqualTo(CallKind.NEVER_SLOW);
    assertThat(
            List.of(
                CallKind.of(CursorPageServiceGrpc.getReadCursorsMethod()),
                CallKind.of(NodeConversationServiceGrpc.getSummarizeMethod()),
                CallKind.of(PartitionSearchServiceGrpc.getSearchPartitionMethod())))
        .containsOnly(CallKind.READ);
  }

  @Test
  void erasureTakesTheTimelinesOfItsStoreAlsoFromRunningCalls() {
    end(begin(1));
    end(begin(2));
    CallWatch running = begin(1);
    now++;
    log.forgetTimelines(1);
    end(running);
    end(begin(1));

    assertThat(log.entries())
        .map(entry -> entry.timeline() != null)
        .containsExactly(false, true, false, true);
  }

  @Test
  void stormFillsNeitherMemoryNorFiles() throws IOException {
    try (SlowLogWriter writer = new SlowLogWriter(log, directory, 20_000)) {
      for (int round = 0; round < 3; round++) {
        for (int millis = 1_500; millis > 0; millis--) {
          add(millis);
        }
        writer.writeNew();
      }
    }

    assertThat(log.count()).isEqualTo(4_500);
    assertThat(log.entries()).hasSize(SlowLog.CALLS_MAX);
    assertThat(directory.toFile().list())
        .containsExactlyInAnyOrder(SlowLogWriter.FILE, SlowLogWriter.PREVIOUS_FILE);
    assertThat(Files.readAllLines(directory.resolve(SlowLogWriter.FILE)))
        .hasSize(SlowLogWriter.ROUND_LINES_MAX)
        .first()
        .isEqualTo(
            """
            {"time_ms":9,"node_id":"n1","number":3501,"method":"S/Scan","store":"im","status":"OK",\
            "duration_ms":1000.0,"phases":{"queue_ms":1000.0}}\
            """);
  }

  @Test
  void lineInTheNodesLogHasTheTraceOfItsCallOnly() {
    List<String> traces = new ArrayList<>();
    Thread own = Thread.currentThread();
    AppenderBase<ILoggingEvent> lines =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (own.equals(Thread.currentThread())) {
              traces.add(Trace.currentId());
            }
          }
        };
    lines.start();
    Logger logger = (Logger) LoggerFactory.getLogger(SlowLogWriter.class);
    logger.setLevel(Level.INFO);
    logger.addAppender(lines);
    try (SlowLogWriter writer = new SlowLogWriter(log, directory, 20_000)) {
      log.add(begin(1), SlowCall.newBuilder().setTraceId("a".repeat(32)).build());
      writer.writeNew();
      add(1);
    } finally {
      logger.detachAppender(lines);
      logger.setLevel(null);
    }

    assertThat(traces).containsExactly("a".repeat(32), "");
  }

  @Test
  void fileGoesOnAfterAFailureAndAfterHalfALine() throws IOException {
    Path folder = Files.createFile(directory.resolve("slow"));
    Path file = folder.resolve(SlowLogWriter.FILE);
    try (SlowLogWriter writer = new SlowLogWriter(log, folder, 20_000)) {
      add(1);
      writer.writeNew();
      Files.delete(folder);
      Files.createDirectory(folder);
      Files.writeString(file, "{\"ti");
      add(2);
    }

    assertThat(Files.readAllLines(file)).hasSize(2).last().asString().contains("\"number\":2");
  }
}
