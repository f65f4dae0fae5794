package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static io.tideline.server.simulation.SimulatedNode.INBOXES;
import static io.tideline.server.simulation.SimulatedNode.MEMBERSHIPS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterators;
import io.tideline.proto.v1.BackupServiceGrpc;
import io.tideline.proto.v1.CreateBackupRequest;
import io.tideline.proto.v1.DropStoreRequest;
import io.tideline.proto.v1.PartitionBacklog;
import io.tideline.proto.v1.PurgeStoreRequest;
import io.tideline.proto.v1.RestoreRequest;
import io.tideline.proto.v1.RestoreResponse;
import io.tideline.proto.v1.RestoreServiceGrpc;
import io.tideline.proto.v1.RestoreStage;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Takes one of the three stores back to a backup, and waits for the repair. */
final class Restores {

  private Restores() {}

  static void backUpOrRestore(Simulation run) {
    if (run.backup.isEmpty()) {
      backUp(run);
    } else {
      restore(run);
    }
  }

  static void backUp(Simulation run) {
    run.transcript.add("back up");
    CreateBackupRequest request = CreateBackupRequest.newBuilder().setTarget(target(run)).build();
    assertThat(
            Iterators.getLast(
                    BackupServiceGrpc.newBlockingStub(run.application.channel())
                        .createBackup(request))
                .hasBackup())
        .isTrue();
    run.backup.clear();
    run.conversations
        .values()
        .forEach(conversation -> run.backup.add(new ConversationModel(conversation)));
  }

  private static void restore(Simulation run) {
    // A run has one restore, so consecutive seeds take the stores in turn.
    String store = SimulatedNode.STORES.get(Math.floorMod(run.seed, SimulatedNode.STORES.size()));
    run.transcript.add("restore", store);
    run.lease.thaw();
    // Repair has its own thread, so no write may be left to race with it.
    run.courier.drain();
    run.courier.applyLateWrites();
    var _ =
        run.application.stores().dropStore(DropStoreRequest.newBuilder().setName(store).build());
    var _ =
        run.application.stores().purgeStore(PurgeStoreRequest.newBuilder().setName(store).build());
    RestoreRequest request =
        RestoreRequest.newBuilder().setTarget(target(run)).setStore(store).build();
    CompletableFuture<RestoreResponse> restored =
        CompletableFuture.supplyAsync(
            () ->
                Iterators.getLast(
                    RestoreServiceGrpc.newBlockingStub(run.application.channel()).restore(request)),
            Thread::startVirtualThread);
    SimulatedNode.await(
        "the restore, which waits for the repair",
        () -> {
          run.courier.drain();
          return restored.isDone();
        });
    assertThat(restored.join().getStage()).isEqualTo(RestoreStage.RESTORE_STAGE_DONE);
    assertThat(ClusterSteps.backlog(run)).noneMatch(PartitionBacklog::getRepairing);
    run.node.awaitPartitions();
    run.courier.drain();
    run.courier.changeLeader();

    rewindModel(run, store);
    run.expire();
    run.backup.clear();
    run.checkDelivered(Simulation.USERS);
  }

  private static void rewindModel(Simulation run, String store) {
    for (ConversationModel then : run.backup) {
      ConversationModel now = run.conversation(timeline(then.name));
      Set<String> muted = Set.copyOf(store.equals(MEMBERSHIPS) ? then.muted : now.muted);
      ConversationModel kept = store.equals(CONVERSATIONS) ? then : now;
      for (String user : Simulation.USERS) {
        boolean hasLostJoin =
            now.isOnRoster(user) && !kept.isOnRoster(user); // Its record is deleted.
        kept.mute(user, muted.contains(user) && !hasLostJoin);
      }
      run.conversations.put(kept.name, kept);
    }
    if (store.equals(CONVERSATIONS)) {
      Simulation.USERS.forEach(run::inboxHasLostRows);
      run.allDevices().forEach(device -> device.doubtMessages(run));
      run.changes.restart(); // A change stream's position ends.
    } else if (store.equals(INBOXES)) {
      run.allDevices().forEach(Device::forgetDirectEntries);
    }
  }

  private static String target(Simulation run) {
    return run.directory.resolve("backups").toString();
  }
}
