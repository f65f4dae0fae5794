package io.tideline.server.erasure;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.tideline.lsm.Engine;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.ReclaimScope;
import io.tideline.lsm.RecordCursor;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.server.command.Command;
import io.tideline.server.command.ReaderRecords;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * The users who were erased from a messenger, for a restore of its conversations. Only the erasures
 * of their inboxes and memberships remember them. Immutable.
 */
public final class ErasedUsers {
  private final Erasures inboxes;
  private final Erasures memberships;

  private ErasedUsers(Erasures inboxes, Erasures memberships) {
    this.inboxes = inboxes;
    this.memberships = memberships;
  }

  /**
   * None for a store that has never delivered.
   *
   * @param all of any stores and clusters
   * @param backup the catalog that has the store
   */
  public static ErasedUsers of(
      Collection<Erasure> all, StoreDescriptor store, CatalogImage backup) {
    DeliveryOptions delivery =
        store.options().hasDelivery()
            ? store.options().getDelivery()
            : store.facts().getLastDelivery();
    return new ErasedUsers(
        in(delivery.getInboxStore(), all, backup), in(delivery.getMembershipStore(), all, backup));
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
      var _ = engine.reclaim(ReclaimScope.ALL);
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
      for (IdentifierValue user : usersNamed(reader.substring(0, end))) {
        byte[] key = IdentifierCodec.encode(List.of(user));
        if (memberships.millisOf(key) > timeMillis && inboxes.millisOf(key) != 0) {
          return true;
        }
      }
    }
    return false;
  }

  /** One for each type that a user can have. */
  private static List<IdentifierValue> usersNamed(String name) {
    List<IdentifierValue> users = new ArrayList<>();
    users.add(IdentifierValue.newBuilder().setStringValue(name).build());
    users.add(IdentifierValue.newBuilder().setBytesValue(ByteString.copyFromUtf8(name)).build());
    Long number = Longs.tryParse(name);
    if (number != null && number.toString().equals(name)) {
      users.add(IdentifierValue.newBuilder().setInt64Value(number).build());
    }
    return users;
  }
}
