package io.tideline.server.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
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

  private static final Pattern LIBRARY =
      Pattern.compile("lib/(lit|lit-element|lit-html|lit__reactive-element|uplot)/(.+)");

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
    URI resource = type == null ? null : locate(name);
    if (type == null || resource == null) {
      return null;
    }
    try (InputStream in = resource.toURL().openStream()) {
      byte[] bytes = in.readAllBytes();
      String policy =
          name.equals(INDEX)
              ? BrowserRules.policyOf(new String(bytes, UTF_8))
              : BrowserRules.NOTHING;
      File file = new File(type, bytes, "\"" + Hashing.sha256().hashBytes(bytes) + "\"", policy);
      return resource.getScheme().equals("file") ? file : read.computeIfAbsent(name, _ -> file);
    } catch (FileNotFoundException none) {
      return null;
    }
  }

  private @Nullable URI locate(String name) throws IOException {
    Matcher library = LIBRARY.matcher(name);
    if (!library.matches()) {
      return beside("console/" + INDEX, "console/" + name);
    }
    String id = library.group(1);
    return beside(
        description(id),
        "META-INF/resources/webjars/" + id + "/" + version(id) + "/" + library.group(2));
  }

  /**
   * Where a path is in the jar or directory that has a known file; null if none has that. The JDK's
   * class loaders remember every name that they are asked for, so they get none that a caller
   * chose.
   */
  private @Nullable URI beside(String known, String path) {
    URL found = classPath.getResource(known);
    if (found == null) {
      return null;
    }
    String url = found.toString();
    return URI.create(url.substring(0, url.length() - known.length()) + path);
  }

  private static String description(String library) {
    return "META-INF/maven/org.webjars.npm/" + library + "/pom.properties";
  }

  /** Null if there is no such WebJar. */
  @Nullable String version(String library) throws IOException {
    try (InputStream in = classPath.getResourceAsStream(description(library))) {
      if (in == null) {
        return null;
      }
      Properties properties = new Properties();
      properties.load(in);
      return properties.getProperty("version");
    }
  }
}
