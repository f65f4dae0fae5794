package io.tideline.lab.bench;

import io.tideline.tools.node.JavaLaunch;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * {@code --jit} of benchmarks that measure waits. For its first minutes, the optimising compiler of
 * a JVM keeps a processor busy. Where nodes share few processors, writers would wait for that.
 */
public final class JitOption {

  /** Which compilers the nodes' JVMs use. */
  enum Jit {
    /** As a node in production. */
    FULL,
    /** Only the first one, C1. */
    QUICK
  }

  @Option(
      names = "--jit",
      paramLabel = "full|quick",
      description =
          "Whether the nodes' JVMs use the optimising compiler, as in production, or only the quick"
              + " one (default: quick if there are more nodes than processors).")
  private @Nullable Jit asked;

  private Jit chosen(int nodes) {
    if (asked != null) {
      return asked;
    }
    return isQuickByDefault(nodes) ? Jit.QUICK : Jit.FULL;
  }

  public static boolean isQuickByDefault(int nodes) {
    return nodes > Runtime.getRuntime().availableProcessors();
  }

  /** For reports: "full" or "quick". */
  public String name(int nodes) {
    return chosen(nodes).name().toLowerCase(Locale.ROOT);
  }

  JavaLaunch applyTo(JavaLaunch launch, int nodes) {
    return chosen(nodes) == Jit.FULL ? launch : launch.withQuickCompiler();
  }
}
