package io.tideline.tools.data;

import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Tells at once that nothing listens at an endpoint; the client would wait for it to come. */
public final class Reachability {

  private static final int PORT_DEFAULT = 7420;

  /** A refusal takes one round trip. Whoever says nothing for longer is left to the client. */
  private static final int REFUSAL_MILLIS_MAX = 200;

  private Reachability() {}

  /**
   * @throws ToolException if none of the endpoints can be there
   */
  static void requireAny(List<String> endpoints) {
    List<String> reasons = new ArrayList<>();
    for (String endpoint : endpoints) {
      Optional<String> absent = whyAbsent(endpoint);
      if (absent.isEmpty()) {
        return;
      }
      reasons.add(absent.get());
    }
    throw new ToolException(
        ExitCode.UNAVAILABLE,
        String.join("; ", reasons),
        "Start a node with 'tideline dev', name another with --endpoint, or wait for it with --timeout 1m.");
  }

  /**
   * For people; empty if something may listen there.
   *
   * @param endpoint of the form that the client takes
   */
  public static Optional<String> whyAbsent(String endpoint) {
    String address = endpoint.strip();
    int colon = address.lastIndexOf(':');
    boolean hasPort = colon > address.lastIndexOf(']');
    String host = hasPort ? address.substring(0, colon) : address;
    int port = hasPort ? Integer.parseInt(address.substring(colon + 1)) : PORT_DEFAULT;
    try {
      for (InetAddress one : InetAddress.getAllByName(host)) {
        if (!refuses(new InetSocketAddress(one, port))) {
          return Optional.empty();
        }
      }
      return Optional.of("nothing listens at " + host + ":" + port);
    } catch (UnknownHostException unknown) {
      return Optional.of("the host " + host + " is not known");
    }
  }

  private static boolean refuses(InetSocketAddress address) {
    try (Socket socket = new Socket()) {
      socket.connect(address, REFUSAL_MILLIS_MAX);
      return false;
    } catch (IOException failure) {
      return failure instanceof ConnectException;
    }
  }
}
