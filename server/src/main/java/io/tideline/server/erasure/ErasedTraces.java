package io.tideline.server.erasure;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.Engine;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.Reaction;
import io.tideline.server.command.IdFloor;
import io.tideline.server.command.PartitionOptions;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.command.delivery.IndexErasure;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.PendingMarks;
import io.tideline.server.command.delivery.PendingRecords;
import io.tideline.server.command.delivery.ReactionRecords;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.fields.ReactionCounts;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.identifier.IdentifierTooLargeException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Does to the files of a restored messenger what later erasures did to the live one, before anybody
 * can read them. All that the files have is from before those erasures.
 *
 * <p>Threading: confined. Lifetime: one partition, whose engine no replica uses.
 */
public final class ErasedTraces {

  /** Changes in one batch of the engine. */
  private static final int BATCH_CHANGES = 100;

  /** Each look at a name takes several hashes, and few names make up most of a partition. */
  private static final int NAMES_CACHED = 100_000;

  private final Engine engine;
  private final ErasedUsers users;
  private final StoreDescriptor conversations;
  private final long timeMillis;
  private final LoadingCache<IdentifierValue, Boolean> erased;
  private final EntryTraces traces;
  private final WriteBatch out = new WriteBatch();
  private boolean hasChanged;

  /**
   * @param conversations the store that delivers, as the backup has it
   * @param timeMillis which the files are of
   */
  public ErasedTraces(
      Engine engine, ErasedUsers users, StoreDescriptor conversations, long timeMillis) {
    this.engine = engine;
    this.users = users;
    this.conversations = conversations;
    this.timeMillis = timeMillis;
    this.erased =
        Caffeine.newBuilder().executor(Runnable::run).maximumSize(NAMES_CACHED).build(this::lookUp);
    this.traces =
        new EntryTraces(
            conversations.lastDelivery().getSenderField(),
            erased::get,
            user -> users.hasLostMessagesAfter(user, timeMillis),
            users::isReaction);
    begin();
  }

  /** Removes the users' memberships and reactions, and recalls their messages if that was asked. */
  public void removeFromConversations() throws IOException, InterruptedException {
    if (!users.anyAfter(timeMillis)) {
      return;
    }
    try (ReadView view = engine.view();
        TimelineCursor timelines = view.timelines(null, null)) {
      while (timelines.next()) {
        cleanConversation(view, timelines.key());
      }
    }
    removeMembers();
    finish();
  }

  /**
   * Turns copies that name the users into references.
   *
   * @param ofConversations the erasures whose copies and entries in indexes are deleted
   */
  public void removeFromInboxes(Erasures ofConversations) throws IOException, InterruptedException {
    if (!users.anyAfter(timeMillis) && ofConversations.newestMillis() <= timeMillis) {
      return;
    }
    Predicate<byte[]> isErased = prefix -> ofConversations.millisOf(prefix) > timeMillis;
    InboxRows format =
        new InboxRows(conversations.schema().stream().map(IdentifierField::getName).toList());
    try (ReadView view = engine.view();
        TimelineCursor inboxes = view.timelines(null, null)) {
      while (inboxes.next()) {
        byte[] inbox = inboxes.key();
        try (RowCursor rows = view.scan(inbox, 1, Long.MAX_VALUE, Direction.FORWARD)) {
          while (rows.next()) {
            cleanCopy(inbox, rows, format, isErased);
            applyIfFull();
          }
        }
      }
    }
    removeFromIndexes(isErased);
    finish();
  }

  private void removeFromIndexes(Predicate<byte[]> isErased) throws IOException {
    ByteString from = ByteString.EMPTY;
    do {
      apply();
      try (ReadView view = engine.view()) {
        long number = IdFloor.versionOf(view);
        from =
            new IndexErasure(view, new PendingMarks(view, out), isErased, number).erasePage(from);
      }
    } while (!from.isEmpty());
  }

  private void cleanCopy(byte[] inbox, RowCursor row, InboxRows format, Predicate<byte[]> isErased)
      throws IOException {
    Entry copy = Entry.parseFrom(row.value());
    Origin origin = format.originOf(copy).orElse(null);
    if (origin == null
        || !IdentifierCodec.isOf(origin.getConversation().toByteArray(), conversations.schema())) {
      return;
    }
    if (IdentifierCodec.prefixes(origin.getConversation().toByteArray()).stream()
        .anyMatch(isErased)) {
      out.delete(inbox, row.sequenceId());
    } else if (InboxRows.mayHaveContent(origin) && !traces.cleaned(copy).equals(copy)) {
      out.put(inbox, row.sequenceId(), row.timestampMillis(), row.kind(), format.reference(origin));
    }
  }

  private void cleanConversation(ReadView view, byte[] conversation) throws IOException {
    PendingRecords records = new PendingRecords(view, out, conversation);
    Map<Long, List<Reaction>> reactions = erasedReactions(view, conversation);
    for (Reaction reaction : Iterables.concat(reactions.values())) {
      records.deleteReaction(reaction);
      applyIfFull();
    }
    boolean isRewritten = false;
    try (RowCursor rows = view.scan(conversation, 1, Long.MAX_VALUE, Direction.FORWARD)) {
      while (rows.next()) {
        Entry stored = Entry.parseFrom(rows.value());
        Entry.Builder clean = traces.cleaned(stored).toBuilder();
        List<Reaction> gone = reactions.getOrDefault(rows.sequenceId(), List.of());
        gone.forEach(one -> ReactionCounts.remove(clean, one));
        for (Reaction one : gone) {
          records.reactions().nameLatest(clean, one);
        }
        if (!clean.build().equals(stored)) {
          out.put(
              conversation,
              rows.sequenceId(),
              rows.timestampMillis(),
              rows.kind(),
              ProtoFormat.encode(clean.build()));
          isRewritten = true;
          applyIfFull();
        }
      }
    }
    if (isRewritten
        && records.hasState()
        && PartitionOptions.isActiveIn(view, ClusterVersion.V0_6)) {
      // A device that has been away since before the erasure still has the texts.
      records.putState(
          records.state().toBuilder()
              .setGeneration(
                  Math.max(records.state().getGeneration() + 1, IdFloor.read(view).timeMillis())));
    }
  }

  private Map<Long, List<Reaction>> erasedReactions(ReadView view, byte[] conversation)
      throws IOException {
    Map<Long, List<Reaction>> found = new HashMap<>();
    try (RecordCursor all =
        ReactionRecords.scan(
            view, conversation, ReactionRecords.first(0), ReactionRecords.first(Long.MAX_VALUE))) {
      while (all.next()) {
        Reaction one =
            ReactionRecords.decode(ReactionRecords.place(conversation, all.key()), all.value());
        if (erased.get(one.getUser())) {
          found.computeIfAbsent(one.getSequenceId(), _ -> new ArrayList<>()).add(one);
        }
      }
    }
    return found;
  }

  /** A conversation may have members and no entry. */
  private void removeMembers() throws IOException {
    apply();
    try (ReadView view = engine.view();
        RecordCursor all = view.records(RecordTables.TAGGED, TaggedKeys.consumersEnd(), null)) {
      byte[] open = {};
      PendingRecords records = null;
      while (all.next()) {
        byte[] conversation = TaggedKeys.timeline(all.key());
        byte[] user =
            TaggedKeys.isMember(conversation, all.key())
                ? TaggedKeys.user(conversation, all.key())
                : null;
        if (user != null && erased.get(IdentifierCodec.decode(user).getFirst())) {
          if (records == null || !Arrays.equals(open, conversation)) {
            records = new PendingRecords(view, out, conversation);
            open = conversation;
          }
          MemberState member = MemberState.parseFrom(all.value());
          if (PartitionOptions.isActiveIn(view, ClusterVersion.V0_8)) {
            records.keepSanctions(ByteString.copyFrom(user), member, conversations.options());
          }
          int leaving = MemberIds.isPresent(member) ? 1 : 0;
          records.deleteMember(ByteString.copyFrom(user));
          records.dropMovedCursor(ByteString.copyFrom(user));
          records.putState(
              records.state().toBuilder()
                  .setMemberCount(records.state().getMemberCount() - leaving));
          applyIfFull();
        }
      }
    }
  }

  private boolean lookUp(IdentifierValue user) {
    try {
      return users.isErasedAfter(user, timeMillis);
    } catch (IdentifierTooLargeException namesNoUser) {
      return false;
    }
  }

  private void begin() {
    LogPosition last = engine.appliedState().position();
    out.clear(new LogPosition(last.index() + 1, last.term()))
        .time(engine.appliedState().timeMillis());
  }

  private void applyIfFull() throws IOException {
    if (out.size() >= BATCH_CHANGES) {
      apply();
    }
  }

  private void apply() throws IOException {
    if (out.size() > 0) {
      engine.apply(out);
      hasChanged = true;
      begin();
    }
  }

  /** On return, the files have nothing of what was replaced. */
  private void finish() throws IOException, InterruptedException {
    apply();
    if (hasChanged) {
      Erasures.reclaimAll(engine);
    }
  }
}
