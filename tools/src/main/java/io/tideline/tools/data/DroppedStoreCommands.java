package io.tideline.tools.data;

import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolContext;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tideline store recover} and {@code store purge}. */
public final class DroppedStoreCommands {
  private DroppedStoreCommands() {}

  /** Brings a dropped store back. */
  @Command(
      name = "recover",
      description = "Bring a dropped store back, with all that it had.",
      footer = {
        "",
        "This works until the store's data is deleted; 'store list --dropped' shows such stores.",
        "",
        "Examples:",
        "  tideline store recover inbox",
      })
  public static final class Recover implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private StoreTarget target;

    public Recover(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (TidelineClient client = target.connect()) {
        StoreInfo store = client.stores().recover(target.store());
        target
            .output(context)
            .done("Recovered store " + store.name() + ".", StoreJson.write(store));
      }
      return ExitCode.OK;
    }
  }

  /** Deletes a dropped store now. */
  @Command(
      name = "purge",
      description = "Delete a dropped store for good, to free its name and disk space now.",
      footer = {
        "",
        "Examples:",
        "  tideline store purge inbox --yes",
      })
  public static final class Purge implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private StoreTarget target;

    @Option(names = "--yes", description = "Required to confirm.")
    private boolean yes;

    public Purge(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      if (!yes) {
        throw target.wrong(
            "purging store " + target.store() + " needs --yes: it cannot be recovered afterwards");
      }
      try (TidelineClient client = target.connect()) {
        client.stores().purge(target.store());
        target
            .output(context)
            .done(
                "Purged store " + target.store() + "; its name is free.",
                Json.object().put("name", target.store()));
      }
      return ExitCode.OK;
    }
  }
}
