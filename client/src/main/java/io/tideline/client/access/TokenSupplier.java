package io.tideline.client.access;

import java.util.function.Supplier;

/**
 * A supplier of tokens that wants to know when one is refused, to have another ready. Give it
 * wherever a client takes a {@code Supplier<String>} of tokens. Both methods are called by any
 * thread, and must not block.
 */
public interface TokenSupplier extends Supplier<String> {

  /**
   * A call or a tail that showed this token has ended as UNAUTHENTICATED or CREDENTIAL_EXPIRED. The
   * call is not repeated; the tail goes on if {@link #get} has another token right after this.
   *
   * @param token as {@link #get} gave it; it may have been replaced since
   */
  void refused(String token);
}
