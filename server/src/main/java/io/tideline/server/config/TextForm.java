package io.tideline.server.config;

import com.google.common.net.InetAddresses;
import io.tideline.server.backup.storage.TargetName;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a setting that is no number may look like.
 *
 * @param isList whether YAML may give it as a sequence
 */
record TextForm(boolean isList, Reader reader) {

  /** Checks a text and brings it into its one spelling. */
  interface Reader {
    /**
     * @throws IllegalArgumentException whose message follows the name of the key
     */
    String read(String text, Map<String, String> environment);
  }

  private static final String HOST_FORM = "(?:\\[[0-9A-Fa-f:.%]+\\]|[0-9A-Za-z._-]+)";
  private static final String NAME_FORM = "[A-Za-z0-9][A-Za-z0-9._-]{0,63}";
  private static final Pattern ORIGIN =
      Pattern.compile("([a-z][a-z0-9+.-]*)://(\\[[0-9a-f:]+\\]|[0-9a-z._-]+)(?::([0-9]{1,5}))?/?");
  private static final Map<String, Integer> DEFAULT_PORTS = Map.of("http", 80, "https", 443);

  static final TextForm NAME =
      matching(
          NAME_FORM,
          "a name of 1 to 64 ASCII letters, digits, '.', '_' or '-' that begins with a letter or"
              + " digit");
  static final TextForm HOST =
      matching("[0-9A-Za-z.:%_-]+", "a host name or an IP address, without port or brackets");
  static final TextForm KEY_ID = matching("[0-9A-Za-z:/_-]+", "the id, alias or ARN of a key");
  static final TextForm UUID =
      matching("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "a UUID").inLowerCase();
  static final TextForm TIME_OF_DAY =
      matching("([01][0-9]|2[0-3]):[0-5][0-9]", "a time of day in UTC, for example 02:30");
  static final TextForm BOOLEAN = new TextForm(false, (text, _) -> bool(text.strip()));
  static final TextForm BOOTSTRAP = new TextForm(false, (text, _) -> bootstrap(text.strip()));
  static final TextForm PORT = new TextForm(false, (text, _) -> port(text.strip()));
  static final TextForm PATH = new TextForm(false, TypedPaths::read);
  static final TextForm TARGET = new TextForm(false, TextForm::target);
  static final TextForm ENDPOINT = new TextForm(false, (text, _) -> endpoint(text.strip()));
  static final TextForm DISKS = new TextForm(false, TextForm::disk).list();
  static final TextForm ADDRESSES =
      matching(HOST_FORM + ":[0-9]{1,5}", "HOST:PORT, for example 10.0.0.1:7420").list();
  static final TextForm MEMBERS =
      matching(NAME_FORM + "=" + HOST_FORM + ":[0-9]{1,5}/[0-9]{1,5}", ClusterMember.DESCRIPTION)
          .list();
  static final TextForm ORIGINS = new TextForm(false, (text, _) -> origin(text)).list().or("*");

  /** One of these words, in any case. */
  static TextForm oneOf(String... words) {
    String choice = String.join("|", words);
    return matching(choice, "one of " + choice).inLowerCase();
  }

  private static TextForm matching(String regex, String description) {
    return new TextForm(
        false,
        (text, _) -> {
          if (!text.strip().matches(regex)) {
            throw mustBe(text, description);
          }
          return text.strip();
        });
  }

  static IllegalArgumentException mustBe(String text, String description) {
    return new IllegalArgumentException("is \"" + text + "\", but must be " + description);
  }

  /** The items of a list that was read. */
  static List<String> items(String list) {
    return Stream.of(list.split("[,\\r\\n]")).map(String::strip).filter(i -> !i.isEmpty()).toList();
  }

  TextForm orEmpty() {
    return or("");
  }

  private TextForm or(String word) {
    return new TextForm(
        isList,
        (text, environment) -> text.strip().equals(word) ? word : reader.read(text, environment));
  }

  private TextForm inLowerCase() {
    return new TextForm(
        isList, (text, environment) -> reader.read(text.toLowerCase(Locale.ROOT), environment));
  }

  /** Any number of these, separated by commas or line ends. */
  private TextForm list() {
    return new TextForm(
        true,
        (text, environment) -> {
          try {
            return items(text).stream()
                .map(item -> reader.read(item, environment))
                .collect(Collectors.joining(","));
          } catch (IllegalArgumentException wrong) {
            throw new IllegalArgumentException("has an item that " + wrong.getMessage(), wrong);
          }
        });
  }

  private static String bool(String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "true", "yes", "on" -> "true";
      case "false", "no", "off" -> "false";
      default -> throw mustBe(text, "true or false");
    };
  }

  private static String bootstrap(String text) {
    if (text.matches("(?i)false|no|off")) {
      return "false";
    }
    try {
      return Instant.parse(text).toString();
    } catch (DateTimeParseException _) {
      throw mustBe(
          text,
          "false, or the time at which the permission ends, such as 2027-03-10T12:00:00Z: one that"
              + " lasts lets nodes that have lost their disks found a second cluster. A running"
              + " cluster needs false. For a new one, you can instead create the file BOOTSTRAP in"
              + " each listed node's data directory");
    }
  }

  private static String port(String text) {
    if (!text.matches("[0-9]{1,5}") || Integer.parseInt(text) > 65_535) {
      throw mustBe(text, "a port up to 65535, 0 for a free one, or empty for none");
    }
    return Integer.toString(Integer.parseInt(text));
  }

  private static String target(String text, Map<String, String> environment) {
    return TargetName.isUrl(text)
        ? TargetName.bucket(text.strip()).toString()
        : TypedPaths.read(text, environment);
  }

  private static String endpoint(String text) {
    if (!text.matches("https?://" + HOST_FORM + "(:[0-9]{1,5})?/?")) {
      throw mustBe(
          TargetName.withoutSecrets(text),
          "http://HOST[:PORT] or https://HOST[:PORT], without a bucket or credentials");
    }
    return text;
  }

  private static String disk(String text, Map<String, String> environment) {
    if (!text.matches("(?i:ssd|hdd)=[^\\s=][^=\\p{Cntrl}]*")) {
      throw mustBe(text, "ssd=DIRECTORY or hdd=DIRECTORY");
    }
    int path = text.indexOf('=') + 1;
    return text.substring(0, path).toLowerCase(Locale.ROOT)
        + TypedPaths.read(text.substring(path), environment);
  }

  /** As a browser sends it (RFC 6454, section 6.2): in lower case, without a default port. */
  private static String origin(String text) {
    if (text.equals("*")) {
      throw mustBe(text, "alone, because it allows all sites");
    }
    Matcher origin = ORIGIN.matcher(text.toLowerCase(Locale.ROOT));
    if (!origin.matches()) {
      throw mustBe(
          text,
          "a site as browsers name it, for example https://chat.example.org or"
              + " http://localhost:3000: without a path or wildcard, and in ASCII (xn--)");
    }
    String scheme = origin.group(1);
    String host = origin.group(2);
    if (host.startsWith("[") && InetAddresses.isUriInetAddress(host)) {
      host = InetAddresses.toUriString(InetAddresses.forUriString(host));
    }
    int defaultPort = DEFAULT_PORTS.getOrDefault(scheme, -1);
    int port = origin.group(3) == null ? defaultPort : Integer.parseInt(origin.group(3));
    return scheme + "://" + host + (port == defaultPort ? "" : ":" + port);
  }
}
