package io.tideline.server.service.write;

import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.RouteHint;
import io.tideline.server.command.Command;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import java.time.InstantSource;
import java.util.List;
import java.util.OptionalLong;

/** A {@link BatchAppendRequest}, as {@link BatchWrites} needs it. */
public sealed interface Batch permits Batch.Parsed, PlainBatch {

  FieldPath ITEMS = FieldPath.of("items");

  String store();

  RouteHint route();

  /** Items. */
  int count();

  /** The own time of an item, as {@link Command.Append#appendTimeMillis}. */
  long appendMillis(int place);

  /** Refuses what is wrong whatever the store. */
  void validate(TimelineValidator validator);

  /**
   * The command of an item of a valid batch; refuses an identifier that the schema has not.
   *
   * @param clock as {@link TimelineWrites#firstAttemptMillis} takes it
   */
  Command.Append command(int place, List<IdentifierField> schema, InstantSource clock);

  /** Any request, as protobuf has parsed it. */
  record Parsed(BatchAppendRequest request) implements Batch {

    @Override
    public String store() {
      return request.getStore();
    }

    @Override
    public RouteHint route() {
      return request.getRoute();
    }

    @Override
    public int count() {
      return request.getItemsCount();
    }

    @Override
    public long appendMillis(int place) {
      return request.getItems(place).getTimedMessage().getAppendTimeMs();
    }

    @Override
    public void validate(TimelineValidator validator) {
      validator.validate(request);
    }

    @Override
    public Command.Append command(int place, List<IdentifierField> schema, InstantSource clock) {
      BatchAppendItem item = request.getItems(place);
      return TimelineWrites.command(
          Identifiers.encode(
              ITEMS.index(place).field("timeline"), item.hasTimeline(), item.getTimeline(), schema),
          item.hasTimedMessage() ? item.getTimedMessage().getMessage() : item.getMessage(),
          item.getMessageKey(),
          item.hasExpectedLastSequenceId()
              ? OptionalLong.of(item.getExpectedLastSequenceId())
              : OptionalLong.empty(),
          TimelineWrites.firstAttemptMillis(
              clock, item.getFirstAttemptTimeMs(), request.getSendTimeMs()),
          appendMillis(place));
    }
  }
}
