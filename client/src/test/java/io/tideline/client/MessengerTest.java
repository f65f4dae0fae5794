package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.client.testing.FakeServer;
import io.tideline.proto.v1.AdoptMembersRequest;
import io.tideline.proto.v1.AdoptMembersResponse;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.AlterStoreResponse;
import io.tideline.proto.v1.ChangeMembersRequest;
import io.tideline.proto.v1.ChangeMembersResponse;
import io.tideline.proto.v1.DescribeStoreResponse;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the messenger does beyond single calls, against a fake server. */
class MessengerTest {

  private final FakeServer server = FakeServer.started();
  private final TidelineClient client = TidelineClient.connect(server.address());
  private final Messenger chat = client.messenger("chat");

  @AfterEach
  void close() {
    client.close();
    server.close();
  }

  @Test
  void manyUsersTakeSeveralCallsWithLeaversFirst() {
    server
        .services()
        .script(
            "ChangeMembers",
            request -> ChangeMembersResponse.newBuilder().setChangedCount(7).build());
    List<String> users = IntStream.range(0, 2_000).mapToObj(i -> "user" + i).toList();
    MemberChange change = MemberChange.builder().join(users).leave("ana").key("r").build();

    assertThat(chat.changeMembers("all", change).changedCount()).isEqualTo(21);
    assertThat(server.services().received("ChangeMembers", ChangeMembersRequest.class))
        .extracting(r -> r.getRequestId() + " -" + r.getRemoveCount() + " +" + r.getJoinCount())
        .containsExactly("r -1 +999", "r/1 -0 +1000", "r/2 -0 +1");
    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> MemberChange.builder().join(users).message(Message.of("text", "hi")).build())
        .withMessageContaining("at most 1000");
  }

  @Test
  void whatANodeOfThePreviousReleaseIgnoresIsNoSuccess() {
    RosterSpec admins = RosterSpec.present().whereShared(Filter.equal("role", "admin"));
    ConversationHistory history = client.history().conversations(chat.store());

    assertThatThrownBy(() -> chat.roster("team", admins).iterator().hasNext())
        .hasMessageContainingAll("FEATURE_NOT_ACTIVE", "whereShared needs cluster version 0.8");
    assertThatThrownBy(() -> history.loadErasedBans(Identifier.of("team"), new byte[0]))
        .hasMessageContainingAll("FEATURE_NOT_ACTIVE", "erased users needs cluster version 0.8");
  }

  @Test
  void aTakeOverThatFailedIsResumedAndKeepsOtherAnnotations() {
    Store.Builder first = Store.newBuilder().setName(chat.store());
    first
        .getOptionsBuilder()
        .getAnnotationsBuilder()
        .putValues("owner", ByteString.copyFromUtf8("x"));
    AtomicReference<Store> store = new AtomicReference<>(first.build());
    server
        .services()
        .script(
            "DescribeStore",
            request -> DescribeStoreResponse.newBuilder().setStore(store.get()).build());
    server
        .services()
        .script(
            "AlterStore",
            request -> {
              Store.Builder next = store.get().toBuilder();
              next.getOptionsBuilder()
                  .clearAnnotations()
                  .mergeFrom(((AlterStoreRequest) request).getOptions());
              store.set(next.build());
              return AlterStoreResponse.newBuilder().setStore(next).build();
            });
    server
        .services()
        .script(
            "AdoptMembers",
            request -> {
              throw Status.INTERNAL.asRuntimeException();
            });
    assertThatThrownBy(chat::createStores).isInstanceOf(TidelineException.class);
    assertThat(client.stores().definition(chat.store()).annotations())
        .containsOnlyKeys("owner", "adopting");

    server
        .services()
        .script(
            "AdoptMembers",
            request ->
                AdoptMembersResponse.newBuilder()
                    .setNextPageToken(
                        ByteString.copyFromUtf8(
                            ((AdoptMembersRequest) request).getPageToken().isEmpty() ? "next" : ""))
                    .build());
    chat.createStores().createStores();

    assertThat(server.services().received("AdoptMembers", AdoptMembersRequest.class))
        .extracting(request -> request.getPageToken().toStringUtf8())
        .containsExactly("", "", "next");
    assertThat(client.stores().definition(chat.store()).annotations()).containsOnlyKeys("owner");
  }

  @Test
  void aTailThatEndsGoesOnFromItsLastPage() throws InterruptedException {
    for (String method : List.of("SyncInbox", "TailInbox")) {
      server
          .services()
          .script(
              method,
              request ->
                  SyncInboxResponse.newBuilder()
                      .setPosition(
                          ((SyncInboxRequest) request)
                              .getPosition()
                              .concat(ByteString.copyFromUtf8("x")))
                      .build());
    }
    DeviceTail tail = chat.tail("ana", DevicePosition.NOW);
    for (int pages = 1; pages <= 3; pages++) {
      assertThat(tail.next(Duration.ofMinutes(1)).orElseThrow().position().toBytes())
          .hasSize(pages);
    }
    client.close();
    assertThat(tail.isClosed()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"'', abcdef", "0201025859, abXYdef", "0001000500015a, bcdefZ", "00060158, X"})
  void aPatchMakesTheWholePosition(String patch, String expected) {
    answerWithPatch("SyncInbox", patch);
    assertThat(chat.sync("ana", position("abcdef")).position()).isEqualTo(position(expected));
    assertThat(server.services().received("SyncInbox", SyncInboxRequest.class))
        .extracting(SyncInboxRequest::getPositionPatches)
        .containsExactly(true);
  }

  @ParameterizedTest
  @CsvSource({"070000", "030400", "00000258", "01", "ffffffffffffffffff010000"})
  void aPatchThatDoesNotFitIsRefused(String patch) {
    answerWithPatch("SyncInbox", patch);
    assertThatThrownBy(() -> chat.sync("ana", position("abcdef")))
        .hasMessageContaining("cannot be read");
  }

  @Test
  void aTailResumesFromItsPatchedPosition() throws InterruptedException {
    answerWithPatch("TailInbox", "01000158");
    try (DeviceTail tail = chat.tail("ana", position("ab"))) {
      for (String expected : List.of("aXb", "aXXb")) {
        assertThat(tail.next(Duration.ofMinutes(1)).orElseThrow().position())
            .isEqualTo(position(expected));
      }
    }
    assertThat(server.services().received("TailInbox", SyncInboxRequest.class))
        .extracting(request -> request.getPosition().toStringUtf8())
        .startsWith("ab", "aXb");
  }

  private void answerWithPatch(String method, String hex) {
    server
        .services()
        .script(
            method,
            request ->
                SyncInboxResponse.newBuilder().setPositionPatch(ByteString.fromHex(hex)).build());
  }

  private static DevicePosition position(String text) {
    return DevicePosition.of(ByteString.copyFromUtf8(text));
  }

  @Test
  void argumentsThatWouldSkipOrMixUpAreRefused() {
    assertThatIllegalStateException().isThrownBy(DevicePosition.NOW::toBytes);
    assertThatIllegalArgumentException().isThrownBy(() -> ChangePosition.fromBytes(new byte[0]));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> MemberChange.builder().join("ana").leave("ana").build());
    assertThatIllegalArgumentException()
        .isThrownBy(() -> chat.search("ana", SearchSpec.of("other", Query.all())));
  }
}
