package io.tideline.server.service.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class LateErasureRetryTest {

  private static final String NAME = "name-to-forget";

  @TempDir private Path data;

  @Test
  void aRepetitionAfterTheEndDoesNotBringTheNameBack() throws Exception {
    try (TestNode node = TestNode.start(data)) {
      node.createStore("mail", SequenceMode.SEQUENCE_MODE_DENSE);
      node.append("mail", NAME, "hello");
      assertThat(isInTheLog()).isTrue();
      EraseRequest request =
          EraseRequest.newBuilder()
              .setStore("mail")
              .addTimelines(TestNode.timeline(NAME))
              .setRequestId("once")
              .build();

      for (int attempt = 0; attempt < 2; attempt++) {
        var _ = ErasureServiceGrpc.newBlockingStub(node.channel()).erase(request);
      }

      EraseRequest other = request.toBuilder().addTimelines(TestNode.timeline("other")).build();
      assertThatThrownBy(() -> ErasureServiceGrpc.newBlockingStub(node.channel()).erase(other))
          .hasMessageContaining("request_id was used for an erasure of other timelines");
    }

    assertThat(isInTheLog()).isFalse();
  }

  private boolean isInTheLog() throws IOException {
    List<Path> segments;
    try (Stream<Path> files = Files.list(data.resolve("log"))) {
      segments = files.filter(file -> file.toString().endsWith(".log")).toList();
    }
    for (Path segment : segments) {
      if (Files.readString(segment, StandardCharsets.ISO_8859_1).contains(NAME)) {
        return true;
      }
    }
    return false;
  }
}
