package io.tideline.client.access;

import java.util.List;

/**
 * A token that was just made. Nobody can show it again.
 *
 * @param token the secret itself: {@code tl_} and 84 hexadecimal digits
 * @param info what the cluster keeps
 * @param silentNodeIds nodes that may not know it yet
 */
public record NewToken(String token, TokenInfo info, List<String> silentNodeIds) {
  /** Keeps a copy of the list. */
  public NewToken {
    silentNodeIds = List.copyOf(silentNodeIds);
  }

  /** Without the secret. */
  @Override
  public String toString() {
    return "NewToken[" + info + "]";
  }
}
