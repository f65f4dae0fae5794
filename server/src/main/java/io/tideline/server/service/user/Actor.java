package io.tideline.server.service.user;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Utf8;
import com.google.common.hash.Hashing;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.PolicyRule;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.UserAction;
import io.tideline.server.access.UserPermit;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.MissingMessage;
import java.util.Base64;
import java.util.Collection;
import java.util.List;

/**
 * An end user who acts in a messenger, during one call.
 *
 * @param user as the store names them
 */
record Actor(UserGate gate, StoreDescriptor store, IdentifierValue user, CallContext context) {
  /** Begins the stored form of end users' keys. No account's key has it by accident. */
  private static final String KEY_PREFIX = "\u0001user:";

  /**
   * Refuses a request that has fields or names a user that are not the caller's.
   *
   * @param named each may be unset
   */
  static Actor of(
      UserGate gate,
      com.google.protobuf.Message request,
      String storeName,
      CallContext context,
      IdentifierValue... named) {
    UserFields.require(request, storeName, context.userPermit());
    StoreDescriptor store = gate.conversations(storeName, context);
    for (IdentifierValue one : named) {
      var _ = gate.self(store, one, context);
    }
    return new Actor(
        gate, store, gate.self(store, IdentifierValue.getDefaultInstance(), context), context);
  }

  UserPermit permit() {
    return context.userPermit();
  }

  PolicyRule rule() {
    return permit().ruleOn(store.name());
  }

  void require(UserAction action) {
    permit().require(action, store.name());
  }

  /** Refuses names that a list of the policy lacks. */
  void requireListed(FieldPath path, Collection<String> names, String list, List<String> allowed) {
    for (String name : names) {
      if (!allowed.contains(name)) {
        throw permit()
            .deny(
                store.name(),
                list,
                "%s is not among the policy's %s, %s".formatted(path.key(name), list, allowed));
      }
    }
  }

  /** Refuses a stranger to the conversation, who must not learn what has become of it. */
  void requireKnown(TimelineId conversation) throws Exception {
    var _ = gate.sight(store, conversation, Sight::isMember, context);
  }

  /** As {@link #requireKnown}; a message that is not the user's to see counts as missing. */
  void requireSeen(TimelineId conversation, String field, long id) throws Exception {
    if (!gate.sight(store, conversation, sight -> sight.has(id), context).has(id)) {
      throw MissingMessage.failure(field, id)
          .withStore(store.name())
          .withTimeline(conversation)
          .toException();
    }
  }

  /**
   * What is stored for the user's message key or request id. A conversation has one set of each, so
   * a member could otherwise occupy the next key of the application or of another member.
   */
  String ownKey(String field, String key) {
    Check.bytes(
        FieldPath.of(field),
        Utf8.encodedLength(key),
        Limits.REQUEST_ID_BYTES_MAX,
        "a random number in text will do");
    if (key.isEmpty()) {
      return key;
    }
    // No sub has a slash.
    byte[] hash = Hashing.sha256().hashString(permit().sub() + "/" + key, UTF_8).asBytes();
    return KEY_PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(hash);
  }
}
