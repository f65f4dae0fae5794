package io.tideline.it.packages;

import static org.awaitility.Awaitility.await;

import io.tideline.it.harness.ChildProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** A Debian root that is booted by its own systemd, with no network but loopback. */
final class Machine implements AutoCloseable {

  private static final String PATH = "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

  private final Shell host;
  private final Path root;
  private final ChildProcess container;
  private final Shell shell;

  /** Boots a copy of {@code template} at {@code root}. */
  Machine(Shell host, Path template, Path root) {
    this.host = host;
    this.root = root;
    host.run("cp -a '%s' '%s'".formatted(template, root));
    container =
        host.start(
            "exec systemd-nspawn --quiet --boot --register=no --keep-unit --private-network"
                + " --console=passive --directory '%s'".formatted(root));
    String init = Long.toString(await().until(this::init, Optional::isPresent).orElseThrow().pid());
    shell =
        new Shell(
            List.of("nsenter", "-t", init, "-a", "env", "-iC", "/root", "HOME=/root", PATH),
            host.outputs());
    shell.run("systemctl is-system-running --wait");
  }

  private Optional<ProcessHandle> init() {
    return ProcessHandle.of(container.pid())
        .orElseThrow()
        .children()
        .filter(child -> Files.exists(Path.of("/proc/" + child.pid(), "root/run/systemd/private")))
        .filter(child -> child.info().command().orElse("").endsWith("/systemd"))
        .findFirst();
  }

  /** Into the directory in which scripts begin. */
  void receive(Path file) {
    host.run("cp '%s' '%s/root/'".formatted(file, root));
  }

  /** As root; returns what it has printed. It must succeed. */
  String run(String script) {
    return shell.run(script);
  }

  @Override
  public void close() {
    container.terminate();
    container.awaitExit(Shell.SCRIPT_MAX);
  }
}
