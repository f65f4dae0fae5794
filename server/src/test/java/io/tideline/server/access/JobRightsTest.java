package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.Right.RIGHT_MONITOR;
import static io.tideline.proto.v1.Right.RIGHT_OPERATE;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.on;
import static io.tideline.server.access.Callers.service;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterators;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.CancelJobRequest;
import io.tideline.proto.v1.ListJobsRequest;
import io.tideline.proto.v1.RestoreRequest;
import io.tideline.proto.v1.RestoreServiceGrpc;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.backup.create.TestBackups;
import io.tideline.server.node.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
@Tag("slow")
final class JobRightsTest {

  @Test
  void warningsNeedSecureAndTheAuditLogNamesTheJob(@TempDir Path directory) throws Exception {
    Path data = directory.resolve("data");
    String target = directory.resolve("backups").toString();
    String id;
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(data, InstantSource.system())) {
      var operator =
          AdminServiceGrpc.newBlockingStub(
              callers.bearer(
                  node, service(node, "night-shift", on("", RIGHT_MONITOR, RIGHT_OPERATE))));
      node.createStore("chat", SequenceMode.SEQUENCE_MODE_DENSE);
      var _ = TestBackups.create(node.channel(), target);
      RestoreRequest restore =
          RestoreRequest.newBuilder().setTarget(target).setBeside(true).build();
      id =
          Iterators.getLast(RestoreServiceGrpc.newBlockingStub(node.channel()).restore(restore))
              .getJobId();
      ListJobsRequest show = ListJobsRequest.newBuilder().setJobId(id).build();
      CancelJobRequest cancel = CancelJobRequest.newBuilder().setJobId(id).build();

      assertThat(node.admin().listJobs(show).toString()).contains("night-shift");
      assertThat(operator.listJobs(show).toString())
          .contains("only the permission secure")
          .doesNotContain("night-shift");
      assertRefused(ERROR_REASON_CONDITION_FAILED, () -> operator.cancelJob(cancel));
    }

    List<String> lines = new ArrayList<>();
    try (Stream<Path> files = Files.list(data.resolve(AuditLog.DIRECTORY))) {
      for (Path file : files.toList()) {
        lines.addAll(Files.readAllLines(file));
      }
    }
    assertThat(lines)
        .filteredOn(line -> line.contains(id))
        .anyMatch(line -> line.contains("RestoreService/Restore"))
        .anyMatch(line -> line.contains("AdminService/CancelJob") && line.contains("night-shift"));
  }
}
