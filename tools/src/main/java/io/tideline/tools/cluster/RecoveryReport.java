package io.tideline.tools.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.proto.internal.v1.RecoverResponse;
import io.tideline.proto.internal.v1.StoreLoss;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import java.util.ArrayList;
import java.util.List;

/** What an unsafe recovery may lose, for people and as JSON. */
record RecoveryReport(RecoverResponse plan) {

  /** Whether some group has no majority. */
  boolean isNeeded() {
    return forcesCatalog() || plan.getStoresCount() > 0;
  }

  private boolean forcesCatalog() {
    return !plan.getCatalogNode().isEmpty();
  }

  List<String> lines() {
    List<String> lines = new ArrayList<>();
    lines.add(
        "Surviving nodes: %s. Fenced: %s."
            .formatted(
                String.join(", ", plan.getSurvivorsList()),
                plan.getLostNodesCount() == 0
                    ? "none"
                    : String.join(", ", plan.getLostNodesList())));
    if (forcesCatalog()) {
      lines.add(
          "- The catalog goes on from %s. Changes %s may be lost:"
              .formatted(plan.getCatalogNode(), after(plan.getCatalogTimeMs())));
      lines.add("  stores, options, accounts, REVOCATIONS and erasures. Repeat them.");
      lines.add(
          "  Nodes that joined later are fenced too. If one has its disk, start it and run this there.");
    }
    if (plan.getUnknownPartitionsCount() > 0) {
      lines.add(
          "- That catalog does not know partitions %s. The survivors DELETE them; copy their data directories first."
              .formatted(plan.getUnknownPartitionsList()));
    }
    plan.getStoresList().forEach(store -> describe(store, lines));
    if (plan.getStoresCount() > 0) {
      lines.add(
          "- A lost RECALL, removal or leave is undone: the text is back, and the member gets new messages. Repeat them.");
    }
    if (plan.getHomeCount() > 0) {
      lines.add("- The home zones become " + String.join(",", plan.getHomeList()) + ".");
    }
    if (plan.getFinalizes()) {
      lines.add("- The upgrade is finalized: no node can go back to the previous version.");
    }
    return lines;
  }

  private static void describe(StoreLoss store, List<String> lines) {
    String name = "- Store " + store.getStore() + ": ";
    if (store.getForcedPartitionsCount() > 0) {
      lines.add(
          name
              + "%d of %d partitions go on from one copy. Writes %s may be lost."
                  .formatted(
                      store.getForcedPartitionsCount(),
                      store.getPartitions(),
                      after(store.getCompleteThroughMs())));
    }
    if (store.getDamagedPartitionsCount() > 0) {
      lines.add(
          name
              + "partitions %s have only DAMAGED copies, and may not open."
                  .formatted(store.getDamagedPartitionsList()));
    }
    if (store.getEmptyPartitionsCount() > 0) {
      lines.add(
          name
              + "partitions %s have NO COPY LEFT. All their data is lost, and they begin empty."
                  .formatted(store.getEmptyPartitionsList()));
    }
  }

  private static String after(long timeMillis) {
    return timeMillis == 0 ? "of any time" : "after " + Humans.time(timeMillis);
  }

  ObjectNode toJson(String state) {
    ObjectNode json = Json.object().put("state", state).put("finalizes", plan.getFinalizes());
    plan.getSurvivorsList().forEach(json.putArray("survivors")::add);
    plan.getLostNodesList().forEach(json.putArray("fenced")::add);
    plan.getUnknownPartitionsList().forEach(json.putArray("unknown_partitions")::add);
    plan.getHomeList().forEach(json.putArray("home")::add);
    if (forcesCatalog()) {
      json.putObject("catalog")
          .put("node_id", plan.getCatalogNode())
          .put("complete_through_ms", plan.getCatalogTimeMs());
    }
    ArrayNode stores = json.putArray("stores");
    for (StoreLoss store : plan.getStoresList()) {
      ObjectNode one =
          stores
              .addObject()
              .put("store", store.getStore())
              .put("partitions", store.getPartitions())
              .put("complete_through_ms", store.getCompleteThroughMs());
      store.getForcedPartitionsList().forEach(one.putArray("forced_partitions")::add);
      store.getDamagedPartitionsList().forEach(one.putArray("damaged_partitions")::add);
      store.getEmptyPartitionsList().forEach(one.putArray("empty_partitions")::add);
    }
    return json;
  }
}
