package io.tideline.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Waits ignore only the failures that they name. */
@NullMarked
final class TransientTest {

  /** Ignores everything, or a type that an INTERNAL error has too. */
  private static final Pattern BLANKET =
      Pattern.compile(
          "\\.ignoreException(s|sByDefault|sInstanceOf)?\\(\\s*"
              + "((Throwable|(Runtime|StatusRuntime|Tideline)?Exception)\\.class)?\\)");

  @Test
  void aRefusalIsKnownByItsReasonWhateverItsTextAndStatus() {
    Throwable unavailable = refusal(ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE, "wait");
    Throwable failed = refusal(ErrorReason.ERROR_REASON_REPLICA_FAILED, "no leader");
    Throwable defect = refusal(ErrorReason.ERROR_REASON_INTERNAL, "no leader");
    Throwable unconnected = Status.UNAVAILABLE.asRuntimeException();

    assertThat(Transient.FAILOVER).accepts(unavailable).rejects(failed, defect, unconnected);
    assertThat(Transient.NOT_CONNECTED).accepts(unconnected).rejects(unavailable, failed, defect);
  }

  /** These modules have Awaitility. */
  @ParameterizedTest
  @ValueSource(strings = {"client", "server", "tools", "tools/lab", "integration-tests"})
  void noWaitIgnoresAllFailures(String module) throws IOException {
    List<Path> sources;
    try (Stream<Path> files = Files.walk(Path.of("..", module, "src/test/java"))) {
      sources = files.filter(file -> file.toString().endsWith(".java")).toList();
    }

    assertThat(sources).isNotEmpty();
    for (Path source : sources) {
      assertThat(BLANKET.matcher(Files.readString(source)).find())
          .withFailMessage("%s has a wait that hides defects; name its Transient failures", source)
          .isFalse();
    }
  }

  private static Throwable refusal(ErrorReason reason, String message) {
    return ErrorMapper.toStatus(Failure.of(reason, message));
  }
}
