package io.tideline.server.access;

/**
 * Somebody's stay in the console of this node. It stands for the token that was shown at its start,
 * of which it keeps only the id.
 *
 * <p>It takes two secrets to use it. Browsers send a cookie to all ports of a host, and a page's
 * storage can be read by its scripts: neither is of use alone.
 */
public final class Session {
  private final Caller.Bearer bearer;
  private final String origin;
  private final String proof;
  private final String cookie;
  private final long endMillis;
  private volatile boolean isEnded;

  Session(Caller.Bearer bearer, String origin, String proof, String cookie, long endMillis) {
    this.bearer = bearer;
    this.origin = origin;
    this.proof = proof;
    this.cookie = cookie;
    this.endMillis = endMillis;
  }

  /** The secret that the page keeps. */
  public String proof() {
    return proof;
  }

  /** The secret that the browser keeps from the page. */
  public String cookie() {
    return cookie;
  }

  Caller.Bearer bearer() {
    return bearer;
  }

  /** The site whose pages may use it. */
  String origin() {
    return origin;
  }

  boolean isOverAt(long nowMillis) {
    return isEnded || nowMillis >= endMillis;
  }

  void end() {
    isEnded = true;
  }
}
