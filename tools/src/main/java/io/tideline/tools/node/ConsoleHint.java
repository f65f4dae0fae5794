package io.tideline.tools.node;

import java.util.List;

/** What {@code dev --secure} says about its console. */
final class ConsoleHint {

  private ConsoleHint() {}

  /**
   * @param endpointOption as {@link EndpointHint#option} has it
   */
  static List<String> signIn(String endpointOption) {
    return List.of(
        "",
        "The console asks for a token. After the login above, these make one:",
        "  tideline account create me admin" + endpointOption,
        "  tideline token create me" + endpointOption,
        "Your browser does not know this cluster's own CA, and warns you first.");
  }
}
