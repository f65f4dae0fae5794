package io.tideline.proto.net;

import com.google.common.base.CharMatcher;
import com.google.common.net.InetAddresses;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.Security;
import java.util.List;

/**
 * Looks up hosts, and writes their addresses.
 *
 * <p>A JVM keeps an address for {@code networkaddress.cache.ttl} seconds, by default 30. Tideline's
 * own processes {@linkplain #shortenJvmCache shorten} that. It is a setting of the whole process,
 * so the client leaves it to the application.
 */
public final class HostNames {

  private static final String TTL = "networkaddress.cache.ttl";

  private static final CharMatcher LETTER =
      CharMatcher.inRange('a', 'z').or(CharMatcher.inRange('A', 'Z'));

  private HostNames() {}

  /**
   * Has the JVM keep answers for a second. Only for Tideline's own processes, before their first
   * look-up. Does nothing if the operator has set a time.
   */
  public static void shortenJvmCache() {
    if (Security.getProperty(TTL) == null && System.getProperty("sun.net.inetaddr.ttl") == null) {
      Security.setProperty(TTL, "1");
      Security.setProperty("networkaddress.cache.negative.ttl", "1");
    }
  }

  /** {@code host:port}, with an IPv6 address in brackets. */
  public static String withPort(String host, int port) {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }

  /** Whether {@code host:port} names localhost, or a loopback address in any spelling. */
  public static boolean isLoopback(String address) {
    String host = address.replaceFirst(":[0-9]+$", "");
    return host.equalsIgnoreCase("localhost")
        || (InetAddresses.isUriInetAddress(host)
            && !host.contains("%")
            && InetAddresses.forUriString(host).isLoopbackAddress());
  }

  /** Whether a host always has the same addresses. */
  static boolean isFixed(String host) {
    return host.contains(":") || LETTER.matchesNoneOf(host) || host.equalsIgnoreCase("localhost");
  }

  /**
   * Empty if the host is unknown. Blocks.
   *
   * @param host a name, or an IP address without brackets
   */
  public static List<InetAddress> addressesOf(String host) {
    try {
      return List.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException unknown) {
      return List.of();
    }
  }
}
