package io.tideline.it.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The distribution of an earlier version, from {@link ReleaseBuild}. Other checkouts share it, so
 * tests must not change it. A system property names one that is unpacked elsewhere.
 */
public enum PreviousRelease {
  V0_1("0.1.0-SNAPSHOT", "17b7109fca181e8d2a62dcf34ca886ee7578b02d", "tideline.release.0.1.0"),
  V0_2("0.2.0", "448ef821f471944c137293943684cb10b2a339ec", "tideline.release.0.2.0"),

  /** Release 0.3 calls itself 0.2.0, also in the names of its jars. */
  V0_3("0.2.0", "6162a357e60e131727d0c6d58640e665014c87cf", "tideline.release.0.3.0"),

  /** Release 0.4.0 calls itself 0.2.0, also in the names of its jars. */
  V0_4("0.2.0", "ad21fb41e734db3b861c89ce84fce6ab8433edd0", "tideline.release.0.4.0"),

  V0_5("0.5.0", "7d3e3d8b59c22c7640da581f2551a7f6ebba4fc6", "tideline.release.0.5.0"),

  V0_6("0.6.0", "d4d293b64f73ad67b9f79d76bade859e5cb78846", "tideline.release.0.6.0"),

  V0_7("0.7.0", "7c6d7ccddb3953b40d8521d3a2d96fa594e662d0", "tideline.release.0.7.0");

  private final String version;
  private final String commit;
  private final String property;

  PreviousRelease(String version, String commit, String property) {
    this.version = version;
    this.commit = commit;
    this.property = property;
  }

  public static PreviousRelease newest() {
    return List.of(values()).getLast();
  }

  /** Skips the test if the checkout lacks the release's commit, as a shallow clone does. */
  public synchronized Path distribution() throws IOException {
    String given = System.getProperty(property, "");
    if (!given.isEmpty()) {
      return Path.of(given);
    }
    Path checkout = Path.of("..").toAbsolutePath().normalize();
    if (!ReleaseBuild.isDone(commit)) {
      var _ =
          new Programs(Files.createDirectories(ReleaseBuild.cache(commit)))
              .require(
                  "The history back to commit " + commit + " (git fetch --unshallow)",
                  "git -C '%s' cat-file -e '%s^{commit}'".formatted(checkout, commit));
    }
    return ReleaseBuild.distribution(checkout, commit);
  }

  /** The jar that names all others. */
  public Path toolsJar() throws IOException {
    return jar("tools");
  }

  /** The jar of a module, such as {@code client}. */
  public Path jar(String module) throws IOException {
    return distribution().resolve("lib/tideline-" + module + "-" + version + ".jar");
  }

  String commit() {
    return commit;
  }
}
