package io.tideline.it.harness;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The wheel of {@code client/python}, built from its sdist and installed once for all JVMs of a
 * run. Its tools and dependencies are those of the interpreter in {@code TIDELINE_PYTHON}; without
 * them a test is skipped.
 */
public final class PythonPackage {

  public static final Path TESTS = Path.of("../client/python/tests").toAbsolutePath().normalize();

  private static final Path DIRECTORY = Path.of("target/python").toAbsolutePath();
  private static final String PYTHON = System.getenv().getOrDefault("TIDELINE_PYTHON", "python3");

  private static final String NEEDED =
      "TIDELINE_PYTHON, a Python with the packages of client/python/environment.yml,";

  /** Builds a copy, so that the checkout stays as it is, unless the last copy was the same. */
  private static final String BUILD =
      """
      rm -rf next
      mkdir next
      tar -cf - -C "$CHECKOUT" --exclude=__pycache__ --exclude='.*_cache' --exclude=tests \\
        --exclude=_sync --exclude=src/tideline/v1 --exclude=dist \\
        client/python proto/src/main/proto LICENSE | tar -xf - -C next
      "$PYTHON" -m pip freeze --all >next/packages.txt
      diff -r next built >/dev/null 2>&1 && exit
      rm -rf built work dist venv
      cp -R next work
      (cd work/client/python && "$PYTHON" -m hatchling build -t sdist)
      "$PYTHON" -m pip wheel --no-index --no-deps --no-build-isolation --no-cache-dir -w dist \\
        work/client/python/dist/*.tar.gz
      %s venv
      venv/bin/python -m pip install --no-index dist/*.whl
      mv next built
      """
          .formatted(newVenv());

  private static boolean isBuilt;

  private PythonPackage() {}

  /** The command that, given a folder, makes a virtual environment that sees the dependencies. */
  public static String newVenv() {
    return "'" + PYTHON + "' -m venv --system-site-packages --without-pip";
  }

  public static Path wheel() {
    try (Stream<Path> wheels = Files.list(built().resolve("dist"))) {
      return wheels.findFirst().orElseThrow();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A Python that has the wheel installed. */
  public static Path interpreter() {
    return built().resolve("venv/bin/python");
  }

  /** The command of the driver for the table of client behaviours. */
  public static List<String> driver(boolean asyncio, String transport) {
    return List.of(
        interpreter().toString(),
        TESTS.resolve("driver.py").toString(),
        asyncio ? "asyncio" : "sync",
        transport);
  }

  private static synchronized Path built() {
    if (!isBuilt) {
      try {
        build();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      isBuilt = true;
    }
    return DIRECTORY;
  }

  private static void build() throws IOException {
    Files.createDirectories(DIRECTORY);
    try (FileChannel lock = FileChannel.open(DIRECTORY.resolve("lock"), CREATE, WRITE)) {
      lock.lock();
      // Outputs are appended, and those of another JVM would be taken for this one's.
      Files.deleteIfExists(DIRECTORY.resolve("program-1.out"));
      Files.deleteIfExists(DIRECTORY.resolve("program-2.out"));
      Programs programs = new Programs(DIRECTORY);
      programs.require(
          NEEDED, "'" + PYTHON + "' -c 'import grpc_tools, h2, hatchling, pip, pytest'");
      Programs.Ran build =
          programs.run(
              BUILD, Map.of("PYTHON", PYTHON, "CHECKOUT", Path.of("..").toRealPath().toString()));
      assertThat(build.exit()).as(build.output()).isZero();
    }
  }
}
