package io.tideline.server.formats;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A golden list that only grows. The file {@code VERSION/NAME} has the lines that a release added,
 * and is never rewritten. {@code NAME} has those since the last release.
 */
@NullMarked
public final class GrowingList {

  private GrowingList() {}

  /** Fails if a line is lost, or is new. {@code -Dtideline.golden=rewrite} notes the new ones. */
  public static void check(Path unreleased, Set<String> present) throws IOException {
    Set<String> added = new TreeSet<>(present);
    for (Path released : releasedParts(unreleased)) {
      added.removeAll(assertKept(released, present));
    }
    Set<String> noted = Files.exists(unreleased) ? assertKept(unreleased, present) : Set.of();
    if ("rewrite".equals(System.getProperty("tideline.golden"))) {
      Files.write(unreleased, added);
      return;
    }
    assertThat(Sets.difference(added, noted))
        .as("additions. Run this test with -Dtideline.golden=rewrite and commit %s", unreleased)
        .isEmpty();
  }

  private static List<Path> releasedParts(Path unreleased) throws IOException {
    try (Stream<Path> folders = Files.list(unreleased.getParent())) {
      List<Path> parts =
          folders.map(one -> one.resolve(unreleased.getFileName())).filter(Files::exists).toList();
      assertThat(parts).as("the released parts of %s", unreleased).isNotEmpty();
      return parts;
    }
  }

  private static Set<String> assertKept(Path file, Set<String> present) throws IOException {
    Set<String> lines = new TreeSet<>(Files.readAllLines(file));
    assertThat(Sets.difference(lines, present))
        .as(
            "lines of %s that are lost or changed. Users rely on them: restore them as deprecated,"
                + " and add what you need beside them",
            file)
        .isEmpty();
    return lines;
  }
}
