package io.tideline.lab.bench;

import io.tideline.tools.Main;
import io.tideline.tools.node.JavaLaunch;
import java.io.File;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Starts a node as a user would, for a comparison with other systems. */
public final class NodeLaunch {
  /** The launcher's options for a heap that nobody has sized. */
  private static final String HEAP_GROWTH =
      "-Xms512m|-XX:(GCTimeRatio|MaxHeapFreeRatio|G1PeriodicGCInterval)=.*";

  private NodeLaunch() {}

  /** The tools jar names all that a node needs. The lab's further jars would add to its memory. */
  public static String ownClassPath() {
    String all = System.getProperty("java.class.path");
    String first = all.split(File.pathSeparator, 2)[0];
    return ToolsJar.isOne(Path.of(first)) ? first : all;
  }

  /**
   * The launcher starts benchmarks and nodes alike, and leaves the size of the heap to the JVM.
   *
   * @param withCache the start-up cache fits this build only, and is part of resident memory
   */
  public static JavaLaunch of(String classPath, boolean withCache, List<String> jvmOptions) {
    JavaLaunch like = JavaLaunch.likeThisProcess(Main.class.getName(), WorkDirectory.NODE_HEAP);
    List<String> options = new ArrayList<>(like.jvmOptions());
    options.removeIf(option -> option.startsWith("-Xmx"));
    if (jvmOptions.stream().noneMatch(option -> option.startsWith("-Xm"))) {
      ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
          .filter(option -> option.matches(HEAP_GROWTH))
          .forEach(options::add);
    }
    if (!withCache) {
      options.removeIf(option -> option.startsWith("-XX:AOTCache="));
    }
    options.addAll(jvmOptions);
    return new JavaLaunch(like.java(), options, classPath, like.mainClass());
  }
}
