package io.tideline.client;

import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What one edit has replaced; see {@link ConversationChange.Builder#keepEarlier}. Immutable. */
public final class EarlierVersion {
  private final int revision;
  private final Instant editTime;
  private final Message fields;

  /** For loading entries. Each argument is as the method of its name. */
  public EarlierVersion(int revision, Instant editTime, Message fields) {
    this.revision = revision;
    this.editTime = editTime;
    this.fields = fields;
  }

  static EarlierVersion fromWire(io.tideline.proto.v1.EarlierVersion wire) {
    return new EarlierVersion(
        wire.getRevision(),
        Instant.ofEpochMilli(wire.getEditTimeMs()),
        WireValues.fromWire(wire.getFields()));
  }

  io.tideline.proto.v1.EarlierVersion toWire() {
    return io.tideline.proto.v1.EarlierVersion.newBuilder()
        .setRevision(revision)
        .setEditTimeMs(editTime.toEpochMilli())
        .setFields(WireValues.toWire(fields))
        .build();
  }

  /** The entry's revision before the edit. */
  public int revision() {
    return revision;
  }

  public Instant editTime() {
    return editTime;
  }

  /** The fields that the edit has replaced or removed, as they were. */
  public Message fields() {
    return fields;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof EarlierVersion version
        && revision == version.revision
        && editTime.equals(version.editTime)
        && fields.equals(version.fields);
  }

  @Override
  public int hashCode() {
    return Objects.hash(revision, editTime, fields);
  }

  @Override
  public String toString() {
    return "EarlierVersion[revision=%s, editTime=%s, fields=%s]"
        .formatted(revision, editTime, fields);
  }
}
