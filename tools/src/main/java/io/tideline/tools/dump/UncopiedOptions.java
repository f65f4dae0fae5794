package io.tideline.tools.dump;

import io.tideline.client.TidelineClient;
import java.util.ArrayList;
import java.util.List;

/** The options that a dump or a copy leaves off, so that its store writes to no live inbox. */
public final class UncopiedOptions {
  private UncopiedOptions() {}

  /** A warning for each that the store has. */
  public static List<String> warnings(TidelineClient client, String store) {
    List<String> warnings = new ArrayList<>();
    if (client.stores().changeRetention(store).isPresent()) {
      warnings.add("The change stream of store " + store + " and its consumers are left out.");
    }
    client
        .stores()
        .delivery(store)
        .ifPresent(
            delivery ->
                warnings.add(
                    "The delivery and members of store %s are left out. Take %s too: `tideline messenger create` then brings them back, and resumes the conversations' TTLs."
                        .formatted(store, delivery.membershipStore())));
    return warnings;
  }
}
