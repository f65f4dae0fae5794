package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexSchema;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.it.harness.Programs;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The jars of version 0.2.0, against today's nodes. */
@Tag("slow")
final class ProgramsOf02IT {

  @TempDir private Path directory;

  @Test
  void itsClientReadsJsonValuesAsStringsAndSearchesTheirPaths() throws Exception {
    String jar = PreviousRelease.V0_2.toolsJar().toString();
    try (TestNode node = TestNode.start(directory.resolve("node"))) {
      String endpoint = node.server().info().address().grpcAddress();
      try (TidelineClient client =
          TidelineClient.builder().addresses(endpoint).deadline(Duration.ofMinutes(1)).build()) {
        var _ =
            client
                .stores()
                .create(
                    StoreSpec.builder("agent")
                        .identifierField("session", IdentifierType.STRING)
                        .messageIndex(IndexSchema.builder().keyword("call.name").build())
                        .build());
        TimelineKey key = TimelineKey.of("agent", "a");
        Message message =
            Message.builder().putJson("call", "{\"name\":\"map\",\"r\":null}").build();
        var _ = client.append(key, message);
        var _ = client.meta().put(key, message);
      }

      Programs.Ran ran =
          new Programs(directory)
              .run(
                  """
                  old() {
                    "$JAVA" -XX:TieredStopAtLevel=1 -cp "$JAR" io.tideline.tools.Main "$@" --timeout 60s --output json
                  }
                  old timeline scan agent a
                  old meta get agent a
                  old search agent call.name:map
                  """,
                  Map.of(
                      "JAVA", Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                      "JAR", jar,
                      "TIDELINE_ENDPOINT", endpoint));

      assertThat(ran.exit()).as(ran.output()).isZero();
      String asString = "\"fields\":{\"call\":\"{\\\"name\\\":\\\"map\\\",\\\"r\\\":null}\"}";
      assertThat(ran.output()).containsSubsequence(asString, asString, asString);
    }
  }
}
