package io.tideline.tools.backup;

import io.tideline.client.RestorePlan;
import io.tideline.client.RestoreSpec;
import io.tideline.client.RestoredStore;
import io.tideline.client.StoreClient;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolException;
import java.util.List;

/** The stores that applications have created on a rebuilt cluster, under names of the backup. */
record Namesakes(StoreClient stores, List<String> names) {

  /** Fails unless the restore can be planned, and all that holds its names is such a store. */
  static Namesakes find(TidelineClient client, RestoreSpec spec) {
    RestorePlan plan = client.restores().plan(spec.besideRecreated());
    List<String> taken =
        plan.stores().stream()
            .filter(one -> !one.store().name().equals(one.sourceName()))
            .map(RestoredStore::sourceName)
            .toList();
    return new Namesakes(client.stores(), taken);
  }

  void purge(boolean isConfirmed, Output output) {
    if (!isConfirmed && !names.isEmpty()) {
      throw new ToolException(
          ExitCode.USAGE,
          "--replace would purge " + String.join(", ", names) + " with all content",
          "Confirm that with --yes, or keep them with --beside.");
    }
    for (String name : names) {
      var _ = stores.drop(name);
      stores.purge(name);
      output.warn("Purged store " + name + ".");
    }
  }
}
