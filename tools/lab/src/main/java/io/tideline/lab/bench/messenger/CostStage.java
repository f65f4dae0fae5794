package io.tideline.lab.bench.messenger;

import io.tideline.client.AppendItem;
import io.tideline.client.DeviceEvent;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.Entry;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.lab.bench.peers.Callers;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * The messenger on which all costs are measured.
 *
 * @param peer null unless a cost is to be compared with it
 * @param scale at most 1
 */
record CostStage(
    TidelineServer server,
    @Nullable PostgresServer peer,
    Callers loaders,
    double scale,
    Consumer<String> progress) {
  /** Joins have no batch, so only many at once share log entries. */
  static final int LOADERS = 512;

  static final Message OK = Message.of(Conversations.TEXT, "ok");
  static final DeviceOptions WITH_STATE = DeviceOptions.defaults().withState();

  /** Names begin with four hexadecimal digits. */
  private static final long PREFIXES = 1 << Short.SIZE;

  /**
   * Of a user or a conversation. Successive numbers spread evenly over the partitions. Equal
   * numbers share one, so that two cases meet the same leaders.
   */
  static String name(String kind, int number) {
    return "%04x%s-%d".formatted(Integer.reverse(number) >>> Short.SIZE, kind, number);
  }

  static List<String> names(String kind, int count) {
    return IntStream.range(0, count).mapToObj(number -> name(kind, number)).toList();
  }

  void createStores() {
    OneCallBackend.createStores(
        client(), partitioning(), OneCallBackend.DELIVERY.withFanOutMembersMax(fanOutMembersMax()));
  }

  Partitioning partitioning() {
    int partitions = server.partitions();
    List<String> points =
        LongStream.range(1, partitions)
            .mapToObj(i -> "%04x".formatted(i * PREFIXES / partitions))
            .toList();
    return new Partitioning(points, points);
  }

  TidelineClient client() {
    return server.client();
  }

  Messenger messenger() {
    return client().messenger(OneCallBackend.PREFIX);
  }

  int scaled(int size) {
    return (int) Math.max(1, Math.round(size * scale));
  }

  /** At full scale, a store's default. */
  int fanOutMembersMax() {
    return scaled(1_000);
  }

  AppendItem item(String conversation, String text) {
    return AppendItem.of(
        messenger().conversation(conversation), Conversations.message(0, text).build());
  }

  void appendAll(Stream<AppendItem> items) {
    new Conversations(client(), messenger().store()).appendAll(items);
  }

  /** Syncs to the end, and returns the position there. */
  DevicePosition catchUp(String user, DevicePosition from, Consumer<DeviceEvent> events) {
    for (DevicePosition position = from; ; ) {
      DevicePage page = messenger().sync(user, position, WITH_STATE.withLimit(Conversations.BATCH));
      page.events().forEach(events);
      position = page.position();
      if (!page.hasMore()) {
        return position;
      }
    }
  }

  DevicePosition endOfInbox(String user) {
    return catchUp(user, DevicePosition.NOW, _ -> {});
  }

  /** The texts that the user's inbox holds of a conversation, among its newest rows. */
  List<String> copies(String user, String conversation) {
    ScanSpec inbox = ScanSpec.builder(TimelineKey.of(OneCallBackend.INBOXES, user)).build();
    return StreamSupport.stream(client().scan(inbox).spliterator(), false)
        .map(Entry::message)
        .filter(row -> row.getString(Partitioning.CONVERSATION).equals(Optional.of(conversation)))
        .flatMap(row -> row.getString(Conversations.TEXT).stream())
        .toList();
  }

  /** Waits until all is delivered and indexed, and the nodes rest. */
  void settle() throws IOException, InterruptedException {
    server.backend(/* byThreeCalls= */ false).settle();
    Contest.awaitRest(server, progress);
  }
}
