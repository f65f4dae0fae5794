package io.tideline.lab.bench.messenger;

import static io.tideline.lab.bench.messenger.WrongAnswerException.expect;

import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePage;
import io.tideline.client.DeviceState;
import io.tideline.client.Entry;
import io.tideline.client.Messenger;
import io.tideline.lab.bench.messenger.CostRounds.Case;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** What a new device needs until it shows the newest conversations, and then a live message. */
record FirstScreenCost(CostStage stage, CostRounds rounds) {
  /** A screen has so many conversations, with so many messages each. */
  private static final int SCREEN = 20;

  private static final int MESSAGES = 200;
  private static final DeviceOptions RECENT = CostStage.WITH_STATE.withRecent(SCREEN);

  void measure() throws IOException, InterruptedException {
    rounds.compare(List.of(account(stage.scaled(30)), account(stage.scaled(300))));
  }

  private Case account(int size) throws InterruptedException {
    String user = CostStage.name("screen" + size, 0);
    List<String> chats = CostStage.names("screen" + size, size);
    stage.loaders().forEach(size, i -> stage.messenger().join(chats.get(i), user));
    // A call for each, so that their times differ.
    for (String chat : chats) {
      stage.appendAll(Collections.nCopies(MESSAGES, stage.item(chat, "ok")).stream());
    }
    return new Case(size + " conversations", () -> turn(user));
  }

  private Map<String, Double> turn(String user) {
    Messenger messenger = stage.messenger();
    List<String> listed = new ArrayList<>();
    messenger
        .conversations(user)
        .forEach(row -> listed.add(Conversations.lastField(row.orThrow().timeline())));
    Map<String, List<Entry>> screen = new HashMap<>();
    for (String chat : listed.subList(0, Math.min(SCREEN, listed.size()))) {
      screen.put(chat, messenger.history(user, chat, 0, SCREEN).entries().reversed());
    }
    DeviceState device = new DeviceState(user);
    long start = rounds.nanoClock().getAsLong();
    double calls = callsUntil(user, device, () -> shows(device, screen));
    double millis = rounds.millisSince(start);

    String oldest = listed.getLast();
    long id = messenger.send(oldest, user, CostStage.OK).sequenceId();
    messenger.awaitDelivery(oldest, id);
    double further =
        callsUntil(
            user,
            device,
            () -> device.messages(oldest).stream().anyMatch(entry -> entry.sequenceId() == id));
    return Map.of("calls", calls, "ms", millis, "calls_to_live_message", further);
  }

  private static boolean shows(DeviceState device, Map<String, List<Entry>> screen) {
    return screen.keySet().stream()
        .allMatch(
            chat ->
                device.conversation(chat).isPresent()
                    && device.messages(chat).equals(screen.get(chat)));
  }

  private int callsUntil(String user, DeviceState device, BooleanSupplier isShown) {
    for (int calls = 1; ; calls++) {
      DevicePage page = stage.messenger().sync(user, device.position(), RECENT);
      device.apply(page);
      if (isShown.getAsBoolean()) {
        return calls;
      }
      expect("has_more, while the screen is incomplete", true, page.hasMore());
    }
  }
}
