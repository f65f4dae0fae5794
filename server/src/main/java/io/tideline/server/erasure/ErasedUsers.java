package io.tideline.server.erasure;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tideline.lsm.Engine;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.server.command.Command;
import io.tideline.server.command.ReaderRecords;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.fields.ReactionCounts;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.UserNames;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The users who were erased from a messenger, for a restore of its conversations. Only the erasures
 * of their inboxes and memberships remember them. Immutable.
 */
public final class ErasedUsers {
  /** Of the sets of reactions, unless an erasure names another. */
  public static final String REACTION_PREFIX = ReactionCounts.SET_PREFIX;

  private final Erasures inboxes;
  private final Erasures memberships;

  /** Those of {@link #memberships} that have recalled the user's messages. */
  private final Erasures senders;

  /** Those that an earlier version has made, which do not tell. */
  private final Erasures unexplained;

  private final Set<String> reactionPrefixes = new HashSet<>(Set.of(REACTION_PREFIX));

  /**
   * None for a store that has never delivered.
   *
   * @param all of any stores and clusters
   * @param backup the catalog that has the store
   */
  public ErasedUsers(Collection<Erasure> all, StoreDescriptor store, CatalogImage backup) {
    String name = store.lastDelivery().getMembershipStore();
    this.inboxes = in(store.lastDelivery().getInboxStore(), all, backup);
    this.memberships = in(name, all, backup);
    this.senders =
        in(name, all.stream().filter(one -> one.getUser().getWithMessages()).toList(), backup);
    this.unexplained = in(name, all.stream().filter(one -> !one.hasUser()).toList(), backup);
    all.stream()
        .map(one -> one.getUser().getReactionPrefix())
        .filter(prefix -> !prefix.isEmpty())
        .forEach(reactionPrefixes::add);
  }

  private static Erasures in(String name, Collection<Erasure> all, CatalogImage backup) {
    return backup
        .find(name)
        .map(store -> Erasures.of(all, store.facts(), name))
        .orElseGet(() -> Erasures.of(List.of()));
  }

  /** Whether a user may have been erased after this time. */
  public boolean anyAfter(long timeMillis) {
    return Math.min(inboxes.newestMillis(), memberships.newestMillis()) > timeMillis;
  }

  /** Whether one of those may have had messages recalled that a restore cannot know of. */
  public boolean anyUnexplainedAfter(long timeMillis) {
    return Math.min(inboxes.newestMillis(), unexplained.newestMillis()) > timeMillis;
  }

  boolean isErasedAfter(IdentifierValue user, long timeMillis) {
    byte[] key = IdentifierCodec.encode(List.of(user));
    return memberships.millisOf(key) > timeMillis && inboxes.millisOf(key) != 0;
  }

  boolean hasLostMessagesAfter(IdentifierValue user, long timeMillis) {
    return senders.millisOf(IdentifierCodec.encode(List.of(user))) > timeMillis;
  }

  /** Whether a field may be a set of those who have reacted. */
  boolean isReaction(String field) {
    return reactionPrefixes.stream().anyMatch(field::startsWith);
  }

  /**
   * Takes their cursors out of a partition's files. One that has moved since the erasure stays.
   *
   * @param engine which no replica uses
   */
  public void removeCursors(Engine engine) throws IOException, InterruptedException {
    List<Command> removals = anyAfter(0) ? removals(engine) : List.of();
    for (Command removal : removals) {
      Erasures.apply(engine, removal);
    }
    if (!removals.isEmpty()) {
      Erasures.reclaimAll(engine);
    }
  }

  private List<Command> removals(Engine engine) throws IOException {
    List<Command> removals = new ArrayList<>();
    try (ReadView view = engine.view();
        RecordCursor cursors = view.records(RecordTables.CURSOR, null, null)) {
      while (cursors.next()) {
        byte[] timeline = ReaderRecords.timelineOf(cursors.key());
        String reader = CursorRecord.reader(timeline, cursors.key());
        if (isErasedAfter(reader, CursorRecord.decode(cursors.value()).updateTimeMillis())) {
          removals.add(new Command.RemoveCursors(reader.getBytes(UTF_8), false, List.of(timeline)));
        }
      }
    }
    return removals;
  }

  /** A reader is a user, or a device such as "ana/phone". */
  private boolean isErasedAfter(String reader, long timeMillis) {
    for (int end = reader.length(); end > 0; end = reader.lastIndexOf('/', end - 1)) {
      if (UserNames.withText(reader.substring(0, end)).stream()
          .anyMatch(user -> isErasedAfter(user, timeMillis))) {
        return true;
      }
    }
    return false;
  }
}
