package io.tideline.it.guides;

import static io.tideline.it.guides.Reader.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What commands that build, test or measure the checkout name must exist: modules, profiles, tests,
 * their methods, properties and benchmarks. Maven itself says nothing of most that does not.
 */
final class Checkout {

  private static final String POM = read(CHECKOUT.resolve("pom.xml"));

  /** The files of all modules' tests, by the name of their class. */
  private static final Map<String, List<Path>> TESTS = tests();

  private static final Set<String> GOALS =
      Set.of(
          "test-compile",
          "test",
          "package",
          "verify",
          "install",
          "spotless:apply",
          "spring-boot:run",
          "dependency:build-classpath");

  /** Of Maven's plugins and of Jazzer. */
  private static final Set<String> PROPERTIES_OF_OTHERS =
      Set.of(
          "skipTests",
          "surefire.failIfNoSpecifiedTests",
          "failsafe.failIfNoSpecifiedTests",
          "mdep.outputFile",
          "jazzer.hooks",
          "jazzer.max_duration");

  /** One that stands for any, and one that is to match none. */
  private static final Set<String> NO_TESTS = Set.of("NameTest", "None");

  private Checkout() {}

  /** Of {@code mvn}, or of {@code java} with JMH. */
  static void check(Command command) {
    if (command.program().equals("mvn")) {
      maven(command);
    } else {
      jmh(command.arguments());
    }
  }

  /** The source of the tests of this name. */
  static String test(String name) {
    assertThat(TESTS.containsKey(name)).as("there is a test %s", name).isTrue();
    return String.join("\n", TESTS.get(name).stream().map(Checkout::read).toList());
  }

  private static void maven(Command command) {
    String line = String.join(" ", command.arguments());
    for (String word : line.replaceAll("(?<!\\S)(-pl|-f) ", "$1=").split(" ")) {
      String[] nameAndValue = word.split("=", 2);
      if (word.startsWith("-pl=")) {
        inPom("<module>" + nameAndValue[1] + "</module>");
      } else if (word.startsWith("-f=")) {
        assertThat(CHECKOUT.resolve(nameAndValue[1]).resolve("pom.xml")).isRegularFile();
      } else if (word.startsWith("-P")) {
        Stream.of(word.substring(2).split(",")).forEach(id -> inPom("<id>" + id + "</id>"));
      } else if (word.startsWith("-Dtest=") || word.startsWith("-Dit.test=")) {
        selected(nameAndValue[1]);
      } else if (word.startsWith("-D")) {
        property(nameAndValue[0].substring(2));
      } else if (!word.equals("-am") && !word.equals("-q")) {
        assertThat(word).as("%s", command).isIn(GOALS);
      }
    }
  }

  private static void inPom(String element) {
    assertThat(POM.contains(element)).as("pom.xml has %s", element).isTrue();
  }

  private static void selected(String selection) {
    String[] classAndMethod = selection.split("#");
    if (!NO_TESTS.contains(selection)) {
      String method = classAndMethod.length == 1 ? "" : classAndMethod[1] + "(";
      assertThat(test(classAndMethod[0]).contains("void " + method))
          .as("there is a test %s", selection)
          .isTrue();
    }
  }

  private static void property(String name) {
    assertThat(
            PROPERTIES_OF_OTHERS.contains(name)
                || POM.contains("<" + name + ">")
                || Stream.concat(
                        TESTS.values().stream().flatMap(List::stream),
                        sources(CHECKOUT.resolve("tools/worlds/src/main/java")).stream())
                    .anyMatch(file -> read(file).contains('"' + name + '"')))
        .as("something reads the property %s", name)
        .isTrue();
  }

  private static void jmh(List<String> arguments) {
    assertThat(arguments).contains("org.openjdk.jmh.Main");
    Pattern chosen = Pattern.compile(arguments.get(arguments.indexOf("org.openjdk.jmh.Main") + 1));
    List<Path> benchmarks =
        TESTS.values().stream()
            .flatMap(List::stream)
            .filter(file -> file.toString().endsWith("Benchmark.java"))
            .filter(file -> chosen.matcher(file.toString()).find())
            .toList();
    assertThat(benchmarks).as("benchmarks like %s", chosen).isNotEmpty();
    if (arguments.contains("-p")) {
      String parameter = arguments.get(arguments.indexOf("-p") + 1).split("=")[0];
      assertThat(read(benchmarks.getFirst())).containsPattern("@Param[^;]* " + parameter + ";");
    }
  }

  private static Map<String, List<Path>> tests() {
    return Pattern.compile("<module>(.*)</module>")
        .matcher(POM)
        .results()
        .flatMap(module -> sources(CHECKOUT.resolve(module.group(1) + "/src/test/java")).stream())
        .collect(Collectors.groupingBy(file -> file.getFileName().toString().replace(".java", "")));
  }

  private static List<Path> sources(Path directory) {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(".java")).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
