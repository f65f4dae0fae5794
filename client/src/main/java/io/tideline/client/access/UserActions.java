package io.tideline.client.access;

import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the members of a messenger may do with their own tokens, and within which limits. Give it to
 * {@link Policy#withActions}. Immutable.
 */
public final class UserActions {
  private final Set<UserAction> actions;
  private final List<String> messageFields;
  private final List<String> reactionKinds;
  private final List<String> memberFields;
  private final int keepEarlier;
  private final int writesPerMinute;

  private UserActions(
      Set<UserAction> actions,
      List<String> messageFields,
      List<String> reactionKinds,
      List<String> memberFields,
      int keepEarlier,
      int writesPerMinute) {
    this.actions = actions;
    this.messageFields = List.copyOf(messageFields);
    this.reactionKinds = List.copyOf(reactionKinds);
    this.memberFields = List.copyOf(memberFields);
    this.keepEarlier = keepEarlier;
    this.writesPerMinute = writesPerMinute;
  }

  public static UserActions of(UserAction... actions) {
    return of(List.of(actions));
  }

  public static UserActions of(Collection<UserAction> actions) {
    Set<UserAction> ordered = EnumSet.noneOf(UserAction.class);
    ordered.addAll(actions);
    return new UserActions(
        Collections.unmodifiableSet(ordered), List.of(), List.of(), List.of(), 0, 0);
  }

  /** The fields that they may send and edit; by default "text". The sender's is never theirs. */
  public UserActions withMessageFields(List<String> names) {
    return new UserActions(
        actions, names, reactionKinds, memberFields, keepEarlier, writesPerMinute);
  }

  /** The kinds with which they may react; by default any. */
  public UserActions withReactionKinds(List<String> kinds) {
    return new UserActions(
        actions, messageFields, kinds, memberFields, keepEarlier, writesPerMinute);
  }

  /** The fields that {@link UserAction#MUTE} lets them change; by default "muted". */
  public UserActions withMemberFields(List<String> names) {
    return new UserActions(
        actions, messageFields, reactionKinds, names, keepEarlier, writesPerMinute);
  }

  /** Each of their edits keeps up to so many earlier versions; by default none. */
  public UserActions withKeepEarlier(int versions) {
    return new UserActions(
        actions, messageFields, reactionKinds, memberFields, versions, writesPerMinute);
  }

  /** Of each user on each node; by default 120. */
  public UserActions withWritesPerMinute(int writes) {
    return new UserActions(
        actions, messageFields, reactionKinds, memberFields, keepEarlier, writes);
  }

  public Set<UserAction> actions() {
    return actions;
  }

  /** Empty for the default, as the next two. */
  public List<String> messageFields() {
    return messageFields;
  }

  public List<String> reactionKinds() {
    return reactionKinds;
  }

  public List<String> memberFields() {
    return memberFields;
  }

  public int keepEarlier() {
    return keepEarlier;
  }

  /** 0 for the default. */
  public int writesPerMinute() {
    return writesPerMinute;
  }

  private List<Object> parts() {
    return List.of(
        actions, messageFields, reactionKinds, memberFields, keepEarlier, writesPerMinute);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof UserActions given && parts().equals(given.parts());
  }

  @Override
  public int hashCode() {
    return Objects.hashCode(parts());
  }

  @Override
  public String toString() {
    return "UserActions" + parts();
  }
}
