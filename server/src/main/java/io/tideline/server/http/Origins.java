package io.tideline.server.http;

import com.google.common.net.InetAddresses;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.server.Request;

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
      "Authorization, Content-Encoding, Content-Type, Connect-Accept-Encoding,"
          + " Connect-Content-Encoding, Connect-Protocol-Version, Connect-Timeout-Ms,"
          + " Last-Event-ID, Tideline-Cluster-Id, X-User-Agent";

  private static final String RESPONSE_HEADERS =
      "Retry-After, Tideline-Cluster-Id, Trailer-Tideline-Passed-On, Trailer-Tideline-Route-Bin";

  /** As long as Chromium keeps the answer to a preflight at most. */
  private static final int PREFLIGHT_SECONDS = 7_200;

  private final Supplier<List<String>> sites;

  private final InetSocketAddress own;

  /**
   * @param own where the port listens
   */
  Origins(Supplier<List<String>> sites, InetSocketAddress own) {
    this.own = own;
    this.sites = sites;
  }

  /** Whether the page is one that this node has served. */
  boolean isOwn(String origin, Request request) {
    String host = String.valueOf(request.getHttpURI().getHost());
    return origin.endsWith("://" + request.getHttpURI().getAuthority())
        && (InetAddresses.isUriInetAddress(host) || host.equals("localhost"));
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
        || InetAddresses.isUriInetAddress(name)
        || name.equals("localhost")
        || name.equalsIgnoreCase(own.getHostString())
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
