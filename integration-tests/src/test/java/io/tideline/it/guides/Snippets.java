package io.tideline.it.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.TidelineClient;
import java.io.File;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The Java blocks of a page. Each becomes a part of the resource {@code pages/Application.java},
 * which has the imports and what the blocks presume; some pages have a resource of their own. That
 * is compiled with nothing but the client, and run.
 */
final class Snippets {

  private static final String BLOCKS = "// The blocks of the page.";
  private static final String ADDRESS = "\"(node-\\d|localhost):7420\"";
  private static final Map<String, String> OWN_FRAMES =
      Map.of("README.md", "Readme", "docs/coding/im.md", "Messaging");

  private Snippets() {}

  /** Returns the application's methods that the page names, but that got nothing. */
  static List<?> run(Page page, Path directory, String endpoint) throws Exception {
    String blocks =
        page.blocks(Kind.JAVA).stream()
            .map(block -> "run(() -> {\n" + block.text() + "});\n")
            .collect(Collectors.joining())
            .replaceAll(ADDRESS, '"' + endpoint + '"');
    String name = OWN_FRAMES.getOrDefault(page.name(), "Application");
    try (InputStream frame = Snippets.class.getResourceAsStream("/pages/" + name + ".java")) {
      String source = new String(frame.readAllBytes(), StandardCharsets.UTF_8);
      assertThat(source).containsOnlyOnce(BLOCKS);
      compile(Files.writeString(directory.resolve(name + ".java"), source.replace(BLOCKS, blocks)));
    }
    try (URLClassLoader loader = new URLClassLoader(new URL[] {directory.toUri().toURL()})) {
      Callable<?> application =
          (Callable<?>) loader.loadClass(name).getConstructor(String.class).newInstance(endpoint);
      return ((List<?>) application.call())
          .stream().filter(method -> blocks.contains(method + "(")).toList();
    }
  }

  /** Compiles with nothing but the client. The classes lie beside their sources. */
  static void compile(Path... sources) throws URISyntaxException {
    StringWriter said = new StringWriter();
    PrintWriter out = new PrintWriter(said, true);
    String classPath = jarOf(TidelineClient.class) + File.pathSeparator + jarOf(Nullable.class);
    String[] arguments =
        Stream.concat(
                Stream.of("-proc:none", "-cp", classPath), Stream.of(sources).map(Path::toString))
            .toArray(String[]::new);
    int exitCode = ToolProvider.findFirst("javac").orElseThrow().run(out, out, arguments);
    assertThat(exitCode).as("%s", said).isZero();
  }

  private static Path jarOf(Class<?> type) throws URISyntaxException {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }
}
