package io.tideline.server.courier;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.AddressedHint;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.Hint;
import io.tideline.proto.internal.v1.HintBatch;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandTraits;
import io.tideline.server.command.IdFloor;
import io.tideline.server.command.MessageRows;
import io.tideline.server.command.delivery.ConversationRecords;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.courier.hint.HeldHints;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.UserNames;
import io.tideline.server.replica.ChangeListener;
import io.tideline.server.replica.PartitionReplica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the nodes of members' inboxes of the messages and read marks that this node has just
 * applied as a conversation's leader. It runs before the writers are answered, so a hint is usually
 * ahead of the read that follows a reply. See {@link io.tideline.server.courier.hint}.
 *
 * <p>A hint is read from the view after the log entry, as delivery would read it. Only messages
 * that the entry appended are hinted. A read mark that was refused or repeated at worst repeats an
 * earlier hint to its own user.
 *
 * <p>Threading: safe for the threads that apply logs.
 */
public final class HintSender implements ChangeListener {
  private static final Logger LOG = LoggerFactory.getLogger(HintSender.class);

  /** Of one conversation and log entry. A device reads the earlier ones in the conversation. */
  private static final int MESSAGES_MAX = 32;

  /** Hints times their users, for one log entry. It keeps a bulk load's apply short. */
  private static final int ADDRESSES_MAX = 4_000;

  /** The same for the size of their copies. */
  private static final int BYTES_MAX = 256 << 10;

  // What the heap needs for a roster and for each member, beside their names.
  private static final int ROSTER_BYTES = 200;
  private static final int MEMBER_BYTES = 72;

  /** A present member, who gets the ids above {@code after}. */
  private record Receiver(ByteString user, long after) {}

  /**
   * @param version as {@link ConversationState#getMembersVersion}
   */
  private record Roster(long version, List<Receiver> receivers) {}

  private record RosterKey(long partitionId, ByteString conversation) {}

  /** By partition; empty for one that sends no hints. */
  private record Routes(CatalogImage image, Map<Long, Optional<Route>> found) {}

  private final Catalog catalog;
  private final LocalReplicas replicas;
  private final BiConsumer<String, HintBatch> network;

  /** A roster counts only in a view with its version. It spares a seek in every run. */
  private final Cache<RosterKey, Roster> rosters =
      CacheBuilder.newBuilder()
          .maximumWeight(Runtime.getRuntime().maxMemory() / 128)
          .weigher(HintSender::weigh)
          .build();

  private volatile Routes routes = new Routes(CatalogImage.EMPTY, new ConcurrentHashMap<>());

  /**
   * @param network sends to the node with an id, which may be this one; it must not wait
   */
  public HintSender(
      Catalog catalog, LocalReplicas replicas, BiConsumer<String, HintBatch> network) {
    this.catalog = catalog;
    this.replicas = replicas;
    this.network = network;
  }

  private static int weigh(RosterKey key, Roster roster) {
    int bytes = ROSTER_BYTES + key.conversation.size();
    for (Receiver receiver : roster.receivers) {
      bytes += MEMBER_BYTES + receiver.user.size();
    }
    return bytes;
  }

  @Override
  public void applied(long partitionId, List<Command> commands) {
    if (!commands.isEmpty()
        && CommandTraits.erasesTimelines(commands.getFirst())
        && routeOf(partitionId).isPresent()) {
      replaced(partitionId); // Erased names leave memory.
    }
  }

  @Override
  public void resulted(long partitionId, List<Command> commands, List<CommandResult> results) {
    Route route = routeOf(partitionId).orElse(null);
    if (route == null) {
      return;
    }
    PartitionReplica replica = replicas.replica(partitionId).orElse(null);
    if (replica == null || replica.ledTerm() == 0) {
      return;
    }
    Map<ByteString, Long> firstIds = new LinkedHashMap<>();
    List<Command.CursorMove> moves = new ArrayList<>();
    for (int i = 0; i < commands.size(); i++) {
      Command command = commands.get(i);
      if (command instanceof Command.CommitCursors commit) {
        moves.addAll(commit.moves());
      } else if (command instanceof Command.SetCursors set) {
        moves.addAll(set.moves());
      } else if (command instanceof Command.OfTimeline<?> write && mayAppend(write)) {
        long id = appendedId(results.get(i));
        if (id > 0) {
          firstIds.putIfAbsent(UnsafeByteOperations.unsafeWrap(write.timeline()), id);
        }
      }
    }
    if (firstIds.isEmpty() && moves.isEmpty()) {
      return;
    }
    try (ReadView view = replica.engine().view()) {
      EntryHints hints = new EntryHints(partitionId, route, view);
      for (Map.Entry<ByteString, Long> first : firstIds.entrySet()) {
        hints.addMessages(first.getKey(), first.getValue());
      }
      for (Command.CursorMove move : moves) {
        hints.addCursor(move);
      }
      hints.byNode.forEach((node, batch) -> network.accept(node, batch.build()));
    } catch (IOException e) {
      // The courier meets the same failure, and reports it.
      LOG.debug("partition {} cannot be read for hints", partitionId, e);
    }
  }

  private static boolean mayAppend(Command.OfTimeline<?> write) {
    return write instanceof Command.Append
        || (write instanceof Command.WriteConversation step && step.write().hasStep());
  }

  /** The id of the entry that a send or a step has just appended; 0 for none. */
  private static long appendedId(CommandResult result) {
    if (result instanceof AppendResult.Appended appended && !appended.duplicate()) {
      return appended.sequenceId();
    }
    if (result instanceof CommandResult.ConversationWritten(ConversationOutcome outcome)
        && outcome.getStatus() == ConversationOutcome.Status.DONE
        && !outcome.getStep().getDuplicate()) {
      return outcome.getSequenceId();
    }
    return 0;
  }

  @Override
  public void replaced(long partitionId) {
    rosters.asMap().keySet().removeIf(key -> key.partitionId == partitionId);
  }

  @Override
  public void split(long partitionId, List<Long> successors) {
    replaced(partitionId);
  }

  private Optional<Route> routeOf(long partitionId) {
    CatalogImage image = catalog.image();
    Routes known = routes;
    if (!known.image.equals(image)) {
      known = new Routes(image, new ConcurrentHashMap<>());
      routes = known;
    }
    return known.found.computeIfAbsent(
        partitionId,
        _ ->
            catalog
                .storeOf(partitionId)
                .filter(store -> store.options().hasDelivery())
                .filter(_ -> image.activeVersion().isAtLeast(ClusterVersion.V0_8))
                .map(this::routeOf)
                .filter(Route::isOpen));
  }

  private Route routeOf(StoreDescriptor store) {
    Map<String, StoreDescriptor> byName = new HashMap<>();
    for (String name :
        List.of(
            store.options().getDelivery().getInboxStore(),
            store.options().getDelivery().getMembershipStore())) {
      catalog.find(name).ifPresent(target -> byName.put(name, target));
    }
    return Route.of(store, byName);
  }

  /** The hints of one log entry. */
  private final class EntryHints {
    final Map<String, HintBatch.Builder> byNode = new LinkedHashMap<>();

    private final long partitionId;
    private final Route route;
    private final ReadView view;
    private final long version;
    private final long stamp;
    private int addressesLeft = ADDRESSES_MAX;
    private int bytesLeft = BYTES_MAX;

    EntryHints(long partitionId, Route route, ReadView view) throws IOException {
      this.partitionId = partitionId;
      this.route = route;
      this.view = view;
      this.version = IdFloor.versionOf(view);
      this.stamp = HeldHints.stampOf(route.store(), route.inboxStore());
    }

    /** A conversation's last messages, none of them before {@code firstId}. */
    void addMessages(ByteString name, long firstId) throws IOException {
      byte[] conversation = name.toByteArray();
      ConversationState state = hintedState(conversation);
      TimelineHead head = state == null ? null : view.head(conversation).orElse(null);
      if (state == null || head == null) {
        return;
      }
      List<Receiver> receivers = receivers(name, state);
      Writes writes = new Writes(route, name);
      long last = head.lastSequenceId();
      long from = Math.max(firstId, last - MESSAGES_MAX + 1);
      try (RowCursor rows =
          MessageRows.scan(view, conversation, from, last + 1, Direction.FORWARD)) {
        while (!isFull() && rows.next()) {
          long id = rows.sequenceId();
          long millis = rows.timestampMillis();
          long endMillis = state.getTtlMs() > 0 ? millis + state.getTtlMs() : 0;
          add(
              hint(name)
                  .setMessage(
                      writes.copy(
                          writes.origin(id, millis).setExpireTimeMs(endMillis), rows.value()))
                  .build(),
              receivers.stream().filter(it -> it.after < id).map(Receiver::user).toList());
        }
      }
    }

    void addCursor(Command.CursorMove move) throws IOException {
      byte[] conversation = move.timeline();
      ConversationState state = hintedState(conversation);
      TimelineHead head = state == null ? null : view.head(conversation).orElse(null);
      CursorRecord cursor =
          head == null ? null : CursorRecord.read(view, conversation, move.reader(), head.epoch());
      if (state == null || cursor == null) {
        return;
      }
      ByteString name = UnsafeByteOperations.unsafeWrap(conversation);
      List<ByteString> members = new ArrayList<>();
      for (IdentifierValue user : UserNames.withText(new String(move.reader(), UTF_8))) {
        byte[] encoded = IdentifierCodec.encode(List.of(user));
        if (ConversationRecords.member(view, conversation, encoded)
            .filter(MemberIds::isPresent)
            .isPresent()) {
          members.add(UnsafeByteOperations.unsafeWrap(encoded));
        }
      }
      add(hint(name).setCursor(cursor.sequenceId()).build(), members);
    }

    private boolean isFull() {
      return addressesLeft <= 0 || bytesLeft <= 0;
    }

    /** Null if the conversation gets no hints. Devices read a large group itself. */
    private @Nullable ConversationState hintedState(byte[] conversation) throws IOException {
      return isFull()
          ? null
          : ConversationRecords.state(view, conversation)
              .filter(
                  state -> !state.hasLargeAfter() && !state.getClosed() && !state.hasRestoring())
              .orElse(null);
    }

    /** Those beyond the roster's first page get no hints. */
    private List<Receiver> receivers(ByteString name, ConversationState state) throws IOException {
      RosterKey key = new RosterKey(partitionId, name);
      Roster known = rosters.getIfPresent(key);
      if (known != null && known.version == state.getMembersVersion()) {
        return known.receivers;
      }
      boolean isIndexed = state.hasActive() && !state.getActive().hasNextUser();
      List<Receiver> present = new ArrayList<>();
      for (NamedMember named :
          MemberPage.read(
                  view,
                  isIndexed ? MemberPage.Of.ACTIVE : MemberPage.Of.ALL,
                  name.toByteArray(),
                  UserRange.ALL,
                  MemberPage.MEMBERS_MAX)
              .members()) {
        MemberState member = named.getState();
        if (MemberIds.isPresent(member)) {
          long joinedAfter = member.getPeriodsList().getLast().getAfter();
          present.add(
              new Receiver(named.getUser(), Math.max(joinedAfter, member.getAdoptedThrough())));
        }
      }
      rosters.put(key, new Roster(state.getMembersVersion(), List.copyOf(present)));
      return present;
    }

    private Hint.Builder hint(ByteString conversation) {
      return Hint.newBuilder()
          .setDeliveryId(route.store().options().getDeliveryId())
          .setConversation(conversation)
          .setVersion(version);
    }

    private void add(Hint hint, List<ByteString> users) {
      addressesLeft -= users.size();
      bytesLeft -= hint.getSerializedSize();
      Map<String, AddressedHint.Builder> addressed = new LinkedHashMap<>();
      for (ByteString user : users) {
        PartitionDescriptor inbox = route.inboxStore().partitionOf(user.toByteArray());
        for (String node : inbox.replicas()) {
          addressed
              .computeIfAbsent(node, _ -> AddressedHint.newBuilder().setHint(hint))
              .addUsers(user)
              .addPartitionIds(inbox.partitionId());
        }
      }
      addressed.forEach(
          (node, one) ->
              byNode
                  .computeIfAbsent(node, _ -> HintBatch.newBuilder().setStamp(stamp))
                  .addHints(one));
    }
  }
}
