package io.tideline.client;

import io.tideline.proto.v1.FieldOperation.Builder;
import io.tideline.proto.v1.StringList;
import java.util.LinkedHashMap;
import java.util.Map;

/** The operations of an update on their way to a node. */
final class WireOperations {

  private WireOperations() {}

  /** All of a change as operations, the fields to set and to remove included. */
  static Map<String, io.tideline.proto.v1.FieldOperation> toWire(FieldChange change) {
    Map<String, io.tideline.proto.v1.FieldOperation> wire = new LinkedHashMap<>();
    WireValues.toWire(change.set())
        .getFieldsMap()
        .forEach((name, value) -> wire.put(name, builder().setSet(value).build()));
    change.removeFields().forEach(name -> wire.put(name, builder().setRemove(true).build()));
    change.operations().forEach((name, operation) -> wire.put(name, toWire(operation).build()));
    return wire;
  }

  private static Builder toWire(FieldOperation operation) {
    return switch (operation) {
      case FieldOperation.SetIfAbsent set ->
          builder().setSetIfAbsent(WireValues.toWire(set.value()));
      case FieldOperation.SetJsonIfAbsent set ->
          builder().setSetIfAbsent(WireValues.jsonToWire(set.text()));
      case FieldOperation.Increment increment ->
          builder().setIncrement(WireValues.toWire(increment.amount()));
      case FieldOperation.AddToSet add ->
          builder().setAddToSet(StringList.newBuilder().addAllValues(add.elements()));
      case FieldOperation.RemoveFromSet remove ->
          builder().setRemoveFromSet(StringList.newBuilder().addAllValues(remove.elements()));
    };
  }

  private static Builder builder() {
    return io.tideline.proto.v1.FieldOperation.newBuilder();
  }
}
