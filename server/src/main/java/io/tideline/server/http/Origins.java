package io.tideline.server.http;

import com.google.common.net.InetAddresses;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.server.Request;

/**
 * The web sites whose pages may call this node: its own, and those of http.origins (CORS).
 *
 * <p>Requests of all others are refused, and not only hidden from the page, as Jetty's own handler
 * has it. Else any page could write to an open node on its visitor's machine, by letting its own
 * host name point to 127.0.0.1. Browsers name the origin with every POST.
 */
final class Origins {

  private static final String ANY = "*";

  private static final Pattern PLAIN_ORIGIN =
      Pattern.compile("http://(\\[[^\\]]+\\]|[^:]+)(?::\\d+)?");

  private static final String REQUEST_HEADERS =
      "Authorization, Content-Encoding, Content-Type, Connect-Accept-Encoding,"
          + " Connect-Content-Encoding, Connect-Protocol-Version, Connect-Timeout-Ms,"
          + " Last-Event-ID, Tideline-Cluster-Id, Traceparent, Tracestate, X-User-Agent";

  private static final String RESPONSE_HEADERS =
      "Retry-After, Tideline-Cluster-Id, Trailer-Tideline-Passed-On, Trailer-Tideline-Route-Bin";

  /** As long as Chromium keeps the answer to a preflight at most. */
  private static final int PREFLIGHT_SECONDS = 7_200;

  private final Supplier<List<String>> sites;

  private final InetSocketAddress own;
  private final String advertisedHost;

  /**
   * @param own where the port listens
   */
  Origins(Supplier<List<String>> sites, InetSocketAddress own, String advertisedHost) {
    this.advertisedHost = advertisedHost;
    this.own = own;
    this.sites = sites;
  }

  /**
   * Whether the page is one that this node has served. Without TLS, a page of a name that the node
   * does not know may be a stranger's, who has pointed that name here since.
   */
  boolean isOwn(String origin, Request request) {
    return isSameOrigin(origin, request)
        && (origin.startsWith("https://") || isOwnName(hostOf(origin)));
  }

  /** Whether the browser has called the page's own site. A proxy may have changed the request's. */
  static boolean isSameOrigin(String origin, Request request) {
    String site = request.getHeaders().get("Sec-Fetch-Site");
    if (site != null) {
      return site.equals("same-origin");
    }
    String scheme = isTls(request) ? "https://" : "http://";
    return origin.equalsIgnoreCase(scheme + request.getHttpURI().getAuthority());
  }

  static boolean isTls(Request request) {
    return request.getConnectionMetaData().getConnection().getEndPoint().isSecure();
  }

  private static String hostOf(String origin) {
    Matcher parts = PLAIN_ORIGIN.matcher(origin);
    return parts.matches() ? parts.group(1) : "";
  }

  private boolean isOwnName(String host) {
    return InetAddresses.isUriInetAddress(host)
        || host.equalsIgnoreCase("localhost")
        || host.equalsIgnoreCase(own.getHostString())
        || host.equalsIgnoreCase(advertisedHost);
  }

  boolean allows(String origin) {
    List<String> allowed = sites.get();
    return allowed.contains(ANY) || allowed.contains(origin);
  }

  /**
   * Whether the node may be called by a host name. On loopback not by one that a stranger's DNS may
   * point there; on a network nobody knows its names.
   */
  boolean allowsHost(String host) {
    String name = host.toLowerCase(Locale.ROOT);
    return !own.getAddress().isLoopbackAddress()
        || isOwnName(name)
        || sites.get().contains(ANY)
        || sites.get().stream().anyMatch(site -> (site + ":").contains("://" + name + ":"));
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
