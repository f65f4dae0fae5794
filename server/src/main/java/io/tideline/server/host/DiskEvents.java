package io.tideline.server.host;

import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_DISK;

import io.tideline.lsm.disk.WatchedDisk;
import io.tideline.server.event.EventLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Records when disks begin and cease to hang. Confined to the maintenance thread. */
final class DiskEvents {

  private final EventLog log;
  private Map<WatchedDisk, String> hanging = Map.of();

  DiskEvents(EventLog log) {
    this.log = log;
  }

  void look(List<WatchedDisk> now) {
    Map<WatchedDisk, String> before = new HashMap<>(hanging);
    hanging = new HashMap<>();
    for (WatchedDisk disk : now) {
      String told = before.remove(disk);
      if (told == null) {
        told = disk.describeHang();
        log.add(log.now(CLUSTER_EVENT_KIND_DISK, told).setFailure(true));
      }
      hanging.put(disk, told);
    }
    before.values().forEach(told -> log.add(log.now(CLUSTER_EVENT_KIND_DISK, "over: " + told)));
  }
}
