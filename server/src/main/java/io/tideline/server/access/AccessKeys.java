package io.tideline.server.access;

import io.tideline.proto.v1.ErrorReason;
import java.net.SocketAddress;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Access keys, for ports whose callers sign their requests. The port checks a signature with the
 * key's secret. Then it calls as the key's {@link Caller}, given as {@link Doorkeeper#PAGE_CALLER}.
 *
 * <p>Threading: safe for many threads. Nothing blocks.
 */
public final class AccessKeys {
  /** Id and secret of the key that nodes take unless they enforce rights. */
  public static final String DEVELOPMENT = "tideline";

  private static final Key DEVELOPMENT_KEY =
      new Key(
          DEVELOPMENT,
          new Caller.Stranger(
              "the development key counts only until rights are enforced; `tideline access-key"
                  + " create` makes a key for an account"));

  /** What a port needs of a key. */
  public record Key(String secret, Caller caller) {
    @Override
    public String toString() {
      return "key of " + caller.name();
    }
  }

  private final Doorkeeper door;

  AccessKeys(Doorkeeper door) {
    this.door = door;
  }

  /**
   * A key that has ended is found too: its calls are refused when they are admitted.
   *
   * @return empty if there is no such key
   * @throws AccessRefusal if there is one, but this node cannot derive its secret; the message is
   *     for the caller
   */
  public Optional<Key> find(String id) {
    return id.equals(DEVELOPMENT) && !door.isEnforcing()
        ? Optional.of(DEVELOPMENT_KEY)
        : Optional.empty();
  }

  /**
   * Counts a failed authentication: a request whose key or signature did not count.
   *
   * @param method one of the port's own names, never text of the caller
   */
  public void refused(String method, @Nullable SocketAddress from) {
    if (!door.isOpen()) {
      door.refused(
          new Offences.Kind(
              Caller.ANONYMOUS, CheckedPermit.address(from), Caller.Stranger.CREDENTIALS, ""),
          method,
          refusal("the access key or its signature is wrong"));
    }
  }

  private static AccessRefusal refusal(String message) {
    return new AccessRefusal(
        ErrorReason.ERROR_REASON_UNAUTHENTICATED, message, "", Caller.Stranger.CREDENTIALS, 0);
  }
}
