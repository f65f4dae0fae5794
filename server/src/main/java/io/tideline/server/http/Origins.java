package io.tideline.server.http;

import java.util.List;
import java.util.Set;
import org.eclipse.jetty.http.HttpFields;

/**
 * The web sites whose pages may call this node (CORS).
 *
 * <p>Requests of all others are refused, and not only hidden from the page, as Jetty's own handler
 * has it. Else any page could write to an open node on its visitor's machine, by letting its own
 * host name point to 127.0.0.1. Browsers name the origin with every POST.
 */
final class Origins {

  private static final String ANY = "*";

  private static final String REQUEST_HEADERS =
      "Authorization, Content-Type, Connect-Protocol-Version, Connect-Timeout-Ms, Last-Event-ID,"
          + " Tideline-Cluster-Id, X-User-Agent";

  private static final String RESPONSE_HEADERS =
      "Retry-After, Tideline-Cluster-Id, Trailer-Tideline-Passed-On, Trailer-Tideline-Route-Bin";

  /** As long as Chromium keeps the answer to a preflight at most. */
  private static final int PREFLIGHT_SECONDS = 7_200;

  private final Set<String> allowed;

  Origins(List<String> allowed) {
    this.allowed = Set.copyOf(allowed);
  }

  boolean allows(String origin) {
    return allowed.contains(ANY) || allowed.contains(origin);
  }

  /** Lets a page read the response. Never with cookies or the browser's certificates. */
  static void show(String origin, HttpFields.Mutable response) {
    response
        .put("Access-Control-Allow-Origin", origin)
        .put("Access-Control-Expose-Headers", RESPONSE_HEADERS)
        .put("Vary", "Origin");
  }

  static void answerPreflight(HttpFields.Mutable response) {
    response
        .put("Access-Control-Allow-Methods", "GET, POST")
        .put("Access-Control-Allow-Headers", REQUEST_HEADERS)
        .put("Access-Control-Max-Age", PREFLIGHT_SECONDS);
  }
}
