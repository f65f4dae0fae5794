package io.tideline.client;

import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.OriginKind;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An {@link Entry} with all that the node has told of it. Immutable; later versions add methods.
 */
public final class FullEntry {
  private final Entry entry;

  /** Only what {@link #entry} lacks is read from it. */
  private final io.tideline.proto.v1.Entry wire;

  FullEntry(Entry entry, io.tideline.proto.v1.Entry wire) {
    this.entry = entry;
    this.wire = wire.hasMessage() ? wire.toBuilder().clearMessage().build() : wire;
  }

  FullEntry(io.tideline.proto.v1.Entry wire) {
    this(WireEntries.fromWire(wire), wire);
  }

  /** Its id, time, content and revision. */
  public Entry entry() {
    return entry;
  }

  /** Whether the content is left out, because it was edited after the reading user had left. */
  public boolean isWithheld() {
    return wire.getWithheld();
  }

  /**
   * Whether counters, sets or reactions are left out, because they grew after the user had left.
   */
  public boolean areAdditionsWithheld() {
    return wire.getAdditionsWithheld();
  }

  /** The age at which it is deleted, if it was sent with a TTL or under a timer. */
  public Optional<Duration> ttl() {
    return WireEntries.ttlOf(wire.getTtlMs());
  }

  /** In a conversation, the id of the change entry of its last edit; 0 if it was not edited. */
  public long editSequenceId() {
    return wire.getEditSequenceId();
  }

  /** What edits have replaced and kept, the oldest first. A read with a projection has none. */
  public List<EarlierVersion> earlier() {
    return wire.getEarlierList().stream().map(EarlierVersion::fromWire).toList();
  }

  /** What {@link Messenger#addReaction} has added, by kind. A read with a projection has none. */
  public Map<String, ReactionCount> reactions() {
    Map<String, ReactionCount> counts = new LinkedHashMap<>();
    wire.getReactionsList().forEach(count -> counts.put(count.getKind(), new ReactionCount(count)));
    return Collections.unmodifiableMap(counts);
  }

  /** In a change entry, whether its target was deleted by its TTL. */
  public boolean isTargetExpired() {
    return wire.getTargetExpired();
  }

  /** In an inbox that the cluster fills, the conversation's entry that this one stands for. */
  public Optional<InboxReference> origin() {
    Origin origin = wire.getOrigin();
    return origin.getSequenceId() < 1
        ? Optional.empty()
        : Optional.of(
            new InboxReference(
                EncodedIdentifier.decode(origin.getConversation().toByteArray()),
                origin.getSequenceId(),
                origin.getKind() == OriginKind.ORIGIN_KIND_COPY));
  }

  @Override
  public String toString() {
    return "FullEntry[%s, isWithheld=%s, ttl=%s, editSequenceId=%s, earlier=%s, reactions=%s]"
        .formatted(entry, isWithheld(), ttl(), editSequenceId(), earlier(), reactions());
  }
}
