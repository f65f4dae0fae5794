package io.tideline.client;

import static io.tideline.proto.v1.Ending.ENDING_CLOSE;
import static io.tideline.proto.v1.Ending.ENDING_DISSOLVE;
import static io.tideline.proto.v1.Ending.ENDING_UNSPECIFIED;

import io.tideline.proto.v1.ChangeConversationRequest;
import io.tideline.proto.v1.MessageChange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * One atomic step of a conversation, with the conditions under which it is taken. Immutable; build
 * with {@link #builder} or {@link #by}, and pass to {@link Messenger#change}.
 *
 * <pre>{@code
 * chat.change("team", ConversationChange.by("ana").ifMember(Filter.equal("role", "admin"))
 *     .leave("bob").message(Message.of("text", "Ana removed Bob")).build());
 * }</pre>
 *
 * <p>The parts take effect in this order, however they were given: join, share, meta, the change of
 * an earlier message, the new message, leave and ban, end. Those who leave get the new message, but
 * neither the meta nor the edit.
 */
public final class ConversationChange {
  /** How a step ends its conversation. */
  public enum Ending {
    /** Removes all members, who keep their history. */
    CLOSE,
    /** Removes all members, and deletes the conversation's messages, meta and cursors. */
    DISSOLVE
  }

  /** Without store and timeline. */
  final ChangeConversationRequest wire;

  private ConversationChange(ChangeConversationRequest wire) {
    this.wire = wire;
  }

  /** A step that no member takes, such as a stranger's join or a message of the system. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * A step that fails with NOT_A_MEMBER unless this user is one. They are its message's sender.
   *
   * <p>They change only their own messages; else CONDITION_FAILED. On another's message that they
   * can see, they may count by one, put their own name into a set or take it out, and react. {@link
   * Builder#onlyOwnOr} lets moderators do more.
   */
  public static Builder by(String user) {
    Builder change = new Builder();
    change.wire.getGuardBuilder().setUser(WireNames.toWire(user));
    return change;
  }

  @Override
  public String toString() {
    return "ConversationChange"
        + wire.getAllFields().keySet().stream().map(field -> field.getName()).toList();
  }

  /** Collects a step. A condition that is given twice must hold both times. Not thread-safe. */
  public static final class Builder {
    private final ChangeConversationRequest.Builder wire = ChangeConversationRequest.newBuilder();
    private final Set<String> joining = new LinkedHashSet<>();
    private final Set<String> leaving = new LinkedHashSet<>();
    private final List<Filter> ofMember = new ArrayList<>();
    private final List<Filter> ofMeta = new ArrayList<>();
    private final List<Filter> ofTargets = new ArrayList<>();
    private final Set<String> banned = new LinkedHashSet<>();
    private final Set<String> unbanned = new LinkedHashSet<>();

    private Builder() {}

    /**
     * The {@linkplain #share shared} fields of who acts must match; else CONDITION_FAILED. It does
     * not see the fields of {@link Messenger#updateMember}.
     */
    public Builder ifMember(Filter sharedFields) {
      ofMember.add(sharedFields);
      return this;
    }

    /** The conversation's meta must match; else CONDITION_FAILED. Absent meta has no fields. */
    public Builder ifMeta(Filter meta) {
      ofMeta.add(meta);
      return this;
    }

    /**
     * The shared fields of each user whom the step removes, bans or shares fields of must match;
     * else CONDITION_FAILED. Whoever is no member has no fields.
     */
    public Builder ifTargets(Filter sharedFields) {
      ofTargets.add(sharedFields);
      return this;
    }

    /** Takes the step whatever the {@link MessengerRules} say. */
    public Builder ignoreRules() {
      wire.getGuardBuilder().setIgnoreRules(true);
      return this;
    }

    /** The conversation must not exist yet; else CONDITION_FAILED. Who acts must then join. */
    public Builder ifNew() {
      wire.getGuardBuilder().setIsNew(true);
      return this;
    }

    /** They get all messages from now on. One step names at most 1,000 users. */
    public Builder join(Collection<String> users) {
      joining.addAll(users);
      return this;
    }

    public Builder join(String... users) {
      return join(List.of(users));
    }

    /** As {@link MemberChange.Builder#withHistory}. */
    public Builder withHistory() {
      wire.setWithHistory(true);
      return this;
    }

    /**
     * They may still read what they could. They lose their shared fields, but for those that count
     * against them in the {@link MessengerRules}.
     */
    public Builder leave(Collection<String> users) {
      leaving.addAll(users);
      return this;
    }

    public Builder leave(String... users) {
      return leave(List.of(users));
    }

    /**
     * Removes those who are members, and keeps all of them out: their joins, their reactions and
     * messages in their name fail with CONDITION_FAILED, also after they are erased.
     */
    public Builder ban(Collection<String> users) {
      banned.addAll(users);
      return this;
    }

    public Builder ban(String... users) {
      return ban(List.of(users));
    }

    /** Lifts bans. The same step may join these users. */
    public Builder unban(Collection<String> users) {
      unbanned.addAll(users);
      return this;
    }

    public Builder unban(String... users) {
      return unban(List.of(users));
    }

    /**
     * Sets fields of a member that guards can check, such as a role; at most 1 KiB for each member.
     * Rosters, the member's list and their devices show them.
     */
    public Builder share(String user, Message fields) {
      return share(user, MetaUpdate.builder().setAll(fields).build());
    }

    /** As {@link #share(String, Message)}, with removals and operations. */
    public Builder share(String user, MetaUpdate update) {
      wire.addMembersBuilder().setUser(WireNames.toWire(user)).putAllOperations(operations(update));
      return this;
    }

    /** Sets fields of the conversation's meta, and creates that if it is absent. */
    public Builder meta(Message fields) {
      return meta(MetaUpdate.builder().setAll(fields).build());
    }

    /** As {@link #meta(Message)}, with removals and operations. */
    public Builder meta(MetaUpdate update) {
      operations(update)
          .forEach(
              (name, operation) -> {
                requireFirst(!wire.containsMeta(name), "the meta's field '" + name + "'");
                wire.putMeta(name, operation);
              });
      return this;
    }

    private static Map<String, io.tideline.proto.v1.FieldOperation> operations(MetaUpdate update) {
      if (update.condition().isPresent() || update.expectedRevision().isPresent()) {
        throw new IllegalArgumentException(
            "a part of a step takes no onlyIf or expectedRevision; use ifMember or ifMeta");
      }
      return operations(update.fields());
    }

    private static Map<String, io.tideline.proto.v1.FieldOperation> operations(FieldChange change) {
      if (change.requestId() != null) {
        throw new IllegalArgumentException("a part of a step takes no key; give it to the step");
      }
      change.requireDistinctFields();
      return WireOperations.toWire(change);
    }

    /** Sets fields of an earlier message. A step changes at most one. */
    public Builder edit(long sequenceId, Message fields) {
      return edit(sequenceId, EntryUpdate.builder().setAll(fields).build());
    }

    /** As {@link #edit(long, Message)}, with removals, operations and a condition. */
    public Builder edit(long sequenceId, EntryUpdate update) {
      if (update.expectedRevision().isPresent()) {
        throw new IllegalArgumentException("a step's edit takes no expectedRevision; use onlyIf");
      }
      MessageChange.Builder change =
          target(sequenceId).putAllOperations(operations(update.fields()));
      update.condition().ifPresent(filter -> change.setCondition(WireValues.toWire(filter)));
      return this;
    }

    /** As {@link Messenger#recall}. */
    public Builder recall(long sequenceId, String... keepFields) {
      target(sequenceId).setRecall(true).addAllKeepFields(List.of(keepFields));
      return this;
    }

    /** Removes a message without a trace. */
    public Builder delete(long sequenceId) {
      target(sequenceId).setDelete(true);
      return this;
    }

    /** As {@link Messenger#addReaction}. With {@link #builder}, the user need not be a member. */
    public Builder addReaction(long sequenceId, String user, String kind) {
      return reaction(sequenceId, user, kind, false);
    }

    public Builder removeReaction(long sequenceId, String user, String kind) {
      return reaction(sequenceId, user, kind, true);
    }

    private Builder reaction(long sequenceId, String user, String kind, boolean removes) {
      target(sequenceId)
          .getReactionBuilder()
          .setUser(WireNames.toWire(user))
          .setKind(Utf8.requireWellFormed(kind))
          .setRemove(removes);
      return this;
    }

    private MessageChange.Builder target(long sequenceId) {
      requireFirst(wire.getUpdate().getSequenceId() == 0, "the change of an earlier message");
      return wire.getUpdateBuilder().setSequenceId(sequenceId);
    }

    /**
     * Who acts must have sent the message even to increment, change a set or react; else
     * CONDITION_FAILED. For all other changes, {@link ConversationChange#by} demands that already.
     */
    public Builder onlyOwn() {
      wire.getUpdateBuilder().setOnlyOwn(true);
      return this;
    }

    /**
     * As {@link #onlyOwn}, but if the shared fields of who acts match, as an admin's do, they may
     * change any message and remove any reaction.
     */
    public Builder onlyOwnOr(Filter sharedFields) {
      wire.getUpdateBuilder().setOrMember(WireValues.toWire(sharedFields));
      return onlyOwn();
    }

    /**
     * Removes a message's {@link Entry#earlier}. It may follow an {@link #edit} of that message.
     */
    public Builder purgeEarlier(long sequenceId) {
      boolean isTarget = wire.getUpdate().getSequenceId() == sequenceId;
      (isTarget ? wire.getUpdateBuilder() : target(sequenceId)).setPurgeEarlier(true);
      return this;
    }

    /**
     * Keeps what the edit replaces as {@link Entry#earlier}, until the message is removed.
     *
     * @param versions how many the message keeps, 1 to 100
     */
    public Builder keepEarlier(int versions) {
      wire.getUpdateBuilder().setKeepEarlier(versions);
      return this;
    }

    /** Sends a message: the first of those who join, and the last of those who leave. */
    public Builder message(Message message) {
      requireFirst(!wire.hasMessage(), "the message");
      wire.setMessage(WireValues.toWire(message));
      return this;
    }

    /** As {@link #message(Message)}, of one that disappears at this age. */
    public Builder message(Message message, Duration ttl) {
      wire.setMessageTtlMs(Math.max(1, Limits.positive("ttl", ttl).toMillis()));
      return message(message);
    }

    /** Ends the conversation. From then on, joins and messages fail with CONVERSATION_CLOSED. */
    public Builder end(Ending ending) {
      requireFirst(wire.getEnding() == ENDING_UNSPECIFIED, "the ending");
      wire.setEnding(
          switch (ending) {
            case CLOSE -> ENDING_CLOSE;
            case DISSOLVE -> ENDING_DISSOLVE;
          });
      return this;
    }

    /**
     * Names the step, so that a repetition within the dedup window gets the first answer. By
     * default the client makes a key for its own retries.
     *
     * @param key 1 to 128 bytes
     */
    public Builder key(String key) {
      if (key.isEmpty()) {
        throw new IllegalArgumentException("the key is empty; give 1 to 128 bytes");
      }
      wire.setRequestId(Utf8.requireWellFormed(key));
      return this;
    }

    private static void requireFirst(boolean isFirst, String part) {
      if (!isFirst) {
        throw new IllegalArgumentException(part + " is given twice; a step has it once");
      }
    }

    public ConversationChange build() {
      ChangeConversationRequest.Builder request = wire.build().toBuilder();
      joining.forEach(user -> request.addJoin(WireNames.toWire(user)));
      leaving.forEach(user -> request.addRemove(WireNames.toWire(user)));
      if (!ofMember.isEmpty()) {
        request.getGuardBuilder().setMemberFilter(all(ofMember));
      }
      if (!ofMeta.isEmpty()) {
        request.getGuardBuilder().setMetaFilter(all(ofMeta));
      }
      banned.forEach(user -> request.addBan(WireNames.toWire(user)));
      unbanned.forEach(user -> request.addUnban(WireNames.toWire(user)));
      if (!ofTargets.isEmpty()) {
        request.getGuardBuilder().setTargetFilter(all(ofTargets));
      }
      return new ConversationChange(request.build());
    }

    private static io.tideline.proto.v1.Filter all(List<Filter> filters) {
      return WireValues.toWire(
          filters.size() == 1 ? filters.get(0) : Filter.and(filters.toArray(Filter[]::new)));
    }
  }
}
