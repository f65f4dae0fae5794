package io.tideline.it.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The files of a release, from the checkout's history. */
public final class ReleasedFiles {

  private ReleasedFiles() {}

  /**
   * Skips the test if the checkout lacks the release's commit, as a shallow clone does.
   *
   * @param name its path in the checkout
   */
  public static String read(PreviousRelease release, String name) {
    Path checkout = Path.of("..").toAbsolutePath().normalize();
    try {
      Path directory = Files.createTempDirectory(Files.createDirectories(Path.of("target")), "git");
      var _ =
          new Programs(directory)
              .require(
                  "%s of commit %s (git fetch --unshallow)".formatted(name, release.commit()),
                  "git -C '%s' show '%s:%s' >shown".formatted(checkout, release.commit(), name));
      String text = Files.readString(directory.resolve("shown"));
      Nodes.deleteTree(directory);
      return text;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
