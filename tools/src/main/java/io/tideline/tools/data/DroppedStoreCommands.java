package io.tideline.tools.data;

import io.tideline.client.DeliverySettings;
import io.tideline.client.StoreClient;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import java.util.ArrayList;
import java.util.List;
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
        "A messenger's conversation store brings back its dropped inboxes and memberships too.",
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
        StoreClient stores = client.stores();
        Output output = target.output(context);
        String name = target.store();
        if (isLive(stores, name) && !stores.deliveringTo(name).isEmpty()) {
          // A script may recover the three stores of a messenger one by one.
          output.done(
              "Store " + name + " is not dropped.", StoreJson.write(stores.describe(name).store()));
          return ExitCode.OK;
        }
        output.done("Recovered store " + name + ".", StoreJson.write(stores.recover(name)));
        stores
            .definition(name)
            .delivery()
            .ifPresent(delivery -> recoverTargets(stores, delivery, output));
      }
      return ExitCode.OK;
    }

    private static boolean isLive(StoreClient stores, String name) {
      return stores.list().stream().anyMatch(store -> store.name().equals(name));
    }

    /** Without its inboxes and memberships, the users of a messenger cannot sync or list. */
    private void recoverTargets(StoreClient stores, DeliverySettings delivery, Output output) {
      List<String> missing = new ArrayList<>();
      for (String name : List.of(delivery.inboxStore(), delivery.membershipStore())) {
        try {
          var _ = stores.recover(name);
          output.warn("Recovered store " + name + " too, because its users need it.");
        } catch (TidelineException refused) {
          switch (refused.code()) {
            case CONDITION_FAILED -> {} // It is not dropped.
            case STORE_NOT_FOUND -> missing.add(name);
            case PERMISSION_DENIED ->
                output.warn("Store " + name + " was not checked: " + refused.getMessage());
            default -> throw refused;
          }
        }
      }
      if (!missing.isEmpty()) {
        throw new ToolException(
            ExitCode.FAILED,
            "the users of store %s cannot sync or list without %s"
                .formatted(target.store(), String.join(" and ", missing)),
            "Bring each back with 'tideline restore --store', or make empty ones with 'tideline messenger create'.");
      }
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
