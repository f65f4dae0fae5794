package io.tideline.lab.bench;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** The text files in the lab's jar. */
public final class Resources {
  private Resources() {}

  /**
   * @param name below this package, such as {@code peers/cassandra.yaml}
   */
  public static String text(String name) throws IOException {
    try (InputStream in = Objects.requireNonNull(Resources.class.getResourceAsStream(name), name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
