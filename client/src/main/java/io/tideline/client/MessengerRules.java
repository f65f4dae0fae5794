package io.tideline.client;

import com.google.protobuf.InvalidProtocolBufferException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What must hold for each send, step and reaction in a user's name. A write that breaks a rule
 * fails with CONDITION_FAILED. Immutable; pass it to {@link Messenger#setRules}.
 *
 * <pre>{@code
 * chat.setRules(MessengerRules.none()
 *     .ifMember(Filter.not(Filter.equal("silenced", true)))
 *     .ifMeta(Filter.not(Filter.equal("locked", true))));
 * }</pre>
 *
 * <p>They also hold for a plain append that names a present or former member as its sender. Shared
 * fields that count against a user, as "silenced" does here, stay when the user leaves.
 *
 * <p>A user may always leave, and take away what is theirs. Rules do not hold for a step with
 * {@link ConversationChange.Builder#ifNew} or {@link ConversationChange.Builder#ignoreRules}.
 */
public final class MessengerRules {
  private static final MessengerRules NONE =
      new MessengerRules(io.tideline.proto.v1.MessengerRules.getDefaultInstance());

  final io.tideline.proto.v1.MessengerRules wire;

  MessengerRules(io.tideline.proto.v1.MessengerRules wire) {
    this.wire = wire;
  }

  public static MessengerRules none() {
    return NONE;
  }

  /** Replaces the condition on the user's shared fields. Whoever is no member has no fields. */
  public MessengerRules ifMember(Filter sharedFields) {
    return new MessengerRules(
        wire.toBuilder().setMemberFilter(WireValues.toWire(sharedFields)).build());
  }

  /** Replaces the condition on the conversation's meta. Absent meta has no fields. */
  public MessengerRules ifMeta(Filter meta) {
    return new MessengerRules(wire.toBuilder().setMetaFilter(WireValues.toWire(meta)).build());
  }

  /** The condition on the member, for people to read. */
  public Optional<String> memberText() {
    return wire.hasMemberFilter()
        ? Optional.of(FilterText.of(wire.getMemberFilter()))
        : Optional.empty();
  }

  /** The condition on the meta, for people to read. */
  public Optional<String> metaText() {
    return wire.hasMetaFilter()
        ? Optional.of(FilterText.of(wire.getMetaFilter()))
        : Optional.empty();
  }

  /** The protobuf form, which every later version reads. */
  public byte[] toBytes() {
    return wire.toByteArray();
  }

  /**
   * Reads what {@link #toBytes} has written.
   *
   * @throws IllegalArgumentException if the bytes are something else
   */
  public static MessengerRules fromBytes(byte[] bytes) {
    try {
      return new MessengerRules(io.tideline.proto.v1.MessengerRules.parseFrom(bytes));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("these bytes are no rules of a messenger", e);
    }
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof MessengerRules rules && wire.equals(rules.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return "MessengerRules[member=%s, meta=%s]"
        .formatted(memberText().orElse("any"), metaText().orElse("any"));
  }
}
