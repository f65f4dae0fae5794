package io.tideline.server.backup.storage;

import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the names of targets. A wrong name is an {@link IllegalArgumentException} whose message
 * follows the name of a setting.
 */
public final class TargetName {
  private static final Pattern URL =
      Pattern.compile("(?s)\\s*([A-Za-z][A-Za-z0-9+.-]*:/|[sS]3:).*");
  private static final Pattern S3 =
      Pattern.compile("[sS]3://([A-Za-z0-9][A-Za-z0-9._-]{1,254})((?:/[^/\\p{Cntrl}?#]+)*)/*");

  private TargetName() {}

  /**
   * @param prefix of all keys; empty, or with a slash at its end
   */
  public record Bucket(String name, String prefix) {
    @Override
    public String toString() {
      return ("s3://" + name + "/" + prefix).replaceFirst("/$", "");
    }
  }

  /** Whether it is meant as a URL. A mistyped one must not become the name of a folder. */
  public static boolean isUrl(String target) {
    return URL.matcher(target).matches();
  }

  public static Bucket bucket(String target) {
    Matcher url = S3.matcher(target);
    if (!url.matches() || url.group(2).matches(".*/\\.\\.?(/.*)?")) {
      throw wrong(target);
    }
    return new Bucket(url.group(1), (url.group(2) + "/").substring(1));
  }

  static Path folder(String target) {
    if (target.isBlank() || isUrl(target) || target.indexOf(0) >= 0) {
      throw wrong(target);
    }
    return Path.of(target).toAbsolutePath().normalize();
  }

  /** A URL without the parts in which people put passwords. */
  public static String withoutSecrets(String url) {
    return url.replaceFirst("(?s)^([^/]*//)?.*@", "$1…@").replaceFirst("(?s)\\?.*", "?…");
  }

  private static IllegalArgumentException wrong(String target) {
    return new IllegalArgumentException(
        "is \"" + withoutSecrets(target) + "\", but must be a folder or s3://BUCKET[/PREFIX]");
  }
}
