package io.tideline.lab.bench.messenger;

import static io.tideline.lab.bench.messenger.WrongAnswerException.expect;

import io.tideline.client.DeviceEvent;
import io.tideline.client.DeviceTail;
import io.tideline.client.Messenger;
import io.tideline.lab.bench.messenger.CostRounds.Case;
import io.tideline.lab.bench.peers.Turn;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** A message to a large group, whose members tail and have other large groups, or had them. */
final class LargeGroupCost {
  private static final int SILENT_GROUPS = 49;
  private static final String SENDER = CostStage.name("crowd", 0);

  private final CostStage stage;
  private final CostRounds rounds;
  private final Messenger messenger;
  private final Map<String, DeviceTail> tails = new ConcurrentHashMap<>();

  LargeGroupCost(CostStage stage, CostRounds rounds) {
    this.stage = stage;
    this.rounds = rounds;
    this.messenger = stage.messenger();
  }

  void measure() throws IOException, InterruptedException {
    int count = stage.scaled(100);
    List<String> plain = CostStage.names("plain", count);
    List<String> stayers = CostStage.names("stayer", count);
    List<String> leavers = CostStage.names("leaver", count);
    List<String> both = Stream.concat(stayers.stream(), leavers.stream()).toList();
    stage
        .loaders()
        .forEach(SILENT_GROUPS, i -> messenger.leave(create("silent", i, both), leavers));
    String deserted = create("deserted", 0, leavers);
    messenger.leave(deserted, leavers);
    List<Case> cases =
        List.of(
            heard("no other group", create("plain", 0, plain), plain),
            heard(SILENT_GROUPS + " silent groups", create("stayers", 0, stayers), stayers),
            heard(SILENT_GROUPS + " left groups", create("leavers", 0, leavers), leavers),
            unheard("no tail was in it", create("unknown", 0, List.of())),
            unheard(count + " tails have left it", deserted));
    stage.settle();
    try {
      open(plain);
      open(both);
      rounds.compare(cases);
    } finally {
      tails.values().forEach(DeviceTail::close);
    }
  }

  private String create(String kind, int number, List<String> users) {
    String group = CostStage.name(kind, number);
    List<String> members = new ArrayList<>(users);
    members.addAll(CostStage.names("crowd", stage.fanOutMembersMax() + 1 - users.size()));
    messenger.join(group, members);
    var _ = send(group);
    expect("whether " + group + " is large", true, messenger.describe(group).isLarge());
    return group;
  }

  private void open(List<String> users) throws InterruptedException {
    stage
        .loaders()
        .forEach(
            users.size(),
            i -> {
              String user = users.get(i);
              tails.put(user, messenger.tail(user, stage.endOfInbox(user), CostStage.WITH_STATE));
            });
  }

  private long send(String group) {
    return messenger.send(group, SENDER, CostStage.OK).sequenceId();
  }

  private Case heard(String label, String group, List<String> users) {
    return rounds.repeating(
        label,
        () -> {
          List<String> sent = List.of(group + "/" + send(group));
          for (String user : users) {
            expect(
                "a tail's messages", sent, nextMessages(Objects.requireNonNull(tails.get(user))));
          }
        });
  }

  /** A tail that got such a message would fail its next turn. */
  private Case unheard(String label, String group) {
    return new Case(
        label, () -> Map.of("unheard_cpu_us", rounds.repeat(() -> send(group)).serverMicros()));
  }

  /** Empty if none comes in time. */
  private List<String> nextMessages(DeviceTail tail) throws InterruptedException {
    long start = rounds.nanoClock().getAsLong();
    List<String> messages = List.of();
    while (messages.isEmpty() && rounds.millisSince(start) < Turn.CALL_MAX.toMillis()) {
      messages =
          tail.next(Turn.CALL_MAX).stream()
              .flatMap(page -> page.events().stream())
              .filter(event -> event.kind() == DeviceEvent.Kind.MESSAGE)
              .map(event -> event.conversation() + "/" + event.sequenceId())
              .toList();
    }
    return messages;
  }
}
