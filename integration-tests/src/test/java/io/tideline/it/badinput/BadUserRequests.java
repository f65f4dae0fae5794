package io.tideline.it.badinput;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REQUIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;

import io.grpc.Status;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.EraseUserRequest;
import io.tideline.proto.v1.ForgetConversationRequest;
import io.tideline.proto.v1.HideMessagesRequest;
import io.tideline.proto.v1.ListReactionsRequest;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.ReadFeedRequest;
import io.tideline.proto.v1.ReadHistoryRequest;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import java.util.stream.Stream;

/** Wrong requests of UserService, as far as they need no store with delivery. */
final class BadUserRequests {
  private BadUserRequests() {}

  static Stream<BadRequest> all() {
    return Stream.of(
        BadRequest.invalid(
            "hiding the id 0",
            wire ->
                users(wire)
                    .hideMessages(
                        HideMessagesRequest.newBuilder()
                            .setStore(Samples.DENSE)
                            .addSequenceIds(0)
                            .build()),
            ERROR_REASON_OUT_OF_RANGE,
            "sequence_ids[0]",
            "0",
            "1.." + (Long.MAX_VALUE - 1)),
        BadRequest.refused(
            "forgetting in a missing store",
            wire ->
                users(wire)
                    .forgetConversation(
                        ForgetConversationRequest.newBuilder().setStore("nowhere").build()),
            Status.Code.NOT_FOUND,
            ERROR_REASON_STORE_NOT_FOUND),
        BadRequest.invalid(
            "a history of 1,001 messages",
            wire ->
                users(wire)
                    .readHistory(
                        ReadHistoryRequest.newBuilder()
                            .setStore(Samples.DENSE)
                            .setLimit(1_001)
                            .build()),
            ERROR_REASON_OUT_OF_RANGE,
            "limit",
            "1001",
            "1..1000"),
        BadRequest.invalid(
            "a feed of 1,001 posts",
            wire ->
                users(wire)
                    .readFeed(
                        ReadFeedRequest.newBuilder()
                            .setStore(Samples.DENSE)
                            .setLimit(1_001)
                            .build()),
            ERROR_REASON_OUT_OF_RANGE,
            "limit",
            "1001",
            "1..1000"),
        BadRequest.invalid(
            "reactions of one kind to all messages",
            wire ->
                users(wire)
                    .listReactions(
                        ListReactionsRequest.newBuilder()
                            .setStore(Samples.DENSE)
                            .setKind("like")
                            .build()),
            ERROR_REASON_OUT_OF_RANGE,
            "sequence_id",
            "0",
            "1.." + (Long.MAX_VALUE - 1)),
        BadRequest.invalid(
            "a user's list of no conversations",
            wire ->
                users(wire)
                    .listUserConversations(
                        ListUserConversationsRequest.newBuilder()
                            .setStore(Samples.DENSE)
                            .setLimit(0)
                            .build()),
            ERROR_REASON_OUT_OF_RANGE,
            "limit",
            "0",
            "1..1000"),
        BadRequest.refused(
            "an unread total in an unknown store",
            wire ->
                users(wire)
                    .totalUnread(TotalUnreadRequest.newBuilder().setStore("nowhere").build()),
            Status.Code.NOT_FOUND,
            ERROR_REASON_STORE_NOT_FOUND),
        BadRequest.refused(
            "a user's erasure without a request id",
            wire ->
                users(wire)
                    .eraseUser(EraseUserRequest.newBuilder().setStore(Samples.DENSE).build()),
            Status.Code.INVALID_ARGUMENT,
            ERROR_REASON_REQUIRED));
  }

  private static UserServiceGrpc.UserServiceBlockingStub users(Wire wire) {
    return UserServiceGrpc.newBlockingStub(wire.channel());
  }
}
