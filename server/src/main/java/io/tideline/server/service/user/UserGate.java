package io.tideline.server.service.user;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.lsm.MemoryOnly;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.PolicyRule;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.UserMemberships;
import io.tideline.proto.v1.UserTimelines;
import io.tideline.server.access.AccessRefusal;
import io.tideline.server.access.UserPermit;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.command.delivery.MemberStatus;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.identifier.IdentifierTooLargeException;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.read.MemberStatuses;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.rpc.ServiceTable;
import io.tideline.server.service.validate.Identifiers;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The gate for end users: every timeline that one names passes here, and gets the {@link Sight}
 * that his issuer's policy gives him of it. One that is not his refuses the whole call.
 *
 * <p>No handler for accounts serves a user ({@link ServiceTable}). Those for users narrow the
 * request, have it answered as for an account, and cut the reply, on the node that the user has
 * called. So neither reads that are shared nor other nodes need to know of users.
 *
 * <p>Threading: safe for many threads; blocks the caller's.
 */
public final class UserGate {
  private static final long RETRY_AFTER_MILLIS = 100;

  /** So many reads count as a call: one about a thousand timelines may need one for each. */
  private static final int READS_PER_CALL = 10;

  /** Reads with the sights of the timelines, in their order. */
  interface Read {
    Reply with(List<Sight> sights) throws Exception;
  }

  /** Where in a request the timeline at a place is named. */
  interface Where {
    FieldPath of(int place);
  }

  private final Catalog catalog;
  private final Stores stores;
  private final Memberships memberships;
  private final MemberStatuses statuses;
  private final InstantSource clock;

  public UserGate(
      Catalog catalog,
      Stores stores,
      Memberships memberships,
      MemberStatuses statuses,
      InstantSource clock) {
    this.statuses = statuses;
    this.catalog = catalog;
    this.stores = stores;
    this.memberships = memberships;
    this.clock = clock;
  }

  /** Counts an end user's read beside those that the call is for; {@code count} includes it. */
  static void chargeRead(int count, CallContext context) {
    if (context.isOfAUser() && count % READS_PER_CALL == 0) {
      MemoryOnly.beforeWaiting(); // Else a call that is begun twice would be charged twice.
      context.userPermit().chargeCall();
    }
  }

  StoreDescriptor store(String name, CallContext context) {
    return stores.require(name, context);
  }

  StoreDescriptor conversations(String name, CallContext context) {
    return stores.requireConversations(name, context);
  }

  /**
   * What an end user sees of a conversation; refuses a stranger. A replica may lag, so the sight is
   * read again linearizably unless it suffices.
   */
  Sight sight(
      StoreDescriptor store, TimelineId timeline, Predicate<Sight> suffices, CallContext context)
      throws Exception {
    FieldPath path = FieldPath.of("timeline");
    UserPermit permit = context.userPermit();
    Identifiers.validate(path, true, timeline, store.schema());
    IdentifierValue user = self(store, IdentifierValue.getDefaultInstance(), context);
    StoreDescriptor records = membershipStore(permit.ruleOn(store.name()), store, permit);
    ByteString key = keyOf(user, timeline.getFieldsList(), records);
    if (key == null) {
      throw notHis(permit, store.name(), path);
    }
    RosterSights rosters =
        new RosterSights(statuses, memberships, records, user, List.of(key), context);
    Optional<Sight> sight = rosters.read(store, false).getFirst().filter(suffices);
    return (sight.isPresent() ? sight : rosters.read(store, true).getFirst())
        .orElseThrow(() -> notHis(permit, store.name(), path));
  }

  /**
   * Whom a call about a store with delivery is for: the user that an account names, or the end
   * user, if their policy has the store's own memberships.
   */
  public IdentifierValue self(
      StoreDescriptor conversations, IdentifierValue named, CallContext context) {
    if (!context.isOfAUser()) {
      return named;
    }
    UserPermit permit = context.userPermit();
    String store = conversations.name();
    PolicyRule rule = permit.ruleOn(store);
    if (rule.getTimelines() != UserTimelines.USER_TIMELINES_MEMBER
        || !rule.getMembershipStore()
            .equals(conversations.options().getDelivery().getMembershipStore())) {
      throw permit.deny(
          store,
          "a membership store",
          "the policy needs a rule for members, with the membership_store of the store's delivery");
    }
    IdentifierType type =
        membershipStore(rule, conversations, permit).schema().getFirst().getType();
    IdentifierValue user = valueOf(permit.sub(), type);
    boolean isNamed = named.getKindCase() != IdentifierValue.KindCase.KIND_NOT_SET;
    if (user == null || (isNamed && !named.equals(user))) {
      throw permit.deny(store, "the user", "user must be the token's sub, or unset");
    }
    return user;
  }

  /** Reads timelines if all are the user's. What is no identifier of the store is refused. */
  Reply read(String store, List<TimelineId> timelines, Where where, CallContext context, Read read)
      throws Exception {
    UserPermit permit = context.userPermit();
    PolicyRule rule = permit.ruleOn(store);
    if (rule.getTimelines() == UserTimelines.USER_TIMELINES_OWN) {
      for (int place = 0; place < timelines.size(); place++) {
        // One without fields is refused as that, by whoever encodes it.
        TimelineId timeline = timelines.get(place);
        if (timeline.getFieldsCount() > 0 && !isUser(timeline.getFields(0), permit.sub())) {
          throw notHis(permit, store, where.of(place));
        }
      }
      return read.with(Collections.nCopies(timelines.size(), Sight.WHOLE));
    }
    StoreDescriptor described = store(store, context);
    List<List<IdentifierValue>> fields = new ArrayList<>(timelines.size());
    for (int place = 0; place < timelines.size(); place++) {
      TimelineId timeline = timelines.get(place);
      Identifiers.validate(where.of(place), true, timeline, described.schema());
      fields.add(timeline.getFieldsList());
    }
    return asMember(rule, described, fields, where, context, read);
  }

  /** Lists with a prefix. */
  interface PrefixRead {
    Reply with(List<IdentifierValue> prefix, Sight sight) throws Exception;
  }

  /**
   * Lists timelines if all with the prefix are the user's, and he has not left them. Of a store
   * with his own timelines, no prefix stands for these.
   */
  Reply list(String store, List<IdentifierValue> prefix, CallContext context, PrefixRead read)
      throws Exception {
    FieldPath path = FieldPath.of("prefix");
    UserPermit permit = context.userPermit();
    PolicyRule rule = permit.ruleOn(store);
    StoreDescriptor described = store(store, context);
    var _ = Identifiers.encodePrefix(path, prefix, described.schema());
    if (rule.getTimelines() == UserTimelines.USER_TIMELINES_OWN) {
      IdentifierValue user = valueOf(permit.sub(), described.schema().getFirst().getType());
      if (user == null || (!prefix.isEmpty() && !prefix.getFirst().equals(user))) {
        throw notHis(permit, store, path);
      }
      return read.with(prefix.isEmpty() ? List.of(user) : prefix, Sight.WHOLE);
    }
    return asMember(
        rule,
        described,
        List.of(prefix),
        _ -> path,
        context,
        sights -> read.with(prefix, requireMember(sights.getFirst(), store, context)));
  }

  /**
   * Lists the user's own membership records, if they are those that the policy names for a store.
   * The read must be linearizable, and keep to what each record allows.
   */
  Reply listMemberships(String store, UserMemberships asked, CallContext context, PrefixRead read)
      throws Exception {
    UserPermit permit = context.userPermit();
    PolicyRule rule = permit.ruleOn(store);
    if (!rule.getMembershipStore().equals(asked.getStore())
        || permit.ruleOn(asked.getStore()).getTimelines() != UserTimelines.USER_TIMELINES_OWN) {
      throw permit.deny(
          store,
          "a membership store",
          "memberships.store must be the policy's membership_store of this store, and have a rule"
              + " for the user's own timelines");
    }
    var _ = membershipStore(rule, store(store, context), permit);
    long beginMillis = clock.millis();
    Reply reply = list(asked.getStore(), asked.getPrefixList(), context, read);
    requireBelieved(beginMillis);
    return reply;
  }

  /** What a timeline says of itself is as of now, so it is not for those who have left it. */
  static Sight requireMember(Sight sight, String store, CallContext context) {
    if (!sight.isMember()) {
      throw context
          .userPermit()
          .deny(
              store,
              "a membership",
              "the user has left the timeline, and may only read their entries");
    }
    return sight;
  }

  private Reply asMember(
      PolicyRule rule,
      StoreDescriptor store,
      List<List<IdentifierValue>> timelines,
      Where where,
      CallContext context,
      Read read)
      throws Exception {
    UserPermit permit = context.userPermit();
    StoreDescriptor records = membershipStore(rule, store, permit);
    IdentifierValue user = valueOf(permit.sub(), records.schema().getFirst().getType());
    if (user == null) {
      throw permit.deny(store.name(), "a membership", "the user's sub is no int64, as members are");
    }
    List<ByteString> keys = new ArrayList<>(timelines.size());
    for (List<IdentifierValue> fields : timelines) {
      ByteString key = keyOf(user, fields, records);
      if (key == null) {
        FieldPath path = where.of(keys.size());
        var _ = Identifiers.encodePrefix(path, fields, store.schema()); // It may be too large.
        throw notHis(permit, store.name(), path);
      }
      keys.add(key);
    }
    if (goesByRosters(rule, store) && !keys.isEmpty()) {
      return byRosters(
          store,
          new RosterSights(statuses, memberships, records, user, keys, context),
          where,
          read);
    }
    Memberships.@Nullable Known[] found =
        memberships.find(records, user, keys, store.options().getSequenceMode(), context);
    List<Sight> sights = new ArrayList<>(found.length);
    long oldestMillis = Long.MAX_VALUE;
    for (Memberships.Known known : found) {
      if (known == null) {
        throw notHis(permit, store.name(), where.of(sights.size()));
      }
      sights.add(known.sight());
      oldestMillis = Math.min(oldestMillis, known.timeMillis());
    }
    Reply reply = read.with(sights);
    requireBelieved(oldestMillis);
    return reply;
  }

  private static boolean goesByRosters(PolicyRule rule, StoreDescriptor store) {
    return MemberStatus.decidesIn(store.options())
        && rule.getMembershipStore().equals(store.options().getDelivery().getMembershipStore());
  }

  /** The end user, encoded, if rosters decide what they see of a store; else empty. */
  byte[] member(String name, CallContext context) {
    StoreDescriptor store = store(name, context);
    return goesByRosters(context.userPermit().ruleOn(name), store)
        ? IdentifierCodec.encode(
            List.of(self(store, IdentifierValue.getDefaultInstance(), context)))
        : new byte[0];
  }

  /** Reads until the sights after the read are those that it has used. */
  private Reply byRosters(StoreDescriptor first, RosterSights rosters, Where where, Read read)
      throws Exception {
    CallContext context = rosters.context();
    StoreDescriptor store = first;
    List<Optional<Sight>> sights = rosters.read(store, false);
    if (!sights.stream().allMatch(sight -> sight.filter(Sight::isMember).isPresent())) {
      sights = rosters.read(store, true); // The replica may lack a join.
    }
    while (true) {
      int stranger = sights.indexOf(Optional.<Sight>empty());
      if (stranger >= 0) {
        throw notHis(context.userPermit(), store.name(), where.of(stranger));
      }
      Reply reply = read.with(sights.stream().map(Optional::orElseThrow).toList());
      // After a move, another replica may have answered the read.
      StoreDescriptor now = store(store.name(), context);
      List<Optional<Sight>> after = rosters.read(now, !now.equals(store));
      if (after.equals(sights)) {
        return reply;
      }
      context.refuseIfOver();
      store = now;
      sights = after;
    }
  }

  /** Refuses an answer by records that were read too long ago. */
  private void requireBelieved(long readMillis) {
    if (clock.millis() - readMillis > Memberships.BELIEVED_MILLIS) {
      throw Failure.of(
              ERROR_REASON_PARTITION_UNAVAILABLE,
              "the call took so long that the user's memberships may have changed; retry")
          .withRetryAfterMillis(RETRY_AFTER_MILLIS)
          .toException();
    }
  }

  /** The one store that is looked up without the caller's right: the policy names it, not he. */
  private StoreDescriptor membershipStore(
      PolicyRule rule, StoreDescriptor store, UserPermit permit) {
    String name = rule.getMembershipStore();
    Optional<StoreDescriptor> found = catalog.find(name);
    if (found.isEmpty()) {
      stores.awaitCurrent();
      found = catalog.find(name);
    }
    return found
        .filter(records -> fits(records.schema(), store.schema()))
        .orElseThrow(
            () ->
                permit.deny(
                    store.name(),
                    "a membership store",
                    "the policy's membership_store "
                        + name
                        + " does not exist, or its identifier is not a user followed by leading"
                        + " fields of this store's"));
  }

  private static boolean fits(List<IdentifierField> records, List<IdentifierField> store) {
    // A record of the user alone would stand for every timeline.
    boolean fits = records.size() > 1 && records.size() - 1 <= store.size();
    for (int i = 1; fits && i < records.size(); i++) {
      fits = records.get(i).getType() == store.get(i - 1).getType();
    }
    return fits;
  }

  /** Of the record for a timeline, or a prefix; null if there can be none. */
  private static @Nullable ByteString keyOf(
      IdentifierValue user, List<IdentifierValue> fields, StoreDescriptor records) {
    int count = records.schema().size() - 1;
    if (fields.size() < count) {
      return null;
    }
    List<IdentifierValue> key = new ArrayList<>(1 + count);
    key.add(user);
    for (int i = 0; i < count; i++) {
      key.add(fields.get(i));
    }
    try {
      return UnsafeByteOperations.unsafeWrap(IdentifierCodec.encode(key));
    } catch (IdentifierTooLargeException nobodyCouldWriteIt) {
      return null;
    }
  }

  private static boolean isUser(IdentifierValue field, String sub) {
    return switch (field.getKindCase()) {
      case STRING_VALUE -> field.getStringValue().equals(sub);
      case INT64_VALUE -> Long.toString(field.getInt64Value()).equals(sub);
      case BYTES_VALUE -> field.getBytesValue().equals(ByteString.copyFromUtf8(sub));
      case KIND_NOT_SET -> false;
    };
  }

  /** The field that {@link #isUser is the user}; null if none of this type is. */
  private static @Nullable IdentifierValue valueOf(String sub, IdentifierType type) {
    IdentifierValue.Builder value = IdentifierValue.newBuilder();
    switch (type) {
      case IDENTIFIER_TYPE_STRING -> value.setStringValue(sub);
      case IDENTIFIER_TYPE_BYTES -> value.setBytesValue(ByteString.copyFromUtf8(sub));
      case IDENTIFIER_TYPE_INT64 ->
          value.setInt64Value(Objects.requireNonNullElse(Longs.tryParse(sub), 0L));
      case IDENTIFIER_TYPE_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalStateException("a store has a field of " + type);
    }
    IdentifierValue built = value.build();
    return isUser(built, sub) ? built : null;
  }

  private static AccessRefusal notHis(UserPermit permit, String store, FieldPath path) {
    return permit.deny(
        store,
        "the timeline",
        path
            + " is neither the user's own nor one of which they are a member, as the policy requires");
  }
}
