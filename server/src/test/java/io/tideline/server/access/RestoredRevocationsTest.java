package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_BACKUP_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNAUTHENTICATED;
import static io.tideline.proto.v1.Right.RIGHT_READ;
import static io.tideline.server.access.Callers.access;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.on;
import static io.tideline.server.access.Callers.scan;
import static io.tideline.server.access.Callers.service;
import static io.tideline.server.access.Callers.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.tideline.proto.v1.BackupServiceGrpc;
import io.tideline.proto.v1.CreateBackupRequest;
import io.tideline.proto.v1.DropAccountRequest;
import io.tideline.proto.v1.RemoveNodeRequest;
import io.tideline.proto.v1.RestoreRequest;
import io.tideline.proto.v1.RestoreServiceGrpc;
import io.tideline.proto.v1.RevokeTokenRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A lost cluster is rebuilt with its certificates, and restored from its backup target. */
@Tag("slow")
final class RestoredRevocationsTest {
  @TempDir private Path directory;

  @Test
  void whatAnyNodeHasRevokedSinceTheBackupStaysRefusedOnAllNodes() throws Exception {
    Path target = directory.resolve("backups");
    try (Callers callers = new Callers(directory)) {
      Path removedKey = callers.certificates().node("n4");
      String valid;
      String revoked;
      String ofDropped;
      try (TestCluster lost = start("lost", callers)) {
        TestNode first = lost.node(0);
        first.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
        first.append("im", "c", "hello");
        TestNode leaving = lost.join(0, "tls.directory=" + removedKey);
        valid = service(first, "app", on("im", RIGHT_READ));
        revoked = token(first, "app", 0);
        ofDropped = service(first, "dropped", on("im", RIGHT_READ));
        BackupServiceGrpc.newBlockingStub(first.channel())
            .createBackup(CreateBackupRequest.newBuilder().setTarget(target.toString()).build())
            .forEachRemaining(_ -> {});

        // Only the first node knows the target.
        var _ =
            access(lost.node(1).channel())
                .revokeToken(
                    RevokeTokenRequest.newBuilder().setTokenId(revoked.substring(3, 15)).build());
        var _ =
            access(leaving.channel())
                .dropAccount(DropAccountRequest.newBuilder().setName("dropped").build());
        RemoveNodeRequest removal = RemoveNodeRequest.newBuilder().setNodeId("n4").build();
        Path away = Files.move(target, directory.resolve("away"));
        assertRefused(ERROR_REASON_BACKUP_FAILED, () -> lost.node(1).admin().removeNode(removal));
        Files.move(away, target);
        assertThat(lost.node(2).admin().removeNode(removal).getNodeIdsList())
            .containsExactly("n1", "n2", "n3");
      }

      try (TestCluster rebuilt = start("rebuilt", callers)) {
        RestoreServiceGrpc.newBlockingStub(rebuilt.node(1).channel())
            .restore(RestoreRequest.newBuilder().setTarget(target.toString()).build())
            .forEachRemaining(_ -> {});

        for (TestNode node : rebuilt.nodes()) {
          assertThat(scan(callers.bearer(node, valid), "im")).isOne();
          for (Channel dead :
              List.of(
                  callers.bearer(node, revoked),
                  callers.bearer(node, ofDropped),
                  callers.certified(node, removedKey))) {
            assertRefused(ERROR_REASON_UNAUTHENTICATED, () -> scan(dead, "im"));
          }
        }
      }
    }
  }

  private TestCluster start(String name, Callers callers) throws Exception {
    Path folder = Files.createDirectory(directory.resolve(name));
    return TestCluster.startSecure(folder, 3, callers.certificates(), Callers.LONG_WAITS).manual();
  }
}
