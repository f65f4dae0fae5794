package io.tideline.tools.copy;

import io.tideline.client.ConversationHistory;
import io.tideline.client.NodeStatus;
import io.tideline.client.StoreDefinition;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.Value;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ClientErrors;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.Login;
import io.tideline.tools.data.Reachability;
import io.tideline.tools.dump.ClusterFloor;
import io.tideline.tools.dump.ClusterSource;
import io.tideline.tools.dump.CopiedStore;
import io.tideline.tools.dump.MembershipSource;
import io.tideline.tools.dump.StoreItem;
import io.tideline.tools.dump.StoreSource;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The store that is copied. Its errors say that they are the source's, not the target's. */
final class Source implements AutoCloseable {

  private final String endpoint;
  private final TidelineClient client;
  private final @Nullable OldCluster old;
  private final StoreInfo store;

  /** Null if the cluster is {@link #old}. */
  private final @Nullable StoreDefinition definition;

  private Source(
      String endpoint,
      TidelineClient client,
      @Nullable OldCluster old,
      StoreInfo store,
      @Nullable StoreDefinition definition) {
    this.endpoint = endpoint;
    this.client = client;
    this.old = old;
    this.store = store;
    this.definition = definition;
  }

  /**
   * @param connection for its {@code --timeout}
   */
  static Source open(Login login, ConnectionOptions connection, String name) {
    String endpoint = login.endpoints().getFirst();
    Reachability.whyAbsent(endpoint)
        .ifPresent(
            why -> {
              throw new ToolException(
                  ExitCode.UNAVAILABLE, why, "Start the source, or correct --from.");
            });
    TidelineClient client = connection.builder(login).build();
    OldCluster old = null;
    try {
      // Version 0.1 has no TLS, and an account of a later one may lack the right to ask.
      if (!login.hasTls()) {
        NodeStatus node = client.admin().nodeStatus();
        old = OldCluster.isOld(node) ? new OldCluster(endpoint, node) : null;
      }
      if (old != null) {
        return new Source(endpoint, client, old, old.store(name), null);
      }
      StoreDefinition definition = client.stores().definition(name);
      ClusterFloor.require(client, name, "the source " + endpoint);
      return new Source(endpoint, client, null, definition.info(), definition);
    } catch (RuntimeException failure) {
      client.close();
      if (old != null) {
        old.close();
      }
      throw failure instanceof TidelineException refused ? failed(endpoint, refused) : failure;
    }
  }

  StoreInfo store() {
    return store;
  }

  TidelineClient client() {
    return client;
  }

  /** Empty on a node of 0.1. */
  Optional<StoreDefinition> definition() {
    return Optional.ofNullable(definition);
  }

  CopiedStore options() {
    return definition == null ? CopiedStore.of(store) : CopiedStore.of(definition);
  }

  List<String> uncopiedOptions() {
    return definition == null ? List.of() : CopiedStore.warnings(definition);
  }

  /** Empty if the store has never had delivery. */
  Optional<ConversationHistory> conversations() {
    return options().annotations().hadDelivery()
        ? Optional.of(client.history().conversations(store.name()))
        : Optional.empty();
  }

  private static Duration lifetime(StoreInfo store) {
    return store.options().ttl().orElse(ChronoUnit.FOREVER.getDuration());
  }

  /** A new stream, which has every write that was acknowledged before. */
  StoreSource read(List<Value> prefix, StoreInfo target) throws IOException {
    OldHeads heads = old == null ? null : OldHeads.list(old, client, store.name(), prefix);
    ClusterSource items =
        heads == null
            ? new ClusterSource(client, store, prefix, null)
            : new ClusterSource(client, store, prefix, null, heads);
    if (lifetime(target).compareTo(lifetime(store)) > 0) {
      items.trimExpired();
    }
    // Version 0.1 has no messengers, so a field of its meta may only look like a member's.
    StoreSource whole = old == null ? new MembershipSource(items, client) : items;
    return new StoreSource() {
      @Override
      public StoreInfo store() {
        return store;
      }

      @Override
      public @Nullable StoreItem next() throws IOException {
        try {
          return whole.next();
        } catch (TidelineException refused) {
          throw failed(endpoint, refused);
        }
      }

      @Override
      public void close() throws IOException {
        try (heads) {
          whole.close();
        }
      }
    };
  }

  private static ToolException failed(String endpoint, TidelineException refused) {
    return new ToolException(
        Objects.requireNonNull(ClientErrors.translate(refused)).exitCode(),
        "the source " + endpoint + ": " + refused.getMessage(),
        switch (refused.code()) {
          case STORE_NOT_FOUND ->
              "See which stores it has: 'tideline store list --endpoint " + endpoint + "'.";
          case UNAUTHENTICATED, PERMISSION_DENIED, CREDENTIAL_EXPIRED ->
              "Give --from-certs or --from-token-file of an account that may read the store.";
          default ->
              "Repeat the command when the source serves; it goes on where it stopped. A source"
                  + " with TLS needs --from-certs or --from-ca, an open one neither.";
        },
        refused);
  }

  @Override
  public void close() {
    try (old) {
      client.close();
    }
  }
}
