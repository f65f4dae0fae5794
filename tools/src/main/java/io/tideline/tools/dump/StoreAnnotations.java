package io.tideline.tools.dump;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.tideline.client.ConversationHistory;
import io.tideline.client.StoreDefinition;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.Json;
import java.util.Base64;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/** The annotations of a store, on their way to another. */
public record StoreAnnotations(Map<String, ByteString> values) {

  public static final StoreAnnotations NONE = new StoreAnnotations(Map.of());

  public StoreAnnotations {
    values = Collections.unmodifiableMap(new TreeMap<>(values));
  }

  /** Those of a store, and the one that stands for its delivery. */
  static StoreAnnotations of(StoreDefinition store) {
    Map<String, ByteString> values = new TreeMap<>();
    store.annotations().forEach((name, v) -> values.put(name, ByteString.copyFrom(v)));
    if (store.hasEverDelivered()) {
      values.put(ConversationHistory.HAD_DELIVERY, ByteString.copyFromUtf8("1"));
    }
    return new StoreAnnotations(values);
  }

  static StoreAnnotations read(JsonFields json) {
    Map<String, ByteString> values = new TreeMap<>();
    json.json().fieldNames().forEachRemaining(name -> values.put(name, json.base64(name)));
    return new StoreAnnotations(values);
  }

  /** Whether the store may have a {@link ConversationHistory}. */
  public boolean hadDelivery() {
    return values.containsKey(ConversationHistory.HAD_DELIVERY);
  }

  ObjectNode toJson() {
    ObjectNode json = Json.object();
    values.forEach(
        (name, value) -> json.put(name, Base64.getEncoder().encodeToString(value.toByteArray())));
    return json;
  }

  void addTo(StoreSpec.Builder store) {
    if (!values.isEmpty()) {
      Map<String, byte[]> bytes = new TreeMap<>();
      values.forEach((name, value) -> bytes.put(name, value.toByteArray()));
      store.annotations(bytes);
    }
  }

  /** Whether a store has them all. */
  public boolean areIn(TidelineClient client, String store) {
    return values.isEmpty()
        || of(client.stores().definition(store)).values.entrySet().containsAll(values.entrySet());
  }
}
