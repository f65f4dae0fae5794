package io.tideline.client;

import io.grpc.Status;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.TimelineId;

/** The names of a messenger's users and conversations, each an identifier of one STRING field. */
final class WireNames {

  private WireNames() {}

  static IdentifierValue toWire(String name) {
    return WireValues.toIdentifierValue(Value.of(name));
  }

  static String fromWire(IdentifierValue name) {
    return fromWire(TimelineId.newBuilder().addFields(name).build());
  }

  static String fromWire(TimelineId name) {
    if (name.getFieldsCount() == 1 && name.getFields(0).hasStringValue()) {
      return name.getFields(0).getStringValue();
    }
    Identifier identifier = WireValues.fromWire(name);
    throw Failure.local(
            ErrorCode.IDENTIFIER_TYPE,
            Status.Code.INVALID_ARGUMENT,
            "a Messenger needs names of one STRING field, but the store has " + identifier)
        .toException();
  }
}
