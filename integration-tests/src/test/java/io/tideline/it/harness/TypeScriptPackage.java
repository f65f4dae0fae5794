package io.tideline.it.harness;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The TypeScript client, built and packed in a copy of its sources, because npm writes beside them.
 * The test JVMs share the copy, which is built again when a source has changed.
 */
public final class TypeScriptPackage {

  /** What packs it, at the top of a checkout. */
  public static final List<String> COMMANDS = List.of("npm pack ./client/typescript");

  private static final Path CHECKOUT = Path.of("..").toAbsolutePath().normalize();
  private static final Path COPY = CHECKOUT.resolve("integration-tests/target/typescript");
  private static final String PACKAGE = "client/typescript";
  private static final List<String> SOURCES = List.of(PACKAGE, "proto/src/main/proto", "LICENSE");
  private static final Set<String> NO_SOURCES = Set.of("node_modules", "build", "dist", "gen");

  private TypeScriptPackage() {}

  /** Builds it ahead of the tests, in the folder {@code integration-tests}. */
  public static void main(String[] unused) throws IOException {
    buildIfChanged();
  }

  /** The top of the copy, which has the packed archive. Skips the test without Node.js. */
  public static synchronized Path checkout() {
    try {
      new Programs(COPY.getParent()).requireNodeJs();
      buildIfChanged();
      return COPY;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The directory of the compiled tests. */
  public static Path tests() {
    return checkout().resolve(PACKAGE).resolve("build");
  }

  /** The command of its driver for the table of behaviours. */
  public static List<String> driver() {
    return List.of("node", tests().resolve("driver.js").toString());
  }

  /** Copies what the client needs of a checkout, with nothing built or installed. */
  public static void copySources(Path top) throws IOException {
    for (Path source : allSources()) {
      Path copy = top.resolve(CHECKOUT.relativize(source));
      Files.createDirectories(copy.getParent());
      Files.copy(source, copy);
    }
  }

  private static void buildIfChanged() throws IOException {
    try (FileChannel lock = FileChannel.open(Path.of(COPY + ".lock"), CREATE, WRITE);
        var _ = lock.lock()) {
      String checksum = checksum(allSources());
      Path stamp = COPY.resolve("built");
      if (Files.exists(stamp) && Files.readString(stamp).equals(checksum)) {
        return;
      }
      BuildScript.run(PACKAGE, COPY.getParent(), "rm -rf \"$1\"", COPY.toString());
      copySources(COPY);
      BuildScript.run(
          PACKAGE, COPY, String.join("\n", COMMANDS) + "\nnpm run build:tests --prefix " + PACKAGE);
      Files.writeString(stamp, checksum);
    }
  }

  private static List<Path> allSources() {
    return SOURCES.stream().map(CHECKOUT::resolve).flatMap(TypeScriptPackage::sources).toList();
  }

  private static Stream<Path> sources(Path path) {
    if (!Files.isDirectory(path)) {
      return Stream.of(path);
    }
    try (Stream<Path> children = Files.list(path)) {
      return children
          .filter(child -> !NO_SOURCES.contains(child.getFileName().toString()))
          .sorted()
          .toList()
          .stream()
          .flatMap(TypeScriptPackage::sources);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String checksum(List<Path> files) throws IOException {
    CRC32C checksum = new CRC32C();
    for (Path file : files) {
      checksum.update(file.toString().getBytes(UTF_8));
      checksum.update(Files.readAllBytes(file));
    }
    return Long.toHexString(checksum.getValue());
  }
}
