package io.tideline.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.HealthProblem;
import io.tideline.proto.v1.InterruptedRestore;
import io.tideline.proto.v1.NodeHealth;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.ReplicaDescriptor;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The single rules are tested by the command line's DiagnosisTest. */
class ProblemsTest {

  @Test
  void aFloodIsCountedButTheCatalogIsNamed() {
    List<HealthProblem> problems = withoutLeaders(2_000);

    assertThat(problems)
        .extracting(HealthProblem::getWhat)
        .containsExactly(
            "the catalog has no leader",
            "partition 1 of chat has no leader (and 1999 more partitions like it)");
    assertThat(problems.getLast().getMorePartitions()).isEqualTo(1_999);
    assertThat(problems.getLast().getStore()).isEqualTo("chat");
    assertThat(problems.getLast().getPartitionId()).isEqualTo(1);
  }

  @Test
  void fivePartitionsAreAllNamed() {
    assertThat(withoutLeaders(5))
        .extracting(HealthProblem::getPartitionId)
        .containsExactly(0L, 1L, 2L, 3L, 4L, 5L);
  }

  @ParameterizedTest
  @CsvSource({
    "a backup is overdue: the newest is of 2026, TOPIC_BACKUP, tideline backup create",
    "scheduled backups fail: no space, TOPIC_BACKUP, backup.target",
    "scheduled backups fail: /b holds the backups of cluster c, TOPIC_BACKUP, restore what",
    "has a CA that expires at 2026, TOPIC_CERTIFICATE, tls.directory",
    "refuses writes: the disk is full, TOPIC_NODE, free space",
    "refuses writes to partition 7, TOPIC_NODE, tideline top",
    "something of a later release, TOPIC_NODE, log"
  })
  void aWarningGetsItsAdvice(String warning, HealthProblem.Topic topic, String advice) {
    NodeHealth node =
        NodeHealth.newBuilder().setNodeId("a").setAlive(true).addWarnings(warning).build();

    HealthProblem problem = Diagnosis.of(List.of(node), List.of(), 0).getFirst();

    assertThat(problem.getTopic()).isEqualTo(topic);
    assertThat(problem.getAdvice()).contains(advice);
    assertThat(problem.getNodeId()).isEqualTo("a");
  }

  @ParameterizedTest
  @CsvSource({"team-7, team-7", "a; reboot, CONVERSATION", "--yes, CONVERSATION"})
  void theAdviceOnARestoreHasOnlyANameThatAShellTakesAsItIs(String name, String advised) {
    InterruptedRestore.Builder restore = InterruptedRestore.newBuilder().setStore("chat");
    restore.getTimelineBuilder().addFieldsBuilder().setStringValue(name);

    HealthProblem problem = RestoreProblems.of(restore.build());

    assertThat(problem.getWhat()).startsWith("conversation " + name + " of chat is frozen");
    assertThat(problem.getAdvice()).contains("--store chat --timeline " + advised + " --in-place");
  }

  private static List<HealthProblem> withoutLeaders(int count) {
    List<PartitionState> partitions =
        LongStream.rangeClosed(0, count)
            .mapToObj(
                id ->
                    PartitionDescriptor.newBuilder()
                        .setPartitionId(id)
                        .setStore("chat")
                        .addReplicas(ReplicaDescriptor.newBuilder().setNodeId("a"))
                        .build())
            .map(partition -> new PartitionState(partition, List.of()))
            .toList();
    List<HealthProblem> problems =
        Diagnosis.of(List.of(NodeHealth.newBuilder().setNodeId("a").build()), partitions, 0);
    return problems.subList(1, problems.size());
  }
}
