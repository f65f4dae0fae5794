package io.tideline.client;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.ErasedTimelines;
import io.tideline.proto.v1.ExpiredEntries;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;

/** One change of a store. It carries the present content, so revisions may be skipped. */
public final class ChangeEvent {

  /** What has happened. */
  public enum Kind {
    /** The entry is new, or part of a snapshot. */
    APPENDED,
    /** The entry was updated, recalled or put. */
    UPDATED,
    /** The entry with this id was deleted. */
    DELETED,
    /** The entry with this id was written, and removed before it could be read. */
    GONE,
    /** The entries through this id were removed. */
    TRIMMED,
    /** The entries through this id, the meta and the cursors were removed. */
    TIMELINE_DELETED,
    /** The meta was written or removed. */
    META,
    /** The reader's cursor is at this id. */
    CURSOR,
    /** The reader's cursor was removed. */
    CURSOR_DELETED,
    /** Timelines were erased; {@link ChangeEvent#erases} tells which. */
    ERASED,
    /** A kind that this client is too old to know. */
    UNKNOWN,
    /** Entries have passed the store's TTL; {@link ChangeEvent#expires} tells which. */
    EXPIRED
  }

  private final Kind kind;
  private final Optional<Identifier> timeline;
  private final Instant time;
  private final long sequenceId;
  private final Optional<Entry> entry;
  private final Optional<Message> meta;
  private final String reader;
  private final ErasedTimelines erased;
  private final ExpiredEntries expired;
  private final int wireKind;

  ChangeEvent(io.tideline.proto.v1.ChangeEvent wire) {
    this.kind =
        switch (wire.getKind()) {
          case CHANGE_EVENT_KIND_APPENDED -> Kind.APPENDED;
          case CHANGE_EVENT_KIND_UPDATED -> Kind.UPDATED;
          case CHANGE_EVENT_KIND_DELETED -> Kind.DELETED;
          case CHANGE_EVENT_KIND_GONE -> Kind.GONE;
          case CHANGE_EVENT_KIND_TRIMMED -> Kind.TRIMMED;
          case CHANGE_EVENT_KIND_TIMELINE_DELETED -> Kind.TIMELINE_DELETED;
          case CHANGE_EVENT_KIND_META -> Kind.META;
          case CHANGE_EVENT_KIND_CURSOR -> Kind.CURSOR;
          case CHANGE_EVENT_KIND_CURSOR_DELETED -> Kind.CURSOR_DELETED;
          case CHANGE_EVENT_KIND_ERASED -> Kind.ERASED;
          case CHANGE_EVENT_KIND_EXPIRED -> Kind.EXPIRED;
          case CHANGE_EVENT_KIND_UNSPECIFIED, UNRECOGNIZED -> Kind.UNKNOWN;
        };
    this.timeline =
        wire.getTimeline().getFieldsCount() == 0
            ? Optional.empty()
            : Optional.of(WireValues.fromWire(wire.getTimeline()));
    this.time = Instant.ofEpochMilli(wire.getTimeMs());
    this.sequenceId = wire.hasEntry() ? wire.getEntry().getSequenceId() : wire.getSequenceId();
    this.entry =
        wire.hasEntry() ? Optional.of(WireEntries.fromWire(wire.getEntry())) : Optional.empty();
    this.meta =
        wire.hasMeta() ? Optional.of(WireValues.fromWire(wire.getMeta())) : Optional.empty();
    this.reader = wire.getReader();
    this.wireKind = wire.getKindValue();
    this.erased = wire.getErased();
    this.expired = wire.getExpired();
  }

  public Kind kind() {
    return kind;
  }

  /** Empty with ERASED and EXPIRED. */
  public Optional<Identifier> timeline() {
    return timeline;
  }

  /** Of the change; in a snapshot, of the entry, meta or cursor. */
  public Instant time() {
    return time;
  }

  /** The id that the kind speaks of; 0 if none. */
  public long sequenceId() {
    return sequenceId;
  }

  /** With APPENDED and UPDATED. */
  public Optional<Entry> entry() {
    return entry;
  }

  /** With META, unless the timeline has none now. */
  public Optional<Message> meta() {
    return meta;
  }

  /** With CURSOR and CURSOR_DELETED; else empty. */
  public String reader() {
    return reader;
  }

  /** With ERASED, the salt of {@link #erasedHash}; else empty. */
  public byte[] erasedSalt() {
    return erased.getSalt().toByteArray();
  }

  /** With ERASED, what stands for the identifier or prefix, which the cluster has forgotten. */
  public byte[] erasedHash() {
    return erased.getHash().toByteArray();
  }

  /** With ERASED, the lowest encoded identifier that it concerns; empty for no bound. */
  public byte[] erasedStart() {
    return erased.getStart().toByteArray();
  }

  /** With ERASED, the encoded identifier above all that it concerns; empty for no bound. */
  public byte[] erasedEnd() {
    return erased.getEnd().toByteArray();
  }

  /** Whether this event erases what the timeline had before {@link #time}. */
  public boolean erases(Identifier identifier) {
    if (kind != Kind.ERASED || !isInRange(identifier, erased.getStart(), erased.getEnd())) {
      return false;
    }
    ByteString salted = erased.getSalt();
    for (Value field : identifier.values()) {
      salted = salted.concat(ByteString.copyFrom(EncodedIdentifier.encode(field)));
      if (sha256(salted).startsWith(erased.getHash())) {
        return true;
      }
    }
    return false;
  }

  /** With EXPIRED, the append time before which the entries that it concerns are gone. */
  public Optional<Instant> expiredBefore() {
    return kind == Kind.EXPIRED
        ? Optional.of(Instant.ofEpochMilli(expired.getBeforeTimeMs()))
        : Optional.empty();
  }

  /** Whether this event removes a timeline's entry with this {@link Entry#appendTime}. */
  public boolean expires(Identifier identifier, Instant appendTime) {
    return expiredBefore().filter(appendTime::isBefore).isPresent()
        && isInRange(identifier, expired.getStart(), expired.getEnd());
  }

  ExpiredEntries expired() {
    return expired;
  }

  /** What tells it from others, without its content. */
  io.tideline.proto.v1.ChangeEvent named() {
    var named =
        io.tideline.proto.v1.ChangeEvent.newBuilder()
            .setKindValue(wireKind)
            .setSequenceId(sequenceId);
    timeline.ifPresent(identifier -> named.setTimeline(WireValues.toWire(identifier)));
    return named.build();
  }

  private static boolean isInRange(Identifier identifier, ByteString start, ByteString end) {
    ByteString key = ByteString.EMPTY;
    for (Value field : identifier.values()) {
      key = key.concat(ByteString.copyFrom(EncodedIdentifier.encode(field)));
    }
    Comparator<ByteString> order = ByteString.unsignedLexicographicalComparator();
    return order.compare(key, start) >= 0 && (end.isEmpty() || order.compare(key, end) < 0);
  }

  private static ByteString sha256(ByteString bytes) {
    try {
      return ByteString.copyFrom(MessageDigest.getInstance("SHA-256").digest(bytes.toByteArray()));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK has SHA-256", e);
    }
  }

  @Override
  public String toString() {
    return "ChangeEvent[kind="
        + kind
        + ", timeline="
        + timeline
        + ", sequenceId="
        + sequenceId
        + "]";
  }
}
