package io.tideline.it.guides;

import static io.tideline.it.guides.Reader.CHECKOUT;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Where the pages' Maven and JMH commands run: in the checkout itself they would build over the
 * build that runs this test. It begins with the sources alone, and keeps what is built in it until
 * {@code mvn clean}. Maven installs into the {@link Repository}.
 */
final class CheckoutCopy {

  private static final Path DIRECTORY = CHECKOUT.resolve("integration-tests/target/checkout");

  /** What builds and nodes leave in a checkout. */
  private static final Set<String> NO_SOURCES =
      Set.of("target", ".git", "node_modules", ".cifuzz-corpus", "tideline-data");

  private CheckoutCopy() {}

  /** Runs it as {@link Sizes} says; it must succeed. One at a time, also of several test JVMs. */
  static void run(Command command, Shell shell) throws IOException {
    Command small = Sizes.smaller(command);
    Files.createDirectories(DIRECTORY);
    try (FileChannel lock = FileChannel.open(Path.of(DIRECTORY + ".lock"), CREATE, WRITE);
        var _ = lock.lock()) {
      copySources();
      Map<String, String> variables = Repository.variables();
      variables.put("PATH", Reader.SCRIPTS + ":" + shell.path());
      Printed printed = shell.run(small.line(), DIRECTORY, variables);
      System.out.print(printed.both());
      assertThat(printed.exitCode()).as("$ %s%n%s", small, printed.both()).isZero();
      // Both succeed also if they have found nothing to do.
      if (small.toString().contains(" -Dtest=")) {
        assertThat(printed.both())
            .containsPattern("Tests run: ([1-9]\\d*), .* Skipped: (?!\\1\\b)");
      } else if (small.program().equals("java")) {
        assertThat(printed.both()).containsPattern("(?m)^Benchmark .* Score ");
      }
    }
  }

  /** With their times, by which Maven tells what has changed. */
  private static void copySources() throws IOException {
    for (Path file : sources(DIRECTORY)) {
      Files.delete(DIRECTORY.resolve(file));
    }
    for (Path file : sources(CHECKOUT)) {
      Files.createDirectories(DIRECTORY.resolve(file).getParent());
      Files.copy(
          CHECKOUT.resolve(file), DIRECTORY.resolve(file), StandardCopyOption.COPY_ATTRIBUTES);
    }
  }

  private static List<Path> sources(Path root) throws IOException {
    List<Path> files = new ArrayList<>();
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            return isSource(directory) ? FileVisitResult.CONTINUE : FileVisitResult.SKIP_SUBTREE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (isSource(file)) {
              files.add(root.relativize(file));
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return files;
  }

  private static boolean isSource(Path path) {
    return !NO_SOURCES.contains(String.valueOf(path.getFileName()));
  }
}
