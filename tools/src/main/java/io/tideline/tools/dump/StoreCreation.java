package io.tideline.tools.dump;

import io.tideline.client.StoreInfo;
import io.tideline.client.StoreOptions;
import io.tideline.client.StoreSpec;

/** Makes a store like another. */
public final class StoreCreation {
  private StoreCreation() {}

  /** With the identifier schema, the options and the index schemas of {@code model}. */
  public static StoreSpec.Builder builder(
      StoreInfo model, StoreAnnotations annotations, String name) {
    StoreOptions options = model.options();
    StoreSpec.Builder store =
        StoreSpec.builder(name)
            .sequenceMode(options.sequenceMode())
            .replicas(options.replicas())
            .dedupWindow(options.dedupWindow())
            .storageType(options.storageType())
            .auditAll(options.auditAll());
    model.identifierSchema().forEach(field -> store.identifierField(field.name(), field.type()));
    options.ttl().ifPresent(store::ttl);
    options.retentionMaxEntries().ifPresent(store::retentionMaxEntries);
    options.retentionMaxBytes().ifPresent(store::retentionMaxBytes);
    options.messageIndex().ifPresent(store::messageIndex);
    options.metaIndex().ifPresent(store::metaIndex);
    annotations.addTo(store);
    return store;
  }
}
