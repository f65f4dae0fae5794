package io.tideline.server.service.search;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.proto.internal.v1.TimelineSight;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.UserMemberships;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.conversation.MembershipWalks;
import io.tideline.server.service.conversation.WalkedLog;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.DeliveryStores;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Narrows the scope of a search to what a user may see. Lifetime: one walk of the memberships. */
final class UserScope {
  private static final FieldPath USER = FieldPath.of("user");

  /** Heap of a timeline or a range beside its bytes. */
  private static final int OBJECT_BYTES = 96;

  /** Null if the scope has all timelines with a prefix. */
  private final @Nullable Set<ByteString> named;

  private final byte[] prefix;
  private final CallContext context;
  private final List<byte[]> timelines = new ArrayList<>();
  private final List<TimelineSight> sights = new ArrayList<>();
  private long bytes;
  private @Nullable WalkedLog walked;

  UserScope(Scope asked, CallContext context) {
    List<byte[]> listed = asked.timelines();
    this.named =
        listed == null
            ? null
            : listed.stream().map(UnsafeByteOperations::unsafeWrap).collect(Collectors.toSet());
    this.prefix = listed != null && listed.size() == 1 ? listed.getFirst() : asked.prefix();
    this.context = context;
  }

  /**
   * @param mayLag as in {@link MembershipWalks#forEach}
   */
  Scope narrow(DeliveryStores all, IdentifierValue user, MembershipWalks walks, boolean mayLag)
      throws Exception {
    // No membership has a longer identifier.
    if (all.user(USER, user).length + prefix.length <= Limits.IDENTIFIER_BYTES_MAX) {
      UserMemberships.Builder records = UserMemberships.newBuilder().addPrefix(user);
      if (prefix.length > 0) {
        records.addAllPrefix(IdentifierCodec.decode(prefix));
      }
      walked = walks.forEach(all, records.build(), mayLag, this::add, context);
    }
    return new Scope(new byte[0], timelines, sights);
  }

  /** As {@link WalkedLog#ask}. */
  void askIfUnchanged() {
    if (walked != null) {
      walked.ask();
    }
  }

  /** Whether another walk would certainly find the same. */
  boolean isUnchanged() throws Exception {
    return walked == null || walked.isUnchanged();
  }

  private void add(byte[] timeline, Sight sight) {
    ByteString key = UnsafeByteOperations.unsafeWrap(timeline);
    if (named != null && !named.contains(key)) {
      return;
    }
    context.reserve(2L * timeline.length + OBJECT_BYTES * (1L + sight.ranges().size()));
    timelines.add(timeline);
    bytes += timeline.length;
    if (!sight.isWhole()) {
      TimelineSight.Builder part = TimelineSight.newBuilder().setTimeline(key);
      sight
          .ranges()
          .forEach(
              range -> part.addRangesBuilder().setAfter(range.after()).setThrough(range.through()));
      sights.add(part.build());
      bytes += sights.getLast().getSerializedSize();
    }
    String whatToDo = "these are the user's conversations; give a scope with fewer of them";
    Check.bytes(FieldPath.of("scope"), bytes, Scope.TIMELINES_BYTES_MAX, whatToDo);
  }
}
