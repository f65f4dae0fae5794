package io.tideline.server.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The console's files on the class path: its own, and below {@code lib/NAME/} those of a WebJar.
 * Nothing else on the class path can be named.
 *
 * <p>Memory: a file of a jar is read when first asked for, and shared from then on. One of a
 * directory is read each time, since it may have been edited.
 *
 * <p>Threading: safe for many threads.
 */
public final class ConsoleFiles {

  public static final String INDEX = "index.html";

  /** No segment is empty or begins with a dot, and nothing is escaped. */
  private static final Pattern NAME = Pattern.compile("(?:[\\w-]++/){0,8}[\\w-][\\w.-]*\\.(\\w+)");

  private static final Pattern LIBRARY = Pattern.compile("lib/([^/]+)/(.+)");

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "svg", "image/svg+xml");

  /**
   * A file as it is served.
   *
   * @param bytes shared; not to be changed
   * @param etag quoted, as the header has it
   * @param policy its content security policy
   */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  public record File(String contentType, byte[] bytes, String etag, String policy) {}

  private final ClassLoader classPath;
  private final Map<String, File> read = new ConcurrentHashMap<>();

  public ConsoleFiles(ClassLoader classPath) {
    this.classPath = classPath;
  }

  /**
   * Null if the console has no such file.
   *
   * @param name below {@code /console/}, as the request has it
   */
  public @Nullable File find(String name) throws IOException {
    File known = read.get(name);
    if (known != null) {
      return known;
    }
    Matcher parts = NAME.matcher(name);
    String type = parts.matches() ? TYPES.get(parts.group(1)) : null;
    URL resource = type == null ? null : locate(name);
    if (type == null || resource == null) {
      return null;
    }
    try (InputStream in = resource.openStream()) {
      byte[] bytes = in.readAllBytes();
      String policy =
          name.equals(INDEX)
              ? BrowserRules.policyOf(new String(bytes, UTF_8))
              : BrowserRules.NOTHING;
      File file = new File(type, bytes, "\"" + Hashing.sha256().hashBytes(bytes) + "\"", policy);
      return resource.getProtocol().equals("file") ? file : read.computeIfAbsent(name, _ -> file);
    }
  }

  private @Nullable URL locate(String name) throws IOException {
    Matcher library = LIBRARY.matcher(name);
    if (!library.matches()) {
      return classPath.getResource("console/" + name);
    }
    String version = version(library.group(1));
    return version == null
        ? null
        : classPath.getResource(
            String.join(
                "/", "META-INF/resources/webjars", library.group(1), version, library.group(2)));
  }

  /** Null if there is no such WebJar. */
  @Nullable String version(String library) throws IOException {
    String description = "META-INF/maven/org.webjars.npm/" + library + "/pom.properties";
    try (InputStream in = classPath.getResourceAsStream(description)) {
      if (in == null) {
        return null;
      }
      Properties properties = new Properties();
      properties.load(in);
      return properties.getProperty("version");
    }
  }
}
