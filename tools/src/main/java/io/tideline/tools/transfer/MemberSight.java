package io.tideline.tools.transfer;

import com.google.common.collect.Lists;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.MetaResult;
import io.tideline.client.TidelineClient;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.messenger.Sight;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Which ids of a conversation a user may read, by their membership record. */
public final class MemberSight {
  /** Fit the limit on the identifiers of a call, also with the longest names. */
  private static final int RECORDS_PER_CALL = 100;

  private MemberSight() {}

  /** By user, the records of present and former members. */
  public static Map<String, Message> records(
      TidelineClient client, String memberships, String conversation, List<String> users) {
    Map<String, Message> records = new HashMap<>();
    Lists.partition(users, RECORDS_PER_CALL).stream()
        .map(some -> Lists.transform(some, user -> Identifier.of(user, conversation)))
        .flatMap(some -> client.meta().getAll(memberships, some).stream())
        .map(MetaResult::orThrow)
        .flatMap(found -> found.stream())
        .filter(meta -> isOfAMember(meta.fields()))
        .forEach(meta -> records.put(ChatMapping.name(meta.timeline()), meta.fields()));
    return records;
  }

  /** Present or former. An application may also write a stranger's record, such as to mute. */
  public static boolean isOfAMember(Message record) {
    return (record.get("after") != null || hasLeft(record))
        && record.getLong(MemberIds.VERSION_FIELD).orElse(-1) != 0;
  }

  public static boolean hasLeft(Message record) {
    return record.get("through") != null;
  }

  /** Without what the user has hidden. An empty record allows nothing. */
  public static Sight of(Message record) {
    if (!isOfAMember(record)) {
      return Sight.NONE;
    }
    List<Sight.Range> granted = new ArrayList<>(ranges(record, "earlier"));
    granted.add(
        new Sight.Range(
            record.getLong("after").orElse(0), record.getLong("through").orElse(Sight.OPEN)));
    return new Sight(Sight.merged(granted), !hasLeft(record), false)
        .without(Sight.merged(ranges(record, MemberIds.HIDDEN_FIELD)));
  }

  /** One who has forgotten the conversation has hidden "all", and is granted nothing. */
  private static List<Sight.Range> ranges(Message record, String field) {
    return record.getStringList(field).orElse(List.of()).stream()
        .map(Sight.Range::parse)
        .filter(Objects::nonNull)
        .toList();
  }
}
