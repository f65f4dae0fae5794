package io.tideline.server.service.write;

import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.server.command.RememberedEdit;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.json.JsonValues;
import java.util.TreeSet;

/**
 * What tells the retry of an edit that replaces its entry from another edit.
 *
 * @param id empty if a repetition is not to be recognised
 * @param fingerprint ignores the order of fields, the form of JSON values, and conditions, which a
 *     retry may have read again
 */
record EditRequest(String id, ChangeType type, boolean announces, long fingerprint) {

  static EditRequest of(UpdateRequest request) {
    Message set = Message.newBuilder().putAllFields(request.getSetFieldsMap()).build();
    UpdateRequest content =
        UpdateRequest.newBuilder()
            .putAllSetFields(JsonValues.stored(set).getFieldsMap())
            .addAllRemoveFields(new TreeSet<>(request.getRemoveFieldsList()))
            .build();
    return of(
        request.getRequestId(),
        ChangeType.CHANGE_TYPE_UPDATED,
        request.getAnnounce(),
        ProtoFormat.encode(content));
  }

  static EditRequest of(RecallRequest request) {
    return of(
        request.getRequestId(),
        ChangeType.CHANGE_TYPE_RECALLED,
        request.getAnnounce(),
        new byte[0]);
  }

  private static EditRequest of(String id, ChangeType type, boolean announces, byte[] content) {
    return new EditRequest(
        id, type, announces, RememberedEdit.fingerprint(type, announces, content));
  }

  boolean repeats(RememberedEdit first) {
    return first.requestFingerprint().orElse(fingerprint) == fingerprint;
  }
}
