package io.tideline.server.courier;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.OriginKind;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Random traffic over a network that loses, repeats and delays writes, with new leaders and splits.
 * Each inbox must end equal to a model, and a wait that succeeds must have been true.
 */
final class CourierModelTest {
  private static final long SEED = Long.getLong("seed", 1);

  private record Sent(String conversation, long id) {}

  /**
   * @param withdrawn whether the message had been edited or removed when the wait began
   */
  private record Wait(Sent message, boolean withdrawn, CompletableFuture<Boolean> done) {}

  private final Map<String, Set<String>> members = new TreeMap<>();
  private final List<Sent> messages = new ArrayList<>();
  private final Map<Sent, Set<String>> receivers = new HashMap<>();
  private final Set<Sent> withdrawn = new HashSet<>();
  private final Set<Sent> recalled = new HashSet<>();
  private final List<Wait> waits = new ArrayList<>();
  private final List<Runnable> lateWrites = new ArrayList<>();
  private int checkedWaits;

  @ParameterizedTest
  @CsvSource({
    "SEQUENCE_MODE_DENSE, false, 1000",
    "SEQUENCE_MODE_DENSE, false, 12",
    "SEQUENCE_MODE_MONOTONIC, false, 1000",
    "SEQUENCE_MODE_MONOTONIC, true, 1000"
  })
  void eachInboxGetsItsMessagesOnceAndInOrder(SequenceMode mode, boolean timeIds, int weightMax)
      throws IOException {
    play(mode, timeIds, weightMax, 4, 8, 250);
  }

  @Test
  @Tag("long")
  void twoThousandMessagesReachTwoHundredChangingMembers() throws IOException {
    play(SequenceMode.SEQUENCE_MODE_DENSE, false, 1_000, 1, 200, 2_000);
  }

  private void play(
      SequenceMode mode, boolean timeIds, int weightMax, int conversations, int users, int count)
      throws IOException {
    Random random = new Random(SEED * 31 + weightMax + mode.getNumber());
    StoreOptions inboxes =
        StoreOptions.newBuilder().setSequenceMode(mode).setTimeIds(timeIds).build();
    try (Chat chat = new Chat(inboxes, 1_000, weightMax)) {
      while (messages.size() < count) {
        String conversation = "c" + random.nextInt(conversations);
        String user = "u" + random.nextInt(users);
        act(chat, random, conversation, user);
        disturb(chat, random, conversation, user);
        checkWaits(chat);
      }
      chat.cluster.isDiskFull = false;
      chat.settle();
      lateWrites.forEach(Runnable::run);
      for (int i = 0; i < users; i++) {
        check(chat, "u" + i);
      }
      assertThat(checkedWaits).isPositive();
    }
  }

  private void act(Chat chat, Random random, String conversation, String user) throws IOException {
    Set<String> present = members.computeIfAbsent(conversation, _ -> new HashSet<>());
    int kind = random.nextInt(messages.isEmpty() ? 6 : 10);
    if (kind < 4) {
      Sent sent = new Sent(conversation, chat.send(conversation, "hi"));
      messages.add(sent);
      receivers.put(sent, Set.copyOf(present));
    } else if (kind >= 6) {
      change(
          chat,
          kind,
          messages.get(messages.size() - 1 - random.nextInt(Math.min(20, messages.size()))));
    } else if (present.add(user)) {
      chat.join(conversation, user);
    } else if (kind == 4) {
      present.remove(user);
      chat.leave(conversation, user);
    }
  }

  private void change(Chat chat, int kind, Sent message) throws IOException {
    switch (kind) {
      case 6 -> chat.react(message.conversation, message.id);
      case 7 -> {
        chat.edit(message.conversation, message.id, "edited");
        withdrawn.add(message);
      }
      case 8 -> {
        chat.recall(message.conversation, message.id);
        withdrawn.add(message);
        recalled.add(message);
      }
      default ->
          waits.add(
              new Wait(
                  message, withdrawn.contains(message), chat.await(message.conversation, false)));
    }
  }

  private void disturb(Chat chat, Random random, String conversation, String user) {
    FakeCluster cluster = chat.cluster;
    switch (random.nextInt(150)) {
      case 0 -> cluster.term++;
      case 1 -> cluster.divide(FakeCluster.INBOXES, List.of(Chat.name(user)));
      case 2 ->
          cluster.divide(
              FakeCluster.MEMBERSHIPS, List.of(Chat.name(user).concat(Chat.name(conversation))));
      case 3 -> chat.write(conversation, it -> it.setRecheck(true));
      case 4 -> cluster.isDiskFull = true;
      case 5, 6, 7, 8 -> cluster.isDiskFull = false;
      default -> cluster.scheduler.advance(random.nextInt(80));
    }
    chat.courier.dispatcher().step();
    while (!cluster.flights.isEmpty() && random.nextInt(3) > 0) {
      FakeCluster.Flight flight = cluster.flights.remove(random.nextInt(cluster.flights.size()));
      (random.nextInt(6) == 0 ? flight.fail() : flight.apply()).run();
      if (random.nextInt(3) == 0) {
        lateWrites.add(flight.apply());
      }
    }
    if (!lateWrites.isEmpty() && random.nextInt(6) == 0) {
      lateWrites.remove(random.nextInt(lateWrites.size())).run();
    }
  }

  private void checkWaits(Chat chat) throws IOException {
    for (Wait wait : waits) {
      if (wait.done.getNow(false)) {
        checkedWaits++;
        for (String user : receivers(wait.message).stream().sorted().limit(3).toList()) {
          assertThat(origins(chat, user, wait.message.conversation))
              .as("%s of %s, seed %d", wait, user, SEED)
              .anyMatch(
                  it ->
                      it.getSequenceId() == wait.message.id
                          && !(wait.withdrawn && it.getKind() == OriginKind.ORIGIN_KIND_COPY));
        }
      }
    }
    waits.removeIf(wait -> wait.done.isDone());
  }

  private void check(Chat chat, String user) throws IOException {
    for (Map.Entry<String, Set<String>> conversation : members.entrySet()) {
      String name = conversation.getKey();
      String what = "%s in %s, seed %d".formatted(user, name, SEED);
      List<Sent> owed =
          messages.stream()
              .filter(it -> it.conversation.equals(name) && receivers(it).contains(user))
              .toList();
      List<Origin> got = origins(chat, user, name);
      assertThat(got.stream().map(Origin::getSequenceId).toList())
          .as(what)
          .isSorted()
          .doesNotHaveDuplicates();
      assertThat(
              got.stream()
                  .filter(it -> it.getKind() != OriginKind.ORIGIN_KIND_CHANGES)
                  .map(Chat::describe)
                  .toList())
          .as(what)
          .isEqualTo(
              owed.stream()
                  .map(it -> (withdrawn.contains(it) ? "REFERENCE " : "COPY ") + it.id)
                  .toList());
      Set<Long> announced = new HashSet<>();
      got.forEach(it -> announced.addAll(it.getTargetSequenceIdsList()));
      assertThat(owed)
          .as(what)
          .noneMatch(it -> recalled.contains(it) && !announced.contains(it.id));
      assertThat(
              chat.membership(user, name).filter(it -> !it.containsFields("through")).isPresent())
          .as(what)
          .isEqualTo(conversation.getValue().contains(user));
    }
  }

  private Set<String> receivers(Sent message) {
    return Objects.requireNonNull(receivers.get(message));
  }

  private static List<Origin> origins(Chat chat, String user, String conversation)
      throws IOException {
    ByteString name = Chat.name(conversation);
    return chat.origins(user).stream().filter(it -> it.getConversation().equals(name)).toList();
  }
}
