package io.tideline.lab.bench.messenger;

import static io.tideline.lab.bench.messenger.WrongAnswerException.expect;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.DeviceEvent;
import io.tideline.client.DevicePosition;
import io.tideline.client.Entry;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.lab.bench.messenger.CostRounds.Case;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/** A send and an edit until they are delivered, with and without a long past. */
record DeliveryCosts(CostStage stage, CostRounds rounds) {
  private static final List<String> PAIR = CostStage.names("pair", 2);
  private static final String OTHER_CHAT = CostStage.name("bystanders", 0);
  private static final String EDITED = "edited";

  /** For each figure of a turn. Each needs a message that was never edited. */
  private static final int EDITS = 8;

  void send() throws IOException, InterruptedException {
    rounds.compare(List.of(sendAfter(0), sendAfter(stage.scaled(50_000))));
  }

  private Case sendAfter(int formerMembers) {
    Messenger messenger = stage.messenger();
    String chat = CostStage.name("left" + formerMembers, 0);
    messenger.join(chat, PAIR);
    CostStage.names("former", formerMembers).stream()
        .gather(Gatherers.windowFixed(stage.fanOutMembersMax() - PAIR.size()))
        .forEach(
            users -> {
              messenger.join(chat, users);
              messenger.leave(chat, users);
            });
    expect("whether the pair is a large group", false, messenger.describe(chat).isLarge());
    return new Case(formerMembers + " former members", () -> sendTurn(chat));
  }

  private Map<String, Double> sendTurn(String chat) throws IOException, InterruptedException {
    DevicePosition before = stage.endOfInbox(PAIR.getLast());
    List<Long> sent = new ArrayList<>();
    CostRounds.Use use = rounds.repeat(() -> sent.add(deliver(chat)));
    expect("the delivered ids", sent, idsWithText(PAIR.getLast(), before, "ok"));
    return use.withCourier();
  }

  private long deliver(String chat) {
    long id = stage.messenger().send(chat, PAIR.getFirst(), CostStage.OK).sequenceId();
    stage.messenger().awaitDelivery(chat, id);
    return id;
  }

  private List<Long> idsWithText(String user, DevicePosition from, String text) {
    List<DeviceEvent> events = new ArrayList<>();
    var _ = stage.catchUp(user, from, events::add);
    return events.stream()
        .flatMap(event -> event.entry().stream())
        .filter(entry -> Conversations.text(entry).equals(text))
        .map(Entry::sequenceId)
        .toList();
  }

  void edit() throws IOException, InterruptedException {
    List<String> members = CostStage.names("editor", stage.scaled(100));
    String busy = CostStage.name("busy", 0);
    stage.messenger().join(OTHER_CHAT, PAIR);
    stage.messenger().join(busy, members);
    int rows = stage.scaled(2_000);
    Case buried = editOld("before " + rows + " rows", Duration.ZERO, members);
    stage.appendAll(Stream.generate(() -> stage.item(busy, "ok")).limit(rows));
    stage.messenger().awaitDelivery(busy);
    String fresh = CostStage.name("fresh", 0);
    stage.messenger().join(fresh, members);
    rounds.compare(
        List.of(
            new Case(
                "new",
                () -> editTurn(fresh, deliverAged(fresh, Duration.ZERO, 1), members.getLast())),
            buried,
            editOld(
                "older than the inboxes' TTL", Conversations.INBOX_TTL.multipliedBy(2), members),
            editOld("copied a week late", Duration.ofDays(7), members)));
  }

  /** Sends the messages of all turns first: none can be older than an edit before it. */
  private Case editOld(String label, Duration age, List<String> members) {
    String group = CostStage.name("aged" + age.toDays(), 0);
    stage.messenger().join(group, members);
    Iterator<List<Long>> turns =
        deliverAged(group, age, rounds.turns()).stream()
            .gather(Gatherers.windowFixed(2 * EDITS))
            .iterator();
    return new Case(label, () -> editTurn(group, turns.next(), members.getLast()));
  }

  private Map<String, Double> editTurn(String group, List<Long> ids, String witness)
      throws IOException, InterruptedException {
    Messenger messenger = stage.messenger();
    DevicePosition before = stage.endOfInbox(witness);
    int copies = stage.copies(witness, group).size();
    Message edit = Message.of(Conversations.TEXT, EDITED);
    Iterator<Long> targets = ids.iterator();
    CostRounds.Use use =
        rounds.repeat(
            EDITS,
            () -> {
              var _ = messenger.edit(group, targets.next(), edit);
              messenger.awaitDelivery(group);
            });
    Map<String, Double> figures = new HashMap<>(use.figures());
    while (targets.hasNext()) {
      var _ = messenger.edit(group, targets.next(), edit);
      long start = rounds.nanoClock().getAsLong();
      var _ = deliver(OTHER_CHAT);
      figures.merge("other_chat_ms", rounds.millisSince(start) / EDITS, Double::sum);
      messenger.awaitDelivery(group);
    }
    // A message beyond the inboxes' TTL was never copied.
    expect(
        "the copies left", Math.max(0, copies - ids.size()), stage.copies(witness, group).size());
    expect("the edited ids", Set.copyOf(ids), Set.copyOf(idsWithText(witness, before, EDITED)));
    return figures;
  }

  private List<Long> deliverAged(String group, Duration age, int turns) {
    AppendItem item = stage.item(group, "ok");
    AppendItem aged = age.isZero() ? item : item.withAppendTime(Instant.now().minus(age));
    List<AppendOutcome> outcomes =
        stage.client().appendAll(Collections.nCopies(2 * EDITS * turns, aged));
    stage.messenger().awaitDelivery(group);
    return outcomes.stream().map(outcome -> outcome.orThrow().sequenceId()).toList();
  }
}
