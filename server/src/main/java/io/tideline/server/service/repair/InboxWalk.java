package io.tideline.server.service.repair;

import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineCursor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationFacts;
import io.tideline.proto.internal.v1.ConversationProbe;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.RowRepair;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.OriginKind;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.erasure.Progress;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.routing.PartitionReads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Compares the rows of inboxes with their originals. An inbox that was cut too late has rows of
 * lost entries, and one that was cut too early has missed recalls, edits and erasures. An {@link
 * IndexWalk} follows.
 */
final class InboxWalk implements Walk {

  /** A null inbox stands for the first. */
  private record Place(byte @Nullable [] inbox, long sequenceId) {}

  private record Row(ByteString user, long sequenceId, Origin origin, long revision) {
    ConversationProbe probe() {
      return ConversationProbe.newBuilder()
          .setConversation(origin.getConversation())
          .setSequenceId(origin.getSequenceId())
          .build();
    }
  }

  private enum Action {
    KEEP,
    WITHDRAW,
    DELETE
  }

  private final Inspections inspections;
  private Place from = new Place(null, 0);
  private @Nullable Walk following;

  InboxWalk(Inspections inspections) {
    this.inspections = inspections;
  }

  @Override
  public Progress step(Partition partition, StoreDescriptor conversations, CallContext context)
      throws Exception {
    if (following != null) {
      return following.step(partition, conversations, context);
    }
    InboxRows format =
        new InboxRows(conversations.schema().stream().map(IdentifierField::getName).toList());
    List<Row> rows = new ArrayList<>();
    Place next;
    try (ReadView view = PartitionReads.view(partition, context)) {
      next = read(view, format, rows);
    }
    // Such rows are of another store that once had these inboxes.
    rows.removeIf(
        row ->
            !IdentifierCodec.isOf(
                row.origin.getConversation().toByteArray(), conversations.schema()));
    Map<ConversationProbe, ConversationFacts> facts =
        inspections.facts(conversations, rows.stream().map(Row::probe).toList(), context);
    List<DeliveryWrite> writes = new ArrayList<>();
    for (Row row : rows) {
      Action action = judge(row, Objects.requireNonNull(facts.get(row.probe())));
      if (action != Action.KEEP) {
        RowRepair.Builder repair =
            RowRepair.newBuilder().setUser(row.user).setSequenceId(row.sequenceId);
        if (action == Action.WITHDRAW) {
          repair.setEntry(ByteString.copyFrom(format.reference(row.origin)));
        }
        writes.add(DeliveryWrite.newBuilder().setRepairRow(repair).build());
      }
    }
    Walk.write(partition, writes, context);
    if (next == null) {
      following = new IndexWalk(inspections);
    } else {
      from = next;
    }
    return Progress.MOVED;
  }

  /** Fills a page, and returns where the next begins; null after the last. */
  private @Nullable Place read(ReadView view, InboxRows format, List<Row> page) throws IOException {
    int count = 0;
    long bytes = 0;
    try (TimelineCursor inboxes = view.timelines(from.inbox, null)) {
      while (inboxes.next()) {
        byte[] inbox = inboxes.key();
        ByteString user = ByteString.copyFrom(inbox);
        long first = Arrays.equals(inbox, from.inbox) ? from.sequenceId : 0;
        if (++count > Inspections.PROBES_MAX) {
          return new Place(inbox, first);
        }
        try (RowCursor rows = view.scan(inbox, first, Long.MAX_VALUE, Direction.FORWARD)) {
          while (rows.next()) {
            long id = rows.sequenceId();
            if (++count > Inspections.PROBES_MAX || bytes > PAGE_BYTES_MAX) {
              return new Place(inbox, id);
            }
            bytes += inbox.length + rows.valueSize();
            Entry entry = StoredEntry.decode(rows.value(), id);
            long revision = entry.hasOrigin() ? entry.getRevision() : 0;
            format
                .originOf(entry)
                .ifPresent(origin -> page.add(new Row(user, id, origin, revision)));
          }
        }
      }
    }
    return null;
  }

  private static Action judge(Row row, ConversationFacts facts) {
    OriginKind kind = row.origin.getKind();
    if (kind == OriginKind.ORIGIN_KIND_FOLLOW) {
      return facts.getState().hasLargeAfter() ? Action.KEEP : Action.DELETE;
    }
    Action ifOutdated = InboxRows.mayHaveContent(row.origin) ? Action.WITHDRAW : Action.KEEP;
    return switch (facts.getFate()) {
      case ERASED -> Action.DELETE;
      case CHANGED -> ifOutdated;
      case INTACT -> facts.getRevision() < row.revision ? ifOutdated : Action.KEEP;
      // An application's own row may mean another store, and a run of changes may be lost in part.
      case LOST ->
          kind == OriginKind.ORIGIN_KIND_UNSPECIFIED
                  || (kind == OriginKind.ORIGIN_KIND_CHANGES && facts.hasState())
              ? Action.KEEP
              : Action.DELETE;
      case NOT_ASKED, UNRECOGNIZED -> Action.KEEP;
    };
  }
}
