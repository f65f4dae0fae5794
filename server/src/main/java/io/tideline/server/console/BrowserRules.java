package io.tideline.server.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import java.util.Base64;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The headers that tell a browser what may be done with the console's files. */
public final class BrowserRules {

  /** For every file. Each is checked anew before it is used, since an upgrade changes them. */
  public static final Map<String, String> HEADERS =
      Map.of(
          "Cache-Control", "no-cache",
          "Cross-Origin-Opener-Policy", "same-origin",
          "Cross-Origin-Resource-Policy", "same-origin",
          "Referrer-Policy", "same-origin",
          "X-Content-Type-Options", "nosniff",
          "X-Frame-Options", "DENY");

  /** The content security policy of a file that is no page. */
  static final String NOTHING =
      "default-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  private static final Pattern IMPORT_MAP =
      Pattern.compile("<script type=\"importmap\">(.*?)</script>", Pattern.DOTALL);

  private BrowserRules() {}

  /** The content security policy of a page. Its import map is the only inline script that runs. */
  static String policyOf(String html) {
    Matcher importMap = IMPORT_MAP.matcher(html);
    return NOTHING
        + "; script-src 'self'"
        + (importMap.find() ? " 'sha256-" + hash(importMap.group(1)) + "'" : "")
        + "; style-src 'self'; img-src 'self'; connect-src 'self'"
        + "; require-trusted-types-for 'script'; trusted-types lit-html";
  }

  /** A browser reads all ends of lines as line feeds. */
  private static String hash(String script) {
    return Base64.getEncoder()
        .encodeToString(Hashing.sha256().hashString(script.replace("\r\n", "\n"), UTF_8).asBytes());
  }
}
