package io.tideline.tools.data;

import java.util.List;

/**
 * How to reach a cluster, and as whom. What is not there is an empty string.
 *
 * @param endpoints of its nodes
 * @param certs as {@code --certs}
 * @param ca as {@code --ca}
 * @param token of an account
 */
public record Login(List<String> endpoints, String certs, String ca, String token) {
  public Login {
    endpoints = List.copyOf(endpoints);
  }

  /** Whether calls go by TLS. */
  public boolean hasTls() {
    return !certs.isEmpty() || !ca.isEmpty();
  }

  /** Without the token. */
  @Override
  public String toString() {
    return String.join(",", endpoints);
  }
}
