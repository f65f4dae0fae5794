package io.tideline.it.harness;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.LongSupplier;

/** Runs the command line of a release from its own jars, libraries included, in this JVM. */
public final class ReleasedCli {

  /** Never closed, because threads of gRPC outlive a command. Guarded by the class. */
  private static final Map<PreviousRelease, ClassLoader> LOADERS =
      new EnumMap<>(PreviousRelease.class);

  private ReleasedCli() {}

  /** Both outputs of a command that must succeed. Blanks separate its arguments. */
  public static String run(PreviousRelease release, String command)
      throws IOException, ReflectiveOperationException {
    ClassLoader loader = loader(release);
    ClassLoader own = Thread.currentThread().getContextClassLoader();
    Thread.currentThread().setContextClassLoader(loader);
    try {
      StringWriter printed = new StringWriter();
      Object context = context(loader, new PrintWriter(printed, true));
      Object exitCode =
          loader
              .loadClass("io.tideline.tools.Main")
              .getMethod("execute", context.getClass(), String[].class)
              .invoke(null, context, command.split(" "));
      return new InProcessCli.Told((int) exitCode, printed.toString()).ended(0);
    } finally {
      Thread.currentThread().setContextClassLoader(own);
    }
  }

  private static synchronized ClassLoader loader(PreviousRelease release) throws IOException {
    URL[] jars = {release.toolsJar().toUri().toURL()};
    return LOADERS.computeIfAbsent(
        release, _ -> new URLClassLoader(jars, ClassLoader.getPlatformClassLoader()));
  }

  private static Object context(ClassLoader loader, PrintWriter out)
      throws ReflectiveOperationException {
    LongSupplier nanos = System::nanoTime;
    return loader
        .loadClass("io.tideline.tools.cli.ToolContext")
        .getConstructor(
            InputStream.class,
            OutputStream.class,
            PrintWriter.class,
            PrintWriter.class,
            boolean.class,
            int.class,
            Map.class,
            InstantSource.class,
            LongSupplier.class)
        .newInstance(
            InputStream.nullInputStream(),
            OutputStream.nullOutputStream(),
            out,
            out,
            false,
            100,
            Map.of(),
            InstantSource.system(),
            nanos);
  }
}
