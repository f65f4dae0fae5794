package io.tideline.server.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ConsoleFilesTest {

  private static final Path SOURCES = Path.of("src/main/resources/console");

  private static final Pattern LINK = Pattern.compile("(?:href|src)=\"([^\"]+)\"");
  private static final Pattern MAPPING = Pattern.compile("\"([^\"]+)\": \"\\./([^\"]+)\"");

  /** Also of minified modules; not the types that comments import. */
  private static final Pattern IMPORT =
      Pattern.compile(
          "(?m)(?:^|[;}]|\\*/)(?:import|export)\\b(?:[\\w\\s{},*$]*?from)?\\s*\"([^\"]+)\"");

  private final ConsoleFiles files = new ConsoleFiles(ConsoleFiles.class.getClassLoader());

  @Test
  void everyFileAndAllThatItImportsIsServed() throws IOException {
    String index = text(ConsoleFiles.INDEX);
    Map<String, String> importMap =
        MAPPING
            .matcher(index)
            .results()
            .collect(Collectors.toMap(m -> m.group(1), m -> m.group(2)));
    Deque<String> waiting = new ArrayDeque<>(matches(LINK, index));
    try (Stream<Path> sources = Files.walk(SOURCES)) {
      sources
          .filter(Files::isRegularFile)
          .forEach(file -> waiting.add(SOURCES.relativize(file).toString()));
    }
    Set<String> loaded = new HashSet<>();
    while (!waiting.isEmpty()) {
      String name = waiting.remove();
      if (loaded.add(name)) {
        matches(IMPORT, text(name))
            .forEach(module -> waiting.add(resolve(module, name, importMap)));
      }
    }

    assertThat(loaded).contains("lib/lit-html/lit-html.js", "lib/lit-element/lit-element.js");
  }

  @Test
  void scriptsAreCheckedAgainstTheVersionsThatAreServed() throws IOException {
    String checked = Files.readString(Path.of("package.json"));

    for (String library : List.of("lit", "uplot")) {
      assertThat(checked).contains("\"" + library + "\": \"" + files.version(library) + "\"");
    }
  }

  @Test
  void nothingElseOfADirectoryOrAJarIsFound(@TempDir Path directory) throws IOException {
    List<String> names =
        List.of(
            "console/index.html",
            "console/a/b.js",
            "console/notes.txt",
            "console/.b.js",
            "other.js");
    Path classes = directory.resolve("classes");
    Path jar = directory.resolve("classes.jar");
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar))) {
      for (String name : names) {
        Files.createDirectories(classes.resolve(name).getParent());
        Files.writeString(classes.resolve(name), name);
        out.putNextEntry(new JarEntry(name));
        out.write(name.getBytes(UTF_8));
      }
    }
    for (Path root : List.of(classes, jar)) {
      try (URLClassLoader classPath = new URLClassLoader(new URL[] {root.toUri().toURL()}, null)) {
        ConsoleFiles own = new ConsoleFiles(classPath);

        assertThat(own.find("a/b.js").bytes()).asString(UTF_8).isEqualTo("console/a/b.js");
        for (String name :
            List.of(
                "",
                "a",
                "a/",
                "a//b.js",
                "a/./b.js",
                "notes.txt",
                "none.js",
                "a".repeat(7_000) + ".js",
                ".b.js",
                "../other.js",
                "a/../../other.js",
                "%2e%2e/other.js",
                "..\\other.js",
                "/other.js",
                "lib/none/b.js")) {
          assertThat(own.find(name)).as("%s in %s", name, root).isNull();
        }
      }
    }
  }

  /** The JDK's would keep each of them, and anybody may ask for a file. */
  @Test
  void theClassLoaderIsAskedForNoNameThatACallerMadeUp() throws IOException {
    List<String> asked = new ArrayList<>();
    ConsoleFiles watched =
        new ConsoleFiles(
            new ClassLoader(ConsoleFiles.class.getClassLoader()) {
              @Override
              public URL getResource(String name) {
                asked.add(name);
                return super.getResource(name);
              }
            });

    for (String name : List.of("made-up.js", "lib/made-up/a.js", "lib/lit/made-up.js")) {
      assertThat(watched.find(name)).as(name).isNull();
    }

    assertThat(asked).isNotEmpty().noneMatch(name -> name.contains("made-up"));
  }

  private String text(String name) throws IOException {
    ConsoleFiles.File file = files.find(name);
    assertThat(file).as(name).isNotNull();
    return new String(file.bytes(), UTF_8);
  }

  private static List<String> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> match.group(1)).toList();
  }

  private static String resolve(String module, String importer, Map<String, String> importMap) {
    if (module.startsWith(".")) {
      return URI.create(importer).resolve(module).toString();
    }
    String key =
        importMap.keySet().stream()
            .filter(name -> name.endsWith("/") ? module.startsWith(name) : module.equals(name))
            .max(Comparator.comparingInt(String::length))
            .orElseThrow(() -> new AssertionError("the import map lacks " + module));
    return importMap.get(key) + module.substring(key.length());
  }
}
