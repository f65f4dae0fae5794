package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.failpoint.Failpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class FailpointCoverageTest {

  private static final Pattern USE = Pattern.compile("Failpoint\\.([A-Z_]+)");

  @Test
  void someTestNamesEachFailpoint() throws IOException {
    Set<String> named = new HashSet<>();
    try (Stream<Path> files = Files.walk(Path.of("src/test/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        USE.matcher(Files.readString(file)).results().forEach(use -> named.add(use.group(1)));
      }
    }

    assertThat(Stream.of(Failpoint.values()).filter(point -> !named.contains(point.name())))
        .as("failpoints at which no test ends a node")
        .isEmpty();
  }
}
