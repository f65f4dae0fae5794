package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.access.AccountKind;
import io.tideline.client.access.Grant;
import io.tideline.client.access.NewToken;
import io.tideline.client.access.Role;
import io.tideline.client.access.TokenSupplier;
import io.tideline.it.harness.ClosedNode;
import io.tideline.server.node.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client whose calls share streams, on real nodes. */
@Tag("slow")
final class BusyClientTest {

  private static final Duration LONG = Duration.ofSeconds(90);
  private static final int CALLERS = 8;
  private static final Message HELLO = Message.of("text", "hello");
  private static final TimelineKey ROOM = TimelineKey.of("chat", "room");
  private static final StoreSpec STORE =
      StoreSpec.builder("chat").identifierField("c", IdentifierType.STRING).build();

  @TempDir private Path directory;

  /** Appends that have succeeded on a stream. */
  private final AtomicInteger streamed = new AtomicInteger();

  private final Set<String> streamedMethods = ConcurrentHashMap.newKeySet();

  /** By design a listener is told the same of both kinds of call, so this looks at who tells. */
  private void count(String method, String status) {
    String teller = StreamedAttempt.class.getName();
    if (status.equals("OK")
        && StackWalker.getInstance()
            .walk(frames -> frames.anyMatch(frame -> frame.getClassName().equals(teller)))) {
      streamedMethods.add(method.substring(method.indexOf('/') + 1));
      if (method.endsWith("/Append")) {
        streamed.incrementAndGet();
      }
    }
  }

  private TidelineClient connect(TidelineClientBuilder builder) {
    return builder
        .deadline(LONG)
        .requestListener((method, status, _) -> count(method, status))
        .build();
  }

  @Test
  void eachAppendIsWrittenOnceAndReadAtOnceWhileEveryNodeRestarts() throws Exception {
    AtomicBoolean goesOn = new AtomicBoolean(true);
    try (TestCluster cluster = TestCluster.start(directory, 3);
        TidelineClient client =
            connect(
                TidelineClient.builder()
                    .addresses(
                        cluster.grpcAddress(0), cluster.grpcAddress(1), cluster.grpcAddress(2)));
        ExecutorService threads = Executors.newCachedThreadPool()) {
      var _ = client.stores().create(STORE);
      List<Future<?>> callers = new ArrayList<>();
      try {
        for (int i = 0; i < CALLERS; i++) {
          TimelineKey own = TimelineKey.of("chat", "room" + i);
          callers.add(threads.submit(() -> appendAndRead(client, own, goesOn)));
        }
        for (int node = 0; node < 3; node++) {
          awaitStreamedAppends(callers);
          cluster.stop(node);
          cluster.start(node);
        }
        awaitStreamedAppends(callers);
      } finally {
        goesOn.set(false);
      }
      for (Future<?> caller : callers) {
        caller.get();
      }
    }
  }

  private void awaitStreamedAppends(List<Future<?>> callers) {
    int before = streamed.get();
    await()
        .atMost(LONG)
        .until(() -> streamed.get() > before + 50 || callers.stream().anyMatch(Future::isDone));
  }

  private static void appendAndRead(TidelineClient client, TimelineKey own, AtomicBoolean goesOn) {
    for (long id = 1; goesOn.get(); id++) {
      Message message = Message.of("text", own + " " + id);
      assertThat(client.append(own, message).sequenceId()).isEqualTo(id);
      assertThat(client.scanPage(ScanSpec.builder(own).backward().limit(1).build()).entries())
          .extracting(Entry::message)
          .containsExactly(message);
    }
  }

  @Test
  void theCallsOfAMessengerShareTheStream() throws Exception {
    List<String> everyday =
        List.of(
            "ChangeMembers",
            "ListMembers",
            "Append",
            "AwaitDelivery",
            "SyncInbox",
            "TotalUnread",
            "ListUserConversations",
            "CommitCursors",
            "Update",
            "Recall",
            "ReadHistory");
    try (TestCluster cluster = TestCluster.start(directory, 1);
        TidelineClient client =
            connect(TidelineClient.builder().addresses(cluster.grpcAddress(0)));
        ExecutorService threads = Executors.newCachedThreadPool()) {
      Messenger messenger = client.messenger("chat").createStores();
      AtomicInteger users = new AtomicInteger();
      Callable<Object> chat =
          Executors.callable(() -> chat(messenger, "user" + users.incrementAndGet()));
      await()
          .atMost(LONG)
          .until(
              () -> {
                for (Future<?> caller : threads.invokeAll(Collections.nCopies(CALLERS, chat))) {
                  caller.get();
                }
                return streamedMethods.containsAll(everyday);
              });
    }
  }

  private static void chat(Messenger messenger, String user) {
    String room = "room of " + user;
    messenger.join(room, user, "ana");
    assertThat(messenger.members(room)).containsExactly("ana", user);
    long id = messenger.send(room, "ana", HELLO).sequenceId();
    messenger.awaitDelivery(room, id);
    assertThat(messenger.sync(user, DevicePosition.START).events()).isNotEmpty();
    assertThat(messenger.conversations(user)).hasSize(1);
    assertThat(messenger.unread(user).messages()).isOne();
    messenger.markRead(room, user, id);
    assertThat(messenger.unread(user).messages()).isZero();
    messenger.addReaction(room, id, user, "+1");
    messenger.edit(room, id, Message.of("text", "edited"));
    messenger.recall(room, id);
    assertThat(messenger.history(user, room).entries().getFirst().recalled()).isTrue();
  }

  @Test
  void eachCallShowsThePresentTokenOfItsView() throws Exception {
    try (ClosedNode node = new ClosedNode(directory, InstantSource.system())) {
      node.tideline("account create root admin --service");
      try (TidelineClient root = connect(node.client().token(node.tideline("token create root")))) {
        var _ = root.stores().create(STORE);
        NewToken first = tokenOf(root, "first", Role.WRITER);
        NewToken second = tokenOf(root, "second", Role.WRITER);
        NewToken reader = tokenOf(root, "reader", Role.READER);
        Tokens tokens = new Tokens(first.token());
        TidelineClient view = root.withToken(tokens);
        List<Long> ids = new ArrayList<>();
        appendUntilStreamed(root, ids);
        appendUntilStreamed(view, ids);

        tokens.present = reader.token();
        assertAppendFails(view, ErrorCode.PERMISSION_DENIED);

        tokens.present = second.token();
        appendUntilStreamed(view, ids);
        var _ = root.access().revokeToken(second.info().id());
        assertAppendFails(view, ErrorCode.UNAUTHENTICATED);
        assertThat(tokens.refused).containsExactly(second.token());

        appendUntilStreamed(root, ids);
        assertThat(ids.stream().sorted())
            .containsExactlyElementsOf(LongStream.rangeClosed(1, ids.size()).boxed().toList());
      }
    }
  }

  private static NewToken tokenOf(TidelineClient root, String account, Role role) {
    var _ =
        root.access().createAccount(account, AccountKind.SERVICE, List.of(Grant.on("chat", role)));
    return root.access().createToken(account, "", Duration.ofHours(1));
  }

  private void appendUntilStreamed(TidelineClient client, List<Long> ids) {
    int before = streamed.get();
    await()
        .atMost(LONG)
        .until(
            () -> {
              List<CompletableFuture<AppendResult>> appends =
                  IntStream.range(0, CALLERS)
                      .mapToObj(_ -> client.appendAsync(ROOM, HELLO))
                      .toList();
              appends.forEach(append -> ids.add(append.join().sequenceId()));
              return streamed.get() > before;
            });
  }

  private static void assertAppendFails(TidelineClient client, ErrorCode code) {
    assertThatThrownBy(() -> client.append(ROOM, HELLO))
        .isInstanceOfSatisfying(
            TidelineException.class,
            failure -> {
              assertThat(failure.code()).isEqualTo(code);
              assertThat(failure.isOutcomeUnknown()).isFalse();
            });
  }

  private static final class Tokens implements TokenSupplier {
    private final Set<String> refused = ConcurrentHashMap.newKeySet();
    private volatile String present;

    Tokens(String present) {
      this.present = present;
    }

    @Override
    public String get() {
      return present;
    }

    @Override
    public void refused(String token) {
      refused.add(token);
    }
  }
}
