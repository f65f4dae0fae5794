package io.tideline.lab.bench.messenger;

import static io.tideline.lab.bench.messenger.WrongAnswerException.expect;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.tideline.client.DeviceEvent;
import io.tideline.client.DevicePosition;
import io.tideline.lab.bench.messenger.Chats.Account;
import java.io.IOException;
import java.net.http.HttpClient;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The bytes of a live "ok" and of a heartbeat, by the number of a user's conversations. */
record PositionCost(CostStage stage, Chats chats, CostRounds rounds) {

  private record Listener(Account account, WireTail tail) {}

  void measure() throws IOException, InterruptedException {
    List<Account> accounts =
        List.of(chats.account(300), chats.account(3_000), chats.account(50_000));
    stage.settle();
    Map<Account, DevicePosition> positions = new LinkedHashMap<>();
    accounts.forEach(account -> positions.put(account, syncAll(account)));
    String store = stage.messenger().store();
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(stage.server().endpoint()).usePlaintext().build();
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    try {
      List<Listener> listeners = new ArrayList<>();
      for (Map.Entry<Account, DevicePosition> device : positions.entrySet()) {
        String user = device.getKey().user();
        for (WireTail tail :
            List.of(
                WireTail.byGrpc(channel, store, user, device.getValue()),
                WireTail.byHttp(
                    http, stage.server().httpEndpoint(), store, user, device.getValue()))) {
          var _ = tail.await(WireTail.Reply::isHeartbeat);
          listeners.add(new Listener(device.getKey(), tail));
        }
      }
      listen(listeners, accounts.getFirst());
    } finally {
      http.shutdownNow();
      channel.shutdownNow();
    }
  }

  private DevicePosition syncAll(Account account) {
    List<DeviceEvent.Kind> kinds = new ArrayList<>();
    DevicePosition end =
        stage.catchUp(account.user(), DevicePosition.START, event -> kinds.add(event.kind()));
    expect(
        "a new device's messages",
        account.chats(),
        Collections.frequency(kinds, DeviceEvent.Kind.MESSAGE));
    rounds.table().add(account.label(), Map.of("position_bytes", (double) end.toBytes().length));
    return end;
  }

  /** All accounts are in the chats of the smallest, so they hear the same messages. */
  private void listen(List<Listener> listeners, Account smallest) {
    for (int round = 0; round < rounds.count(); round++) {
      String chat = Chats.name(round % smallest.chats());
      long id = stage.messenger().send(chat, smallest.user(), CostStage.OK).sequenceId();
      for (Listener listener : listeners) {
        WireTail.Reply reply = listener.tail.await(any -> !any.entryIds().isEmpty());
        expect("the ids of a live reply", List.of(id), reply.entryIds());
        note(listener, "event", reply);
      }
    }
    for (Listener listener : listeners) {
      note(listener, "heartbeat", listener.tail.await(WireTail.Reply::isHeartbeat));
    }
  }

  private void note(Listener listener, String kind, WireTail.Reply reply) {
    String figure = listener.tail.protocol() + "_" + kind + "_bytes";
    rounds.table().add(listener.account.label(), Map.of(figure, (double) reply.bytes()));
  }
}
