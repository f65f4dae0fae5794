package io.tideline.it.badinput;

import static io.tideline.it.badinput.BadRequest.invalid;
import static io.tideline.it.badinput.BadRequest.missing;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;

import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.LoadTimelinesRequest;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.Reaction;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.proto.v1.TimelinePiece;
import java.util.Collections;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Wrong loads. The valid piece before each wrong one may not be written either. */
final class BadLoads {

  private BadLoads() {}

  static Stream<BadRequest> all() {
    return Stream.of(
        missing("load without a timeline", load(TimelinePiece.newBuilder()), "pieces[1].timeline"),
        missing(
            "load of an entry without a message",
            load(piece().addEntries(entry(9).clearMessage())),
            "pieces[1].entries[0].message"),
        missing(
            "load of meta without fields",
            load(piece().setMeta(Meta.newBuilder().setRevision(1))),
            "pieces[1].meta.fields"),
        missing(
            "load of a cursor without a time",
            load(piece().addCursors(Cursor.newBuilder().setReader("r").setSequenceId(1))),
            "pieces[1].cursors[0].update_time_ms"),
        invalid(
            "load of a conversation's TTL below a second",
            load(piece().setConversationTtlMs(999)),
            ERROR_REASON_OUT_OF_RANGE,
            "pieces[1].conversation_ttl_ms",
            "999",
            "1000..3153600000000"),
        missing(
            "load of a reaction without a kind",
            load(piece().addReactions(Reaction.newBuilder().setSequenceId(1))),
            "pieces[1].reactions[0].kind"),
        invalid(
            "load of a timer below a second",
            load(piece().setMessageTimerMs(999)),
            ERROR_REASON_OUT_OF_RANGE,
            "pieces[1].message_timer_ms",
            "999",
            "1000..3153600000000"),
        invalid(
            "load of an entry with a negative TTL",
            load(piece().addEntries(entry(9).setTtlMs(-1))),
            ERROR_REASON_OUT_OF_RANGE,
            "pieces[1].entries[0].ttl_ms",
            "-1",
            "1000..3153600000000"),
        invalid(
            "load of ids that fall",
            load(piece().addEntries(entry(9)).addEntries(entry(8))),
            ERROR_REASON_OUT_OF_RANGE,
            "pieces[1].entries[1].sequence_id",
            "8",
            "above 9"),
        invalid(
            "load of a CHANGE entry with a message",
            load(
                piece()
                    .addEntries(
                        entry(9)
                            .setKind(EntryKind.ENTRY_KIND_CHANGE)
                            .setTargetSequenceId(1)
                            .setChangeType(ChangeType.CHANGE_TYPE_UPDATED))),
            ERROR_REASON_OUT_OF_RANGE,
            "pieces[1].entries[0].message",
            "set",
            "unset in a CHANGE entry"),
        invalid(
            "load of a trim mark above the last id",
            load(piece().setHead(head().setTrimmedThroughSequenceId(10))),
            ERROR_REASON_OUT_OF_RANGE,
            "pieces[1].head.trimmed_through_sequence_id",
            "10",
            "-9223372036854775807..9"),
        invalid(
            "load of an epoch that cannot rise",
            load(piece().setHead(head().setEpoch(Long.MAX_VALUE))),
            ERROR_REASON_OUT_OF_RANGE,
            "pieces[1].head.epoch",
            "9223372036854775807",
            "0..9007199254740992"),
        invalid(
            "load of 10,001 items",
            load(piece().addAllDeletedSequenceIds(Collections.nCopies(10_000, 1L))),
            ERROR_REASON_TOO_MANY,
            "pieces",
            "10001",
            "10000"));
  }

  private static TimelinePiece.Builder piece() {
    return TimelinePiece.newBuilder().setTimeline(Samples.TIMELINE);
  }

  private static TimelineHead.Builder head() {
    return TimelineHead.newBuilder().setExists(true).setLastSequenceId(9);
  }

  private static Entry.Builder entry(long sequenceId) {
    return Entry.newBuilder()
        .setSequenceId(sequenceId)
        .setKind(EntryKind.ENTRY_KIND_MESSAGE)
        .setMessage(Samples.fields(1));
  }

  private static Consumer<Wire> load(TimelinePiece.Builder wrong) {
    LoadTimelinesRequest request =
        LoadTimelinesRequest.newBuilder()
            .setStore(Samples.DENSE)
            .addPieces(piece().addEntries(entry(7)))
            .addPieces(wrong)
            .build();
    return wire -> HistoryServiceGrpc.newBlockingStub(wire.channel()).loadTimelines(request);
  }
}
