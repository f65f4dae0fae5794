package io.tideline.server.service.messenger.member;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.SetConversationTtlRequest;
import io.tideline.proto.v1.SetConversationTtlResponse;
import io.tideline.proto.v1.SetMessageTimerRequest;
import io.tideline.proto.v1.SetMessageTimerResponse;
import io.tideline.server.command.MessageRows;
import io.tideline.server.command.delivery.ConversationRecords;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.MemberValidator;
import java.time.Instant;
import java.time.InstantSource;

/** MemberService.SetConversationTtl and SetMessageTimer. */
public final class ConversationTtls {
  private final Stores stores;
  private final Forwarding forwarding;
  private final InstantSource clock;

  /**
   * @param clock by which entries are stamped
   */
  public ConversationTtls(Stores stores, Forwarding forwarding, InstantSource clock) {
    this.stores = stores;
    this.forwarding = forwarding;
    this.clock = clock;
  }

  public Reply set(SetConversationTtlRequest request, CallContext context) throws Exception {
    MemberValidator.validate(request);
    var _ = stores.requireConversations(request.getStore(), context);
    Conversation conversation =
        Conversation.of(stores.requireWritable(request.getStore(), context), request.getTimeline());
    if (forwarding.isElsewhere(conversation.partition(), context)) {
      return forwarding.write(
          conversation.partition(),
          MemberServiceGrpc.getSetConversationTtlMethod(),
          request,
          context);
    }
    long ttlMillis = request.getTtlMs();
    if (ttlMillis != 0 && !request.getRemoveOlder()) {
      requireNothingOlder(conversation, ttlMillis, context);
    }
    var _ =
        conversation.write(stores, ConversationWrite.newBuilder().setSetTtlMs(ttlMillis), context);
    return Reply.of(SetConversationTtlResponse.getDefaultInstance());
  }

  public Reply setTimer(SetMessageTimerRequest request, CallContext context) throws Exception {
    MemberValidator.validate(request);
    var _ = stores.requireConversations(request.getStore(), context);
    var _ =
        Conversation.of(stores.requireWritable(request.getStore(), context), request.getTimeline())
            .write(
                stores,
                ConversationWrite.newBuilder().setSetTimerMs(request.getTimerMs()),
                context);
    return Reply.of(SetMessageTimerResponse.getDefaultInstance());
  }

  private void requireNothingOlder(Conversation conversation, long ttlMillis, CallContext context)
      throws Exception {
    byte[] key = conversation.key();
    try (ReadView view = PartitionReads.view(stores.route(conversation.store(), key), context);
        RowCursor messages =
            MessageRows.scan(view, key, Long.MIN_VALUE, Long.MAX_VALUE, Direction.FORWARD)) {
      long present =
          ConversationRecords.state(view, key).map(ConversationState::getTtlMs).orElse(0L);
      long ageMillis = messages.next() ? clock.millis() - messages.timestampMillis() : 0;
      if ((present == 0 || ttlMillis < present) && ageMillis >= ttlMillis) {
        throw conversation.refuse(
            Failure.of(
                    ERROR_REASON_CONDITION_FAILED,
                    "ttl_ms is %d, which would remove messages at once and for good: the oldest is from %s. Set remove_older to allow that"
                        .formatted(ttlMillis, Instant.ofEpochMilli(messages.timestampMillis())))
                .withField("ttl_ms")
                .withValue(Long.toString(ttlMillis))
                .withLimit("above " + ageMillis));
      }
    }
  }
}
