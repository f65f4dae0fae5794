package io.tideline.client.access;

import java.util.List;

/**
 * An access key that was just made. No call shows its secret again.
 *
 * @param secret {@code tlsk_} and 64 hexadecimal digits
 * @param info what the cluster keeps
 * @param silentNodeIds nodes that may not know it yet
 */
public record NewAccessKey(String secret, AccessKeyInfo info, List<String> silentNodeIds) {
  /** Keeps a copy of the list. */
  public NewAccessKey {
    silentNodeIds = List.copyOf(silentNodeIds);
  }

  /** Without the secret. */
  @Override
  public String toString() {
    return "NewAccessKey[" + info + "]";
  }
}
