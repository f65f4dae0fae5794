package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A new subtype of a sealed type breaks an exhaustive switch, and a new component of a record
 * breaks a record pattern. japicmp takes both for harmless additions.
 */
class ReleasedShapesTest {

  private static final Path RELEASED = Path.of("src/released");

  /** The types that grew between 0.2.0 and 0.4.0, and their sizes. No type grows after 0.4.0. */
  private static final Map<String, Integer> GROWN =
      Map.of(
          "io.tideline.client.Coverage", 8,
          "io.tideline.client.StoreOptions", 11,
          "io.tideline.client.TimelineHead", 10,
          "io.tideline.client.search.IndexField", 6,
          "io.tideline.client.search.Query", 13);

  static List<Path> releases() throws IOException {
    try (Stream<Path> jars = Files.list(RELEASED)) {
      return jars.sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void releasedSealedTypesKeepTheirSubtypesAndRecordsTheirComponents(Path jar) throws Exception {
    List<String> compared = new ArrayList<>();
    Map<String, Integer> changed = new TreeMap<>();
    try (URLClassLoader release = new ReleaseLoader(jar)) {
      for (String name : releasedClasses(jar)) {
        Class<?> released = release.loadClass(name);
        if (isVisible(released) && (released.isRecord() || released.isSealed())) {
          List<String> present = shape(Class.forName(name));
          compared.add(name);
          if (!present.equals(shape(released))) {
            changed.put(name, present.size());
          }
        }
      }
    }

    assertThat(compared).contains(Value.class.getName(), UpdateResult.class.getName());
    assertThat(changed)
        .as("give new data a type or a method of its own")
        .isEqualTo(jar.endsWith("0.2.0.jar") ? GROWN : Map.of());
  }

  private static List<String> releasedClasses(Path release) throws IOException {
    try (ZipFile jar = new ZipFile(release.toFile())) {
      return jar.stream()
          .map(ZipEntry::getName)
          .filter(file -> file.endsWith(".class") && !file.endsWith("-info.class"))
          .map(file -> file.substring(0, file.lastIndexOf('.')).replace('/', '.'))
          // It is not public, and extends a class of the Netty that releases up to 0.6 had.
          .filter(name -> !name.equals("io.tideline.client.ClientTls"))
          .toList();
    }
  }

  private static boolean isVisible(Class<?> type) {
    return Modifier.isPublic(type.getModifiers())
        && (type.getEnclosingClass() == null || isVisible(type.getEnclosingClass()));
  }

  private static List<String> shape(Class<?> type) {
    if (type.isRecord()) {
      return Arrays.stream(type.getRecordComponents()).map(RecordComponent::getName).toList();
    }
    return type.isSealed()
        ? Arrays.stream(type.getPermittedSubclasses()).map(Class::getName).sorted().toList()
        : List.of();
  }

  /** Takes the client from the release, and its libraries from the class path. */
  private static final class ReleaseLoader extends URLClassLoader {
    ReleaseLoader(Path jar) throws IOException {
      super(new URL[] {jar.toUri().toURL()}, ReleasedShapesTest.class.getClassLoader());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (!name.startsWith("io.tideline.client.")) {
        return super.loadClass(name, resolve);
      }
      Class<?> loaded = findLoadedClass(name);
      return loaded == null ? findClass(name) : loaded;
    }
  }
}
