package io.tideline.client;

import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.OriginKind;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One element of a timeline's queue. Immutable; later versions add methods. */
public final class Entry {

  static final io.tideline.proto.v1.Entry NO_EXTRAS =
      io.tideline.proto.v1.Entry.getDefaultInstance();

  private static final EntryKind[] KINDS = EntryKind.values();
  private static final ChangeType[] CHANGE_TYPES = ChangeType.values();

  private final long sequenceId;
  private final Instant appendTime;
  private final Message message;
  private final int revision;
  private final boolean recalled;
  private final long targetSequenceId;

  // The enums are kept as ordinals, which makes each entry a word smaller.
  private final byte kind;
  private final byte changeType;

  /** The fields that few entries have. It has no message, and its other fields are not read. */
  private final io.tideline.proto.v1.Entry extras;

  /** An entry with only these values, such as one to load. Each is as the method of its name. */
  public Entry(
      long sequenceId,
      Instant appendTime,
      EntryKind kind,
      Message message,
      int revision,
      boolean recalled,
      long targetSequenceId,
      ChangeType changeType) {
    this(
        sequenceId,
        appendTime,
        kind,
        message,
        revision,
        recalled,
        targetSequenceId,
        changeType,
        NO_EXTRAS);
  }

  @SuppressWarnings("EnumOrdinal") // The ordinals never leave this object.
  Entry(
      long sequenceId,
      Instant appendTime,
      EntryKind kind,
      Message message,
      int revision,
      boolean recalled,
      long targetSequenceId,
      ChangeType changeType,
      io.tideline.proto.v1.Entry extras) {
    assert !extras.hasMessage() : "an entry holds its message once";
    this.sequenceId = sequenceId;
    this.appendTime = appendTime;
    this.kind = (byte) kind.ordinal();
    this.message = message;
    this.revision = revision;
    this.recalled = recalled;
    this.targetSequenceId = targetSequenceId;
    this.changeType = (byte) changeType.ordinal();
    this.extras = extras;
  }

  /** Its position in the queue; from 1 in DENSE and MONOTONIC stores. */
  public long sequenceId() {
    return sequenceId;
  }

  /** When the server accepted it. That never falls within one timeline. */
  public Instant appendTime() {
    return appendTime;
  }

  /** Whether it is a message, or the notice of a change to another entry. */
  public EntryKind kind() {
    return KINDS[kind];
  }

  /** The content: only the kept fields if it was recalled, or those of the read's projection. */
  public Message message() {
    return message;
  }

  /** How often it was updated or recalled; 0 as appended. */
  public int revision() {
    return revision;
  }

  /** Whether the content was taken back. The id stays. */
  public boolean recalled() {
    return recalled;
  }

  /** In a change entry, the entry that changed; else 0. */
  public long targetSequenceId() {
    return targetSequenceId;
  }

  /** In a change entry, what happened to the target. */
  public ChangeType changeType() {
    return CHANGE_TYPES[changeType];
  }

  /** Whether the content is left out, because it was edited after the reading user had left. */
  public boolean isWithheld() {
    return extras.getWithheld();
  }

  /**
   * Whether counters, sets or reactions are left out, because they grew after the user had left.
   */
  public boolean areAdditionsWithheld() {
    return extras.getAdditionsWithheld();
  }

  /** The age at which it is deleted, if it was sent with a TTL or under a timer. */
  public Optional<Duration> ttl() {
    return WireEntries.ttlOf(extras.getTtlMs());
  }

  /** In a conversation, the id of the change entry of its last edit; 0 if it was not edited. */
  public long editSequenceId() {
    return extras.getEditSequenceId();
  }

  /** What edits have replaced and kept, the oldest first. A read with a projection has none. */
  public List<EarlierVersion> earlier() {
    return extras.getEarlierList().stream().map(EarlierVersion::fromWire).toList();
  }

  /** What {@link Messenger#addReaction} has added, by kind. A read with a projection has none. */
  public Map<String, ReactionCount> reactions() {
    Map<String, ReactionCount> counts = new LinkedHashMap<>();
    extras
        .getReactionsList()
        .forEach(count -> counts.put(count.getKind(), new ReactionCount(count)));
    return Collections.unmodifiableMap(counts);
  }

  /** In a change entry, whether its target was deleted by its TTL. */
  public boolean isTargetExpired() {
    return extras.getTargetExpired();
  }

  /** In an inbox that the cluster fills, the conversation's entry that this one stands for. */
  public Optional<InboxReference> origin() {
    Origin origin = extras.getOrigin();
    return origin.getSequenceId() < 1
        ? Optional.empty()
        : Optional.of(
            new InboxReference(
                EncodedIdentifier.decode(origin.getConversation().toByteArray()),
                origin.getSequenceId(),
                origin.getKind() == OriginKind.ORIGIN_KIND_COPY));
  }

  /**
   * Compares the values that the public constructor takes. The others, such as {@link #reactions},
   * depend on who reads and how.
   */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Entry entry
        && sequenceId == entry.sequenceId
        && appendTime.equals(entry.appendTime)
        && kind == entry.kind
        && message.equals(entry.message)
        && revision == entry.revision
        && recalled == entry.recalled
        && targetSequenceId == entry.targetSequenceId
        && changeType == entry.changeType;
  }

  @Override
  public int hashCode() {
    return Objects.hash(sequenceId, appendTime, message, revision);
  }

  @Override
  public String toString() {
    return "Entry[sequenceId=%s, appendTime=%s, kind=%s, message=%s, revision=%s, recalled=%s, targetSequenceId=%s, changeType=%s"
            .formatted(
                sequenceId,
                appendTime,
                kind(),
                message,
                revision,
                recalled,
                targetSequenceId,
                changeType())
        + (isWithheld() ? ", isWithheld=true" : "")
        + ttl().map(age -> ", ttl=" + age).orElse("")
        + (extras.getEarlierCount() == 0 ? "" : ", earlier=" + earlier())
        + (extras.getReactionsCount() == 0 ? "" : ", reactions=" + reactions())
        + "]";
  }
}
