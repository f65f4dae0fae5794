package io.tideline.server.service.device;

import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_DIRECT;
import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_MESSAGE;
import static io.tideline.proto.v1.OriginKind.ORIGIN_KIND_COPY;
import static io.tideline.proto.v1.OriginKind.ORIGIN_KIND_FOLLOW;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.MemberEvent;
import io.tideline.proto.internal.v1.MemberPage;
import io.tideline.proto.internal.v1.MemberRead;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.SyncResult;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.service.validate.Identifiers;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Turns one page of inbox rows into events.
 *
 * <p>A copy is sent as it is if it has the next id of its conversation. Any other row only says how
 * far to read there. With the device at 7, a copy of 8 needs no other read; a copy of 10, a
 * reference to 10 and changes through 10 all read (7, 10]. So a row that the inbox lacks leaves no
 * gap in the device.
 */
final class InboxWalk {
  /**
   * @param origin null if the row stands only for itself
   */
  private record Row(Entry entry, @Nullable Origin origin) {}

  private final Device device;
  private final Sources sources;
  private final Position position;
  private final EventPage page;
  private final InboxRows format;
  private final Map<ByteString, Excerpt> excerpts = new HashMap<>();

  /** The id after which each conversation is read. The copies through it are sent as they are. */
  private final Map<ByteString, Long> copiedThrough = new HashMap<>();

  InboxWalk(Device device, Sources sources, Position position, EventPage page) {
    this.device = device;
    this.sources = sources;
    this.position = position;
    this.page = page;
    this.format = device.stores().rows();
  }

  /** Whether the device then has all that the inbox had. */
  boolean take(SyncResult inbox) throws Exception {
    if (inbox.getEntriesCount() > 0 && page.room().isFull()) {
      return false;
    }
    List<Row> rows = inbox.getEntriesList().stream().map(this::rowOf).toList();
    readConversations(rows);
    for (Row row : rows) {
      Origin origin = row.origin();
      if (!(origin == null ? takeDirect(row.entry()) : take(row.entry(), origin))) {
        return false;
      }
      position.passInbox(row.entry().getSequenceId());
    }
    position.passInbox(inbox.getCoverage().getNextSequenceId() - 1);
    return !inbox.getCoverage().getHasMore();
  }

  private Row rowOf(Entry entry) {
    List<IdentifierField> schema = device.stores().conversations().schema();
    return new Row(
        entry,
        format
            .originOf(entry)
            .filter(origin -> Position.isConversation(origin.getConversation(), schema))
            .orElse(null));
  }

  /** One read for each conversation whose copies do not suffice, in the order of need. */
  private void readConversations(List<Row> rows) throws Exception {
    Map<ByteString, MemberRead> reads = new LinkedHashMap<>();
    for (Row row : rows) {
      Origin origin = row.origin();
      if (origin == null || origin.getKind() == ORIGIN_KIND_FOLLOW) {
        continue;
      }
      ByteString conversation = origin.getConversation();
      long id = origin.getSequenceId();
      long after = copiedThrough.computeIfAbsent(conversation, position::idOf);
      MemberRead planned = reads.get(conversation);
      // A copy may be older than a recall that the device has passed.
      if (planned == null
          && id == after + 1
          && isTrustedCopy(row.entry())
          && id > position.removalsAfter(conversation)) {
        copiedThrough.put(conversation, id);
      } else if (id > (planned == null ? after : planned.getThrough())) {
        reads.put(
            conversation,
            MemberRead.newBuilder()
                .setConversation(conversation)
                .setAfter(after)
                .setThrough(id)
                .build());
      }
    }
    Iterator<MemberPage> pages =
        sources.conversations(List.copyOf(reads.values()), page.room()).iterator();
    reads
        .keySet()
        .forEach(key -> excerpts.put(key, new Excerpt(key, pages.next(), position, page)));
  }

  /** The original of an expired copy may live on: its TTL may have been raised since. */
  private boolean isTrustedCopy(Entry row) {
    return row.getOrigin().getKind() == ORIGIN_KIND_COPY
        && !position.doubts(row.getSequenceId())
        && !hasExpired(row.getOrigin());
  }

  private boolean takeDirect(Entry row) {
    DeviceEvent event =
        DeviceEvent.newBuilder()
            .setKind(DEVICE_EVENT_KIND_DIRECT)
            .setSequenceId(row.getSequenceId())
            .setEntry(row)
            .build();
    // A row with an origin was delivered for an earlier store with other identifiers.
    return !device.getsDirect()
        || row.hasOrigin()
        || page.add(ByteString.EMPTY, event, row.getAppendTimeMs());
  }

  private boolean take(Entry row, Origin origin) throws Exception {
    ByteString conversation = origin.getConversation();
    long id = origin.getSequenceId();
    if (origin.getKind() == ORIGIN_KIND_FOLLOW) {
      position.followed().add(conversation);
      return true;
    }
    if (id <= position.idOf(conversation)) {
      return true;
    }
    if (isTrustedCopy(row) && id <= copiedThrough.getOrDefault(conversation, 0L)) {
      return takeCopy(row);
    }
    Excerpt excerpt = Objects.requireNonNull(excerpts.get(conversation));
    if (isTrustedCopy(row) && id < excerpt.read().getFirstRetainedSequenceId()) {
      // A cap has removed the original, and leaves its copies.
      return excerpt.takeThrough(id - 1) && takeCopy(row);
    }
    boolean lacksNotices =
        copiedThrough.getOrDefault(conversation, 0L) + 1
            < excerpt.read().getFirstRetainedSequenceId();
    if ((lacksNotices && !takeWithdrawals(row)) || !excerpt.takeThrough(id)) {
      return false;
    }
    return id <= excerpt.read().getLastSequenceId() || takeWithdrawals(row);
  }

  private boolean takeCopy(Entry row) {
    Origin origin = row.getOrigin();
    DeviceEvent event =
        DeviceEvent.newBuilder()
            .setKind(DEVICE_EVENT_KIND_MESSAGE)
            .setConversation(Identifiers.decode(origin.getConversation().toByteArray()))
            .setSequenceId(origin.getSequenceId())
            .setEntry(format.original(row))
            .setExpireTimeMs(origin.getExpireTimeMs())
            .build();
    if (!page.add(origin.getConversation(), event, origin.getAppendTimeMs())) {
      return false;
    }
    position.move(origin.getConversation(), origin.getSequenceId());
    return true;
  }

  private boolean hasExpired(Origin origin) {
    long storeTtlMillis = device.stores().conversations().options().getTtlMs();
    return (origin.getExpireTimeMs() != 0 && origin.getExpireTimeMs() <= device.nowMillis())
        || (storeTtlMillis > 0 && origin.getAppendTimeMs() < device.nowMillis() - storeTtlMillis);
  }

  /**
   * Recalls and deletions whose notices are trimmed, or follow the user's leaving. They do not move
   * the conversation's id.
   */
  private boolean takeWithdrawals(Entry row) throws Exception {
    ByteString conversation = row.getOrigin().getConversation();
    int sent = position.sentTargets();
    List<Long> targets =
        row.getOrigin().getRemovedSequenceIdsList().stream().distinct().skip(sent).toList();
    if (targets.isEmpty() || page.room().isFull()) {
      return targets.isEmpty();
    }
    MemberRead request =
        MemberRead.newBuilder()
            .setConversation(conversation)
            .addAllTargetSequenceIds(targets)
            .build();
    MemberPage read = sources.conversations(List.of(request), page.room()).getFirst();
    if (read.hasError()) {
      page.fail(read.getError());
      return false;
    }
    for (MemberEvent next : read.getEventsList()) {
      if (!page.add(conversation, next.getEvent(), row.getAppendTimeMs())) {
        return false;
      }
      position.sentTargets(sent + targets.indexOf(next.getSequenceId()) + 1);
    }
    return !read.getHasMore();
  }
}
