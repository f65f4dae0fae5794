package io.tideline.lab.bench.peers;

import java.io.IOException;
import java.lang.reflect.Constructor;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Loads {@link TidelineContender} once more, linked to the Java client of another build. So each
 * build is called by its own client, and the two share no compiled code.
 *
 * <p>Lifetime: never closed, for the threads of a closed client still load classes while they end.
 */
final class BaselineClient extends URLClassLoader {

  /** What a contender and the contest pass to each other. Two loaders share only what is public. */
  private static final Map<String, Class<?>> SHARED =
      Stream.<Class<?>>of(Contender.class, Rows.class, Rows.Expected.class, Keys.class)
          .collect(Collectors.toUnmodifiableMap(Class::getName, shared -> shared));

  /**
   * @param toolsJar of the other build
   */
  BaselineClient(Path toolsJar) throws IOException {
    super(
        new URL[] {
          toolsJar.toUri().toURL(),
          TidelineContender.class.getProtectionDomain().getCodeSource().getLocation()
        },
        getPlatformClassLoader());
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    Class<?> shared = SHARED.get(name);
    return shared != null ? shared : super.loadClass(name, resolve);
  }

  /** As the constructor of {@link TidelineContender}. */
  Contender connect(List<String> endpoints, Rows rows, int timelines, Keys keys)
      throws IOException {
    try {
      Constructor<?> constructor =
          loadClass(TidelineContender.class.getName())
              .getDeclaredConstructor(List.class, Rows.class, int.class, Keys.class);
      constructor.setAccessible(true);
      return (Contender) constructor.newInstance(endpoints, rows, timelines, keys);
    } catch (ReflectiveOperationException | LinkageError e) {
      throw new IOException("the Java client of " + getURLs()[0] + " cannot be used: " + e, e);
    }
  }
}
