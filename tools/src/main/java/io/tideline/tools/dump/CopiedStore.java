package io.tideline.tools.dump;

import io.tideline.client.MessengerRules;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreDefinition;
import io.tideline.client.StoreInfo;
import io.tideline.client.StoreOptions;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * What a dump or a copy carries of a store's options. It leaves the change stream and delivery off,
 * so that the new store writes to no live inbox.
 *
 * @param coldAfter zero if the store does not cool
 */
public record CopiedStore(
    StoreInfo info,
    StoreAnnotations annotations,
    Duration coldAfter,
    boolean hasTimeIds,
    MessengerRules rules) {

  public static CopiedStore of(StoreDefinition store) {
    return new CopiedStore(
        store.info(),
        StoreAnnotations.of(store),
        store.coldAfter().orElse(Duration.ZERO),
        store.hasTimeIds(),
        store.rules());
  }

  /** A store without any later option than those of its {@link StoreInfo}. */
  public static CopiedStore of(StoreInfo store) {
    return new CopiedStore(
        store, StoreAnnotations.NONE, Duration.ZERO, false, MessengerRules.none());
  }

  /** Without the source's rules, a target would take writes that the source refuses. */
  public void setRulesOf(TidelineClient client, String target) {
    if (hasRules() && !rules.equals(client.stores().definition(target).rules())) {
      var _ = client.stores().alter(target, StoreAlteration.builder().rules(rules).build());
    }
  }

  public boolean hasRules() {
    return !rules.equals(MessengerRules.none());
  }

  /** A warning for each option of the store that is not carried. */
  public static List<String> warnings(StoreDefinition store) {
    String name = store.info().name();
    List<String> warnings = new ArrayList<>();
    if (store.changeRetention().isPresent()) {
      warnings.add("The change stream of store " + name + " and its consumers are left out.");
    }
    if (store.hasOwnedConsumers()) {
      warnings.add(
          "The option '--consumers owned' of store "
              + name
              + " is left out; set it with the stream.");
    }
    store
        .delivery()
        .ifPresent(
            delivery ->
                warnings.add(
                    "The delivery and members of store %s are left out. `tideline messenger copy` moves a whole messenger. For dumps, take %s too: `tideline messenger create` then brings them back, and resumes the conversations' TTLs."
                        .formatted(name, delivery.membershipStore())));
    return warnings;
  }

  /** A store like this one, under a name. */
  public StoreSpec.Builder spec(String name) {
    StoreOptions options = info.options();
    StoreSpec.Builder store =
        StoreSpec.builder(name)
            .sequenceMode(options.sequenceMode())
            .dedupWindow(options.dedupWindow())
            .storageType(options.storageType())
            .auditAll(options.auditAll())
            .coldAfter(coldAfter)
            .timeIds(hasTimeIds)
            .rules(rules);
    // Up to three, the count tells of the source's cluster, so the copy follows its own.
    if (options.replicas() > 3) {
      store.replicas(options.replicas());
    }
    info.identifierSchema().forEach(field -> store.identifierField(field.name(), field.type()));
    options.ttl().ifPresent(store::ttl);
    options.retentionMaxEntries().ifPresent(store::retentionMaxEntries);
    options.retentionMaxBytes().ifPresent(store::retentionMaxBytes);
    options.messageIndex().ifPresent(store::messageIndex);
    options.metaIndex().ifPresent(store::metaIndex);
    annotations.addTo(store);
    return store;
  }
}
