package io.tideline.server.service.write;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONVERSATION_CLOSED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DEDUP_WINDOW_EXPIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DELIVERY_BACKLOG;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MESSAGE_KEY_REUSED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_A_MEMBER;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_RETAINED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEQUENCE_ID_EXISTS;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEQUENCE_MODE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TIMELINE_NOT_FOUND;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.StepOutcome.Fault;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.PutRequest;
import io.tideline.proto.v1.PutResponse;
import io.tideline.proto.v1.RouteHint;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.TrimResponse;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.Command;
import io.tideline.server.command.delivery.Bans;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.PutResult;
import io.tideline.server.command.result.Restoring;
import io.tideline.server.command.result.TrimResult;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.SessionToken;
import io.tideline.server.service.call.Write;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Outcomes;
import io.tideline.server.service.error.RestoreRefusal;
import io.tideline.server.service.error.Texts;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.OptionalLong;

/** The writes of TimelineService that are about one timeline. */
public final class TimelineWrites {

  private static final FieldPath TIMELINE = FieldPath.of("timeline");

  /** Delivery settles a long backlog as it goes, so there is room again soon. */
  private static final long BACKLOG_RETRY_AFTER_MILLIS = 100;

  private final Stores stores;
  private final TimelineValidator validator;
  private final AppendTimes times;
  private final InstantSource clock;

  /**
   * @param clock by which entries are stamped
   */
  public TimelineWrites(
      Stores stores, TimelineValidator validator, AppendTimes times, InstantSource clock) {
    this.stores = stores;
    this.validator = validator;
    this.times = times;
    this.clock = clock;
  }

  /** Plans an append without a sender. The messenger's {@code Sends} plans the others. */
  public Write<Reply> planAppend(SingleAppend request, CallContext context) {
    assert request.sender() == null : "a send must name its sender in its command";
    StoreDescriptor store = requireAppendable(request, context);
    return planAppend(store, request.command(store.schema(), clock), request.route(), context);
  }

  /** Validates a request, and returns its store if the caller may append to it. */
  public StoreDescriptor requireAppendable(SingleAppend request, CallContext context) {
    request.validate(validator);
    StoreDescriptor store = stores.requireWritable(request.store(), context);
    requireAppends(store);
    if (request.appendMillis() != Command.Append.PRESENT) {
      times.require(store, FieldPath.ROOT, request.appendMillis(), context);
    }
    return store;
  }

  /** Routes the command of a request that has passed {@link #requireAppendable}. */
  public Write<Reply> planAppend(
      StoreDescriptor store, Command.Append command, RouteHint route, CallContext context) {
    Partition partition = context.writesTo(stores.route(store, command.timeline(), route));
    // A request that was held up may have been repeated elsewhere, and its key forgotten since.
    context.refuseIfOver();
    return Write.of(context, () -> partition.write(command))
        .map(
            applied ->
                appendReply(
                    store, command, applied.result(), token(partition, applied.position())));
  }

  private static Reply appendReply(
      StoreDescriptor store, Command.Append command, AppendResult result, ByteString token) {
    if (result instanceof AppendResult.Appended appended) {
      return Reply.of(response(appended, token));
    }
    throw toFailure(result, FieldPath.ROOT, store, Identifiers.decode(command.timeline()))
        .withSessionToken(token)
        .toException();
  }

  static boolean namesBannedUser(ReadView view, byte[] conversation, Value sender)
      throws IOException {
    for (ByteString user : Bans.usersNamed(conversation, sender)) {
      if (Bans.has(view, conversation, user.toByteArray())) {
        return true;
      }
    }
    return false;
  }

  /** The store's mode lets the server give the ids. */
  static void requireAppends(StoreDescriptor store) {
    if (store.options().getSequenceMode() == SequenceMode.SEQUENCE_MODE_MANUAL) {
      throw wrongMode(store, "Append gives ids, but store " + store.name() + " is MANUAL; use Put")
          .toException();
    }
  }

  /**
   * When a message key was first tried, for the command, by the cluster's time, whatever the
   * caller's clock shows; 0 if that is now, or unknown. It is too late by the time that the request
   * was on its way, which nobody knows.
   *
   * @param firstMillis by the caller's clock, 0 if unknown
   * @param sendMillis what that clock showed as the request was sent; 0 if unknown: then it is
   *     taken to be right
   */
  static long firstAttemptMillis(InstantSource clock, long firstMillis, long sendMillis) {
    if (firstMillis == 0 || sendMillis == 0) {
      return firstMillis;
    }
    long ageMillis = sendMillis - firstMillis;
    return ageMillis <= 0 ? 0 : Math.max(1, clock.millis() - ageMillis);
  }

  static Command.Append command(
      byte[] key,
      Message message,
      String messageKey,
      OptionalLong expectedLast,
      long firstAttemptMillis,
      long appendMillis) {
    return new Command.Append(
        key,
        messageKey.getBytes(StandardCharsets.UTF_8),
        expectedLast,
        firstAttemptMillis,
        StoredEntry.KIND_MESSAGE,
        StoredEntry.ofMessage(message),
        appendMillis);
  }

  /** What a session has seen that wrote at a position of a partition's log. */
  static ByteString token(Partition partition, long position) {
    return SessionToken.of(partition.partitionId(), position);
  }

  static AppendResponse response(AppendResult.Appended appended, ByteString sessionToken) {
    return AppendResponse.newBuilder()
        .setSequenceId(appended.sequenceId())
        .setPreviousSequenceId(appended.previousSequenceId())
        .setDuplicate(appended.duplicate())
        .setAppendTimeMs(appended.appendTimeMillis())
        .setDedupSinceMs(appended.dedupSinceMillis())
        .setSessionToken(sessionToken)
        .build();
  }

  /** Why an append wrote nothing. */
  static Failure toFailure(
      AppendResult refused, FieldPath path, StoreDescriptor store, TimelineId timeline) {
    Failure failure =
        switch (refused) {
          case AppendResult.Appended appended ->
              throw new IllegalArgumentException("not refused: " + appended);
          case AppendResult.ConditionFailed condition ->
              Failure.of(
                      ERROR_REASON_CONDITION_FAILED,
                      "the timeline's last id is "
                          + condition.lastSequenceId()
                          + ", not the expected "
                          + condition.expectedLastSequenceId()
                          + "; read what came in between and decide again")
                  .withField(path.field("expected_last_sequence_id").toString())
                  .withValue(Long.toString(condition.lastSequenceId()))
                  .withLimit(Long.toString(condition.expectedLastSequenceId()));
          case AppendResult.MessageKeyReused reused ->
              Failure.of(
                      ERROR_REASON_MESSAGE_KEY_REUSED,
                      "the message_key belongs to another message, which has id "
                          + reused.sequenceId()
                          + "; give every message its own key")
                  .withField(path.field("message_key").toString())
                  .withValue(Long.toString(reused.sequenceId()));
          case AppendResult.DedupWindowExpired expired ->
              Failure.of(
                      ERROR_REASON_DEDUP_WINDOW_EXPIRED,
                      "the first attempt, at "
                          + expired.firstAttemptTimeMillis()
                          + ", is older than the dedup window, which begins at "
                          + expired.dedupSinceMillis()
                          + "; look for the message in the timeline, and append it again if it is"
                          + " missing. If this was the first attempt, the caller's clock is behind:"
                          + " send send_time_ms, or correct the clock")
                  .withField(path.field("first_attempt_time_ms").toString())
                  .withValue(Long.toString(expired.firstAttemptTimeMillis()))
                  .withLimit("at least " + expired.dedupSinceMillis());
          case AppendResult.TimeExpired expired ->
              Failure.of(
                      ERROR_REASON_NOT_RETAINED,
                      "the entry's time is %s, but an earlier TTL of the store has expired all before %s for good; write older history to a new store"
                          .formatted(
                              Instant.ofEpochMilli(expired.appendTimeMillis()),
                              Instant.ofEpochMilli(expired.expireBeforeMillis())))
                  .withField(path.field("timed_message").field("append_time_ms").toString())
                  .withValue(Long.toString(expired.appendTimeMillis()))
                  .withLimit("at least " + expired.expireBeforeMillis());
          case AppendResult.IdRequired manual ->
              wrongMode(
                  store, "Append gives ids, but store " + store.name() + " is MANUAL; use Put");
          case AppendResult.NotAMember _ ->
              Failure.of(
                      ERROR_REASON_NOT_A_MEMBER,
                      "the sender is not a member of the conversation, or it is being erased; nothing was written. Join the sender first")
                  .withField(SingleAppend.SENDER.toString());
          case AppendResult.Ended _ -> closed();
          case AppendResult.AgainstRules broken ->
              RuleRefusals.of(broken.isOfMeta() ? Fault.META_RULE : Fault.MEMBER_RULE, "");
          case AppendResult.Banned _ -> RuleRefusals.of(Fault.BANNED, "");
          case Restoring _ -> RestoreRefusal.failure();
          case AppendResult.Backlogged backlog ->
              backlogged(backlog.entries(), backlog.entriesMax());
          case AppendResult.TooManyEntries hot -> Outcomes.toFailure(Refusal.of(hot));
        };
    return failure.withStore(store.name()).withTimeline(timeline);
  }

  public static Failure closed() {
    return Failure.of(
            ERROR_REASON_CONVERSATION_CLOSED,
            "the conversation is closed, and takes no more members or messages; nothing was written. Begin one with another name")
        .withField("timeline");
  }

  public static Failure backlogged(long entries, long entriesMax) {
    return Failure.of(
            ERROR_REASON_DELIVERY_BACKLOG,
            "%d entries of the conversation wait for delivery, and backlog_entries_max is %d; nothing was written. Retry; if it lasts, see `tideline cluster health`"
                .formatted(entries, entriesMax))
        .withValue(entries + " entries")
        .withLimit(entriesMax + " entries")
        .withRetryAfterMillis(BACKLOG_RETRY_AFTER_MILLIS);
  }

  public Write<Reply> planPut(PutRequest request, CallContext context) {
    validator.validate(request);
    StoreDescriptor store = stores.requireWritable(request.getStore(), context);
    if (store.options().getSequenceMode() != SequenceMode.SEQUENCE_MODE_MANUAL) {
      throw putNeedsManual(store).toException();
    }
    byte[] key =
        Identifiers.encode(TIMELINE, request.hasTimeline(), request.getTimeline(), store.schema());
    Partition partition = context.writesTo(stores.route(store, key, request.getRoute()));
    Command.Put command =
        new Command.Put(
            key,
            request.getSequenceId(),
            request.getOverwrite(),
            StoredEntry.KIND_MESSAGE,
            StoredEntry.ofMessage(request.getMessage()));
    return Write.of(context, () -> partition.write(command))
        .map(applied -> putReply(request, store, partition, applied));
  }

  private static Reply putReply(
      PutRequest request,
      StoreDescriptor store,
      Partition partition,
      WriteOutcome.Applied<PutResult> applied) {
    return switch (applied.result()) {
      case PutResult.Done done ->
          Reply.of(
              PutResponse.newBuilder()
                  .setLastSequenceId(done.lastSequenceId())
                  .setReplaced(done.replaced())
                  .setAppendTimeMs(done.appendTimeMillis())
                  .setSessionToken(token(partition, applied.position()))
                  .build());
      case PutResult.SequenceIdExists exists ->
          throw Failure.of(
                  ERROR_REASON_SEQUENCE_ID_EXISTS,
                  "the timeline has an entry "
                      + exists.sequenceId()
                      + " already; set overwrite to replace it, or use another id")
              .withField("sequence_id")
              .withValue(Long.toString(exists.sequenceId()))
              .withStore(store.name())
              .withTimeline(request.getTimeline())
              .toException();
      case PutResult.Trimmed trimmed ->
          throw Failure.of(
                  ERROR_REASON_NOT_RETAINED,
                  "entries up to "
                      + trimmed.trimmedThroughSequenceId()
                      + " were trimmed, so one at "
                      + trimmed.sequenceId()
                      + " could not be read; use a larger id")
              .withField("sequence_id")
              .withValue(Long.toString(trimmed.sequenceId()))
              .withLimit("above " + trimmed.trimmedThroughSequenceId())
              .withStore(store.name())
              .withTimeline(request.getTimeline())
              .toException();
      case PutResult.NotManual notManual -> throw putNeedsManual(store).toException();
    };
  }

  private static Failure putNeedsManual(StoreDescriptor store) {
    return wrongMode(
        store,
        "Put takes ids from the caller, but store "
            + store.name()
            + " is "
            + Texts.of(store.options().getSequenceMode())
            + "; use Append, or a MANUAL store");
  }

  public Reply trim(TrimRequest request, CallContext context) throws Exception {
    validator.validate(request);
    StoreDescriptor store = stores.requireWritable(request.getStore(), context);
    byte[] key =
        Identifiers.encode(TIMELINE, request.hasTimeline(), request.getTimeline(), store.schema());
    long through = request.getThroughSequenceId();
    FieldPath path = FieldPath.of("through_sequence_id");
    TimelineValidator.validateEntryId(path, through, store.options().getSequenceMode());
    Partition partition = context.writesTo(stores.route(store, key, request.getRoute()));
    WriteOutcome.Applied<TrimResult> applied =
        context.awaitApplied(partition.write(new Command.Trim(key, through)));
    return switch (applied.result()) {
      case TrimResult.Done done ->
          Reply.of(
              TrimResponse.newBuilder()
                  .setFirstRetainedSequenceId(done.firstRetainedSequenceId())
                  .setSessionToken(token(partition, applied.position()))
                  .build());
      case TrimResult.BeyondLast beyond ->
          throw Failure.of(
                  ERROR_REASON_OUT_OF_RANGE,
                  path
                      + " is "
                      + beyond.throughSequenceId()
                      + ", beyond the timeline's last id "
                      + beyond.lastSequenceId()
                      + "; trim at most through that")
              .withField(path.toString())
              .withValue(Long.toString(beyond.throughSequenceId()))
              .withLimit("at most " + beyond.lastSequenceId())
              .withStore(store.name())
              .withTimeline(request.getTimeline())
              .toException();
      case Restoring _ -> throw RestoreRefusal.failure().toException();
      case TrimResult.TimelineNotFound missing ->
          throw Failure.of(
                  ERROR_REASON_TIMELINE_NOT_FOUND,
                  "the timeline never had an entry; there is nothing to trim")
              .withStore(store.name())
              .withTimeline(request.getTimeline())
              .toException();
    };
  }

  private static Failure wrongMode(StoreDescriptor store, String message) {
    return Failure.of(ERROR_REASON_SEQUENCE_MODE, message)
        .withStore(store.name())
        .withValue(Texts.of(store.options().getSequenceMode()));
  }
}
