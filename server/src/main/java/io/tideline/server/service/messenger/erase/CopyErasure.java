package io.tideline.server.service.messenger.erase;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ERASURE_BLOCKED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EraseUserRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.erasure.EntryTraces;
import io.tideline.server.erasure.ErasedUsers;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.admin.ErasureCalls;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.routing.DeliveryStores;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Cleans the copies that restores have made of a messenger's stores. They have no delivery, so
 * nothing leads from a message to its copies, and all their entries are read. The timelines that
 * the erasure names need nothing here: the catalog erases those in every copy.
 *
 * <p>Lifetime: one job.
 */
final class CopyErasure {

  private final Steps steps;
  private final Cleanup cleanup;
  private final DeliveryStores originals;
  private final ErasureCalls erasures;

  /** Ids of the copies that are clean. */
  private final Set<Long> done = new HashSet<>();

  /** Ids of the copies that deliver, and whose own cleanups are done. */
  private final Set<Long> hadOwnCleanup = new HashSet<>();

  private interface Cleaning {
    void clean(CopySteps copy) throws Exception;
  }

  private record Due(StoreDescriptor copy, Cleaning cleaning) {}

  CopyErasure(Steps steps) {
    this.steps = steps;
    this.cleanup = steps.cleanup();
    this.originals = cleanup.stores();
    this.erasures = cleanup.handlers().erasures();
  }

  /** Cleans the copies that earlier calls have not. */
  void run() throws Exception {
    for (Optional<Due> due = steps.ask(this::next); due.isPresent(); due = steps.ask(this::next)) {
      StoreDescriptor copy = due.get().copy();
      steps.report("cleaning the restored copy " + copy.name());
      try {
        due.get().cleaning().clean(new CopySteps(steps, copy));
        done.add(copy.storeId());
      } catch (FailureException refused) {
        if (refused.failure().reason() != ERROR_REASON_STORE_NOT_FOUND) {
          throw refused;
        }
        // It was dropped or purged meanwhile, and the next look tells which.
      }
    }
  }

  /**
   * Blocks the job while a copy that delivers has not had its own cleanup. Only a call can begin
   * that, because it takes the caller's rights on the copy.
   */
  void requireOwnCleanups(CallContext context) {
    for (StoreDescriptor copy : erasures.deliveringCopies(originals.conversations())) {
      if (!hadOwnCleanup.contains(copy.storeId())) {
        DeliveryStores its = steps.handlers().stores().requireDelivery(copy.name(), context);
        if (!new Cleanup(cleanup.handlers(), its, cleanup.last(), cleanup.user()).isDone()) {
          throw Failure.of(
                  ERROR_REASON_ERASURE_BLOCKED,
                  "the erasure is not complete in the copy %s: the store was given delivery meanwhile"
                      .formatted(copy.name()))
              .toException();
        }
        hadOwnCleanup.add(copy.storeId());
      }
    }
  }

  /** Blocks the job if only dropped copies are left. */
  private Optional<Due> next(CallContext context) {
    EraseUserRequest user = cleanup.user();
    List<Due> all =
        (user == null
                ? Stream.concat(
                    due(originals.inboxes(), this::removeCopiesOfConversations),
                    due(originals.memberships(), this::eraseMemberships))
                : Stream.concat(
                    due(originals.conversations(), copy -> removeFromConversations(copy, user)),
                    due(originals.inboxes(), copy -> removeCopiesOfUser(copy, user))))
            .toList();
    requireOwnCleanups(context);
    Optional<Due> live =
        all.stream().filter(due -> due.copy().state() == StoreState.LIVE).findFirst();
    if (live.isEmpty() && !all.isEmpty()) {
      throw Failure.of(
              ERROR_REASON_ERASURE_BLOCKED,
              "the erasure is not complete in the copy %s: the store is dropped and still has its data; purge or recover it"
                  .formatted(all.getFirst().copy().name()))
          .toException();
    }
    return live;
  }

  /** A live copy that belongs to a messenger of its own gets that one's cleanup instead. */
  private Stream<Due> due(StoreDescriptor original, Cleaning cleaning) {
    return erasures.copies(original).stream()
        .filter(copy -> !done.contains(copy.storeId()))
        .filter(
            copy ->
                copy.state() != StoreState.LIVE
                    || !(copy.options().hasDelivery() || erasures.isDeliveredTo(copy)))
        .map(copy -> new Due(copy, cleaning));
  }

  private void removeCopiesOfConversations(CopySteps inboxes) throws Exception {
    List<byte[]> erased = ErasureCalls.keys(cleanup.last(), originals.conversations());
    inboxes.removeFromIndexes(erased);
    InboxRows rows = originals.rows();
    inboxes.forPages(
        (inbox, entries) ->
            inboxes.delete(
                inbox,
                entries.stream()
                    .filter(
                        row ->
                            rows.originOf(row)
                                .filter(origin -> isUnder(erased, origin.getConversation()))
                                .isPresent())
                    .toList()));
    inboxes.files().compact();
  }

  /** The live roster does not know all who were members at the copy's time. */
  private void eraseMemberships(CopySteps memberships) throws Exception {
    List<byte[]> erased = ErasureCalls.keys(cleanup.last(), originals.conversations());
    memberships.eraseMetas(
        record -> {
          List<IdentifierValue> conversation =
              record.getFieldsList().subList(1, record.getFieldsCount());
          return isUnder(erased, ByteString.copyFrom(IdentifierCodec.encode(conversation)));
        });
  }

  private static boolean isUnder(List<byte[]> prefixes, ByteString conversation) {
    return prefixes.stream()
        .anyMatch(prefix -> conversation.startsWith(ByteString.copyFrom(prefix)));
  }

  private void removeCopiesOfUser(CopySteps inboxes, EraseUserRequest user) throws Exception {
    EntryTraces traces = tracesOf(user);
    InboxRows rows = originals.rows();
    inboxes.forPages(
        (inbox, entries) ->
            inboxes.delete(
                inbox,
                entries.stream()
                    .filter(row -> rows.originOf(row).filter(InboxRows::mayHaveContent).isPresent())
                    .filter(row -> !traces.cleaned(row).equals(row))
                    .toList()));
    inboxes.files().compact();
  }

  private void removeFromConversations(CopySteps copy, EraseUserRequest request) throws Exception {
    EntryTraces traces = tracesOf(request);
    copy.forPages(
        (timeline, entries) -> {
          copy.removeReactions(timeline, request.getUser(), entries);
          for (Entry entry : entries) {
            copy.replace(timeline, entry, traces.cleaned(entry));
          }
        });
    copy.removeEnded();
    copy.forgetMember(ByteString.copyFrom(IdentifierCodec.encode(List.of(request.getUser()))));
    copy.files().removeCursors(request.getUser());
    copy.files().compact();
  }

  private EntryTraces tracesOf(EraseUserRequest request) {
    String prefix = request.getReactionPrefix();
    return new EntryTraces(
        originals.conversations().options().getDelivery().getSenderField(),
        request.getUser()::equals,
        _ -> request.getWithMessages(),
        field ->
            field.startsWith(ErasedUsers.REACTION_PREFIX)
                || (!prefix.isEmpty() && field.startsWith(prefix)));
  }
}
