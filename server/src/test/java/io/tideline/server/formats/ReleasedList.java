package io.tideline.server.formats;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.MoreCollectors;
import com.google.common.collect.Sets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A golden list that loses no line unnoticed. The file {@code VERSION/NAME.txt} has the lines of
 * the last release, and is never rewritten. {@code NAME.txt} has those that were added since, and
 * {@code NAME.breaks.txt} those that were removed on purpose.
 */
@NullMarked
public final class ReleasedList {

  private ReleasedList() {}

  /** Fails if a line is lost, or is new. {@code -Dtideline.golden=rewrite} notes the new ones. */
  public static void check(Path unreleased, Set<String> present) throws IOException {
    Path release = released(unreleased);
    Path breaks = Path.of(unreleased.toString().replaceFirst("txt$", "breaks.txt"));
    Set<String> released = lines(release);
    assertThat(Sets.difference(released, present))
        .as(
            "lost lines of %s. Users rely on them: restore them, or list them in %s",
            release, breaks)
        .containsExactlyInAnyOrderElementsOf(lines(breaks));

    Set<String> added = new TreeSet<>(Sets.difference(present, released));
    if ("rewrite".equals(System.getProperty("tideline.golden"))) {
      Files.write(unreleased, added);
    }
    assertThat(added)
        .as("additions. Run this test with -Dtideline.golden=rewrite and commit %s", unreleased)
        .containsExactlyInAnyOrderElementsOf(lines(unreleased));
  }

  private static Path released(Path unreleased) throws IOException {
    try (Stream<Path> folders = Files.list(unreleased.getParent())) {
      return folders
          .map(folder -> folder.resolve(unreleased.getFileName()))
          .filter(Files::exists)
          .collect(MoreCollectors.onlyElement());
    }
  }

  private static Set<String> lines(Path file) throws IOException {
    return Files.exists(file) ? new TreeSet<>(Files.readAllLines(file)) : Set.of();
  }
}
