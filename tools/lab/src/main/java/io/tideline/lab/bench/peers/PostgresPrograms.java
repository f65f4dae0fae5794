package io.tideline.lab.bench.peers;

import io.tideline.lab.bench.Shell;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** An installation of PostgreSQL's server. */
public record PostgresPrograms(Path directory) {
  public static final String INSTALL =
      "install it (Debian, Ubuntu: apt-get install postgresql; conda-forge: postgresql)";

  /** Debian keeps the server off the PATH, in a directory for each release. */
  private static final File DEBIAN = new File("/usr/lib/postgresql");

  /** PostgreSQL refuses to run as root. This is the user "nobody". */
  private static final int UNPRIVILEGED = 65_534;

  /**
   * The first on the path, or else Debian's newest.
   *
   * @param path directories, as the variable PATH has them
   */
  public static Optional<PostgresPrograms> find(String path) {
    Stream<Path> debian =
        Stream.ofNullable(DEBIAN.listFiles())
            .flatMap(Stream::of)
            .sorted(Comparator.reverseOrder())
            .map(release -> release.toPath().resolve("bin"));
    return Stream.concat(
            Stream.of(path.split(File.pathSeparator))
                .filter(entry -> !entry.isEmpty())
                .map(Path::of),
            debian)
        .filter(bin -> Files.isExecutable(bin.resolve("postgres")))
        .findFirst()
        .map(bin -> new PostgresPrograms(bin.toAbsolutePath()));
  }

  public String version() throws IOException, InterruptedException {
    return Shell.run(directory.resolve("postgres").toString(), "--version")
        .replace("postgres (PostgreSQL)", "")
        .strip();
  }

  /** Makes a directory that only the programs' user can enter. */
  static Path createHome(Path parent) throws IOException {
    Path home = Files.createTempDirectory(parent, "postgres-");
    if (Shell.isRoot()) {
      Files.setAttribute(home, "unix:uid", UNPRIVILEGED);
      Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(parent);
      permissions.add(PosixFilePermission.OTHERS_EXECUTE);
      Files.setPosixFilePermissions(parent, permissions);
    }
    return home;
  }

  List<String> command(String program, String... arguments) throws IOException {
    List<String> command = new ArrayList<>();
    if (Shell.isRoot()) {
      command.addAll(
          List.of(
              "setpriv", "--reuid=" + UNPRIVILEGED, "--regid=" + UNPRIVILEGED, "--clear-groups"));
    }
    // The PATH may have links to only some of the programs.
    command.add(directory.resolve("postgres").toRealPath().resolveSibling(program).toString());
    command.addAll(List.of(arguments));
    return command;
  }
}
