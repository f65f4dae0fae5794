package io.tideline.tools.dump;

import io.tideline.client.StoreDefinition;
import io.tideline.client.StoreInfo;
import io.tideline.client.StoreOptions;
import io.tideline.client.StoreSpec;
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
    StoreInfo info, StoreAnnotations annotations, Duration coldAfter, boolean hasTimeIds) {

  public static CopiedStore of(StoreDefinition store) {
    return new CopiedStore(
        store.info(),
        StoreAnnotations.of(store),
        store.coldAfter().orElse(Duration.ZERO),
        store.hasTimeIds());
  }

  /** A store without any later option than those of its {@link StoreInfo}. */
  public static CopiedStore of(StoreInfo store) {
    return new CopiedStore(store, StoreAnnotations.NONE, Duration.ZERO, false);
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
            .replicas(options.replicas())
            .dedupWindow(options.dedupWindow())
            .storageType(options.storageType())
            .auditAll(options.auditAll())
            .coldAfter(coldAfter)
            .timeIds(hasTimeIds);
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
