package io.tideline.it.restore;

import static org.awaitility.Awaitility.await;

import io.tideline.client.DeviceEvent;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.Entry;
import io.tideline.client.Messenger;
import io.tideline.client.PartitionBacklog;
import io.tideline.client.RestorePlan;
import io.tideline.client.RestoreSpec;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reads and restores the three stores of the messenger "chat". */
record ChatStores(TidelineClient client) {

  static final String CONVERSATIONS = "chat_conversations";
  static final String INBOXES = "chat_inboxes";
  static final String MEMBERSHIPS = "chat_memberships";

  Messenger chat() {
    return client.messenger("chat");
  }

  RestoreSpec backUp(Path target) {
    var _ = client.backups().create(target.toString());
    return RestoreSpec.from(target.toString());
  }

  void purgeAll() {
    client.stores().list().forEach(store -> client.stores().drop(store.name()));
    client.stores().listWithDropped().forEach(store -> client.stores().purge(store.name()));
  }

  RestorePlan restore(RestoreSpec backup, String store) {
    return client.restores().restore(backup.withStore(store));
  }

  void awaitDelivered() {
    await()
        .atMost(Places.PATIENCE)
        .until(() -> chat().backlog().stream().allMatch(PartitionBacklog::isDelivered));
  }

  /** The texts that lie in an inbox, by conversation. A device's fall-back would hide a gap. */
  Map<String, List<String>> copies(String user) {
    Map<String, List<String>> texts = new TreeMap<>();
    for (Entry row : client.scan(ScanSpec.builder(TimelineKey.of(INBOXES, user)).build())) {
      List<String> ofConversation =
          texts.computeIfAbsent(
              row.message().getString("conversation").orElseThrow(), _ -> new ArrayList<>());
      row.message().getString("text").ifPresent(ofConversation::add);
    }
    return texts;
  }

  /** Adds the texts of the new messages, and returns the device's next position. */
  DevicePosition sync(String user, DevicePosition from, List<String> texts) {
    DevicePage page = chat().sync(user, from);
    for (DeviceEvent event : page.events()) {
      if (event.kind() == DeviceEvent.Kind.MESSAGE) {
        event.entry().orElseThrow().message().getString("text").ifPresent(texts::add);
      }
    }
    return page.hasMore() ? sync(user, page.position(), texts) : page.position();
  }
}
