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

  /** The names of the types that have grown on purpose. */
  private static final Path BREAKS = RELEASED.resolve("breaks.txt");

  static List<Path> releases() throws IOException {
    try (Stream<Path> files = Files.list(RELEASED)) {
      return files.filter(file -> !file.equals(BREAKS)).toList();
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void releasedSealedTypesKeepTheirSubtypesAndRecordsTheirComponents(Path jar) throws Exception {
    List<String> compared = new ArrayList<>();
    List<String> changed = new ArrayList<>();
    try (URLClassLoader release = new ReleaseLoader(jar)) {
      for (String name : releasedClasses(jar)) {
        Class<?> released = release.loadClass(name);
        if (isVisible(released) && (released.isRecord() || released.isSealed())) {
          compared.add(name);
          if (hasChanged(released)) {
            changed.add(name);
          }
        }
      }
    }

    assertThat(compared).contains(Value.class.getName(), UpdateResult.class.getName());
    assertThat(changed)
        .as("give new data a type or a method of its own, or list the type in %s", BREAKS)
        .containsExactlyInAnyOrderElementsOf(Files.readAllLines(BREAKS));
  }

  /** A removed type is left to japicmp, which reports it. */
  private static boolean hasChanged(Class<?> released) {
    Class<?> present = Class.forName(Value.class.getModule(), released.getName());
    return present != null && !shape(present).equals(shape(released));
  }

  private static List<String> releasedClasses(Path release) throws IOException {
    try (ZipFile jar = new ZipFile(release.toFile())) {
      return jar.stream()
          .map(ZipEntry::getName)
          .filter(file -> file.endsWith(".class") && !file.endsWith("-info.class"))
          .map(file -> file.substring(0, file.lastIndexOf('.')).replace('/', '.'))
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
