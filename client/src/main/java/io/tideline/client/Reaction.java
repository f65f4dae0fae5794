package io.tideline.client;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.TimelineId;
import java.time.Instant;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/** One user's reaction to a message. Immutable. */
public final class Reaction {
  /** The order of a listing: by message, kind and user. */
  public static final Comparator<Reaction> ORDER =
      Comparator.comparingLong(Reaction::sequenceId)
          .thenComparing(
              one -> one.wire.getKindBytes(), ByteString.unsignedLexicographicalComparator())
          .thenComparing(Reaction::userIdentifier);

  final io.tideline.proto.v1.Reaction wire;

  /** For a load. Each argument is as the method of its name. */
  public Reaction(long sequenceId, String kind, Value userValue, Instant time) {
    this(
        io.tideline.proto.v1.Reaction.newBuilder()
            .setSequenceId(sequenceId)
            .setKind(Utf8.requireWellFormed(kind))
            .setUser(WireValues.toIdentifierValue(userValue))
            .setTimeMs(time.toEpochMilli())
            .build());
  }

  Reaction(io.tideline.proto.v1.Reaction wire) {
    this.wire = wire;
  }

  /** Of the message. */
  public long sequenceId() {
    return wire.getSequenceId();
  }

  public String kind() {
    return wire.getKind();
  }

  public String user() {
    return WireNames.fromWire(wire.getUser());
  }

  /** As {@link #user}, also in a store whose users are numbers or bytes. */
  public Value userValue() {
    return userIdentifier().values().get(0);
  }

  private Identifier userIdentifier() {
    return WireValues.fromWire(TimelineId.newBuilder().addFields(wire.getUser()).build());
  }

  /** When it was added. */
  public Instant time() {
    return Instant.ofEpochMilli(wire.getTimeMs());
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Reaction reaction && wire.equals(reaction.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return "Reaction[sequenceId=%s, kind=%s, user=%s, time=%s]"
        .formatted(sequenceId(), kind(), userValue(), time());
  }
}
