package io.tideline.server.command.delivery;

import com.google.common.collect.Lists;
import io.tideline.proto.internal.v1.MemberPeriod;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.Value;
import io.tideline.server.messenger.Sight;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Which ids of a conversation a member gets, and which they may read. */
public final class MemberIds {
  /** The field of a membership record that has {@link MemberState#getVersion}. */
  public static final String VERSION_FIELD = "member_version";

  /** The field with the store's delivery id. Versions of different stores cannot be compared. */
  public static final String DELIVERY_ID_FIELD = "delivery_id";

  /** The field with the ranges that the user has hidden, so that a dump keeps them. */
  public static final String HIDDEN_FIELD = "member_hidden";

  /** Its only value if they have forgotten the conversation. */
  public static final String ALL_HIDDEN = "all";

  private MemberIds() {}

  /** The last id of a former member; {@link Long#MAX_VALUE} for a present one. */
  public static long lastId(MemberState member) {
    return end(member.getPeriods(member.getPeriodsCount() - 1));
  }

  /** Whether the user is a member now. */
  public static boolean isPresent(MemberState member) {
    return !member.getPeriodsList().getLast().hasThrough();
  }

  /** Whether the user was a member when this id was given. */
  public static boolean receives(MemberState member, long id) {
    for (MemberPeriod period : member.getPeriodsList()) {
      if (period.getAfter() < id && id <= end(period)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether a device may have a message. One without state keeps what its user has hidden, or
   * forgotten before a return.
   */
  public static boolean mayHave(MemberState member, long id) {
    return Sight.granted(member).has(id)
        || (id <= member.getForgottenThrough() && !Sight.isForgotten(member));
  }

  /**
   * No id through this one is one that a device {@link #mayHave}. History counts: a device from
   * before its user's erasure has such messages, though no period records it.
   */
  public static long mayHaveAfter(MemberState member) {
    return member.getForgottenThrough() == 0
        ? Sight.granted(member).ranges().getFirst().after()
        : 0;
  }

  /** The last id up to this one that the cluster owes the user's inbox; 0 for none. */
  public static long lastOwed(MemberState member, long through) {
    for (MemberPeriod period : member.getPeriodsList().reversed()) {
      long last = Math.min(through, end(period));
      if (last > Math.max(period.getAfter(), member.getAdoptedThrough())) {
        return last;
      }
    }
    return 0;
  }

  /** The fields of the user's membership record. */
  public static Map<String, Value> fields(MemberState member, long deliveryId) {
    Sight sight = Sight.granted(member);
    List<Sight.Range> ranges = new ArrayList<>(sight.ranges());
    Sight.Range last = ranges.removeLast();
    Map<String, Value> fields = new TreeMap<>();
    fields.put(VERSION_FIELD, number(member.getVersion()));
    fields.put(DELIVERY_ID_FIELD, number(deliveryId));
    fields.put("after", number(last.after()));
    if (!sight.isMember()) {
      fields.put("through", number(last.through()));
    }
    if (!ranges.isEmpty()) {
      fields.put("earlier", strings(Lists.transform(ranges, Sight.Range::text)));
    }
    if (Sight.isForgotten(member)) {
      fields.put(HIDDEN_FIELD, strings(List.of(ALL_HIDDEN)));
    } else if (member.getHiddenCount() > 0) {
      fields.put(
          HIDDEN_FIELD,
          strings(Lists.transform(Sight.rangesOf(member.getHiddenList()), Sight.Range::text)));
    }
    if (isPresent(member) && !member.getShared().isEmpty()) {
      Map<String, Value> shared = new TreeMap<>(SharedFields.of(member).getFieldsMap());
      fields.putAll(shared);
      fields.put(SharedFields.NAMES_FIELD, strings(List.copyOf(shared.keySet())));
    }
    return fields;
  }

  private static Value strings(List<String> texts) {
    return Value.newBuilder()
        .setStringListValue(StringList.newBuilder().addAllValues(texts))
        .build();
  }

  private static long end(MemberPeriod period) {
    return period.hasThrough() ? period.getThrough() : Long.MAX_VALUE;
  }

  private static Value number(long value) {
    return Value.newBuilder().setInt64Value(value).build();
  }
}
