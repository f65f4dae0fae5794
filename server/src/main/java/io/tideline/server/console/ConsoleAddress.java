package io.tideline.server.console;

/** Where a browser finds a node's console. */
public final class ConsoleAddress {

  public static final String PATH = "/console/";

  private ConsoleAddress() {}

  /**
   * @param httpAddress "host:port"
   */
  public static String of(String httpAddress, boolean hasTls) {
    return (hasTls ? "https://" : "http://") + httpAddress + PATH;
  }
}
