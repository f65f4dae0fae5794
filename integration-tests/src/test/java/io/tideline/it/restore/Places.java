package io.tideline.it.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.TidelineClient;
import io.tideline.proto.v1.BackupServiceGrpc;
import io.tideline.proto.v1.DescribeBackupsRequest;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Clients, files and times that the tests of restores share. */
final class Places {

  static final Duration PATIENCE = Duration.ofSeconds(90);

  private Places() {}

  static TidelineClient connect(TestNode node) {
    return connect(node.server().info().address().grpcAddress());
  }

  static TidelineClient connect(TestCluster cluster) {
    return connect(
        IntStream.range(0, cluster.nodes().size())
            .mapToObj(cluster::grpcAddress)
            .toArray(String[]::new));
  }

  static TidelineClient connect(String... addresses) {
    return TidelineClient.builder().addresses(addresses).deadline(PATIENCE).build();
  }

  /** A time after all that has happened, and before all that happens after the return. */
  static Instant mark() {
    long before = System.currentTimeMillis();
    await().pollDelay(Duration.ZERO).until(() -> System.currentTimeMillis() > before + 2);
    return Instant.ofEpochMilli(before + 1);
  }

  static List<Path> files(Path root) throws IOException {
    try (Stream<Path> all = Files.walk(root)) {
      return all.filter(Files::isRegularFile).sorted().toList();
    }
  }

  /** Files in which an ASCII text occurs. */
  static List<Path> filesWith(Path root, String text) throws IOException {
    return files(root).stream().filter(file -> read(file).contains(text)).toList();
  }

  private static String read(Path file) {
    try {
      return Files.readString(file, StandardCharsets.ISO_8859_1);
    } catch (NoSuchFileException _) {
      return ""; // The node runs.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Waits until a data directory has no table or manifest beside those of the catalog. */
  static void awaitNoPartitions(Path data) {
    Path partitions = data.resolve("partitions");
    await()
        .atMost(PATIENCE)
        .ignoreException(UncheckedIOException.class)
        .untilAsserted(
            () ->
                assertThat(files(partitions))
                    .allMatch(
                        file ->
                            file.startsWith(partitions.resolve("0")) || file.endsWith("IDENTITY")));
  }

  /** Afterwards the archive has begun, so it covers all later times too. */
  static void awaitArchived(TestCluster cluster) {
    long now = mark().toEpochMilli();
    await()
        .atMost(PATIENCE)
        .until(
            () ->
                BackupServiceGrpc.newBlockingStub(cluster.node(0).admin().getChannel())
                        .describeBackups(DescribeBackupsRequest.getDefaultInstance())
                        .getArchive()
                        .getCompleteThroughMs()
                    >= now);
  }
}
