package io.tideline.server.access;

import static io.tideline.server.node.SampleDialogue.methodOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.MethodDescriptor;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.server.node.SampleDialogue;
import io.tideline.server.node.SampleRequests;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The audit log names whose messages an administrator has touched, until they are erased. */
final class AuditedUsersTest {
  private static final String USER = "\"users\":[\"ana\"]";
  private static final String CONVERSATION = "\"timelines\":[[\"c\"]]";

  /** $U writes last, so that their feed and their device have something to show. */
  private static final String FURTHER_READS =
      """
      ChangeConversation {$D,$T,"join":[{"stringValue":"bob"},$U],"message":$M}
      AwaitDelivery {$D,$T}
      CheckDelivery {$D,$T,"user":{"fields":[$U]}}
      ReadFeed {$D,"user":$U}
      SyncInbox {$D,"user":$U}
      ListUserConversations {$D,"user":$U}
      """;

  @TempDir private Path directory;

  private final SampleDialogue dialogue = new SampleDialogue("talk", List.of());
  private final Map<String, MethodDescriptor<?, ?>> methods = new HashMap<>();

  @Test
  void linesNameUserAndConversationUntilEachIsErased() throws Exception {
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(directory.resolve("data"), InstantSource.system())) {
      findMethods(node);
      await()
          .until(
              () ->
                  node.admin().listNodes(ListNodesRequest.getDefaultInstance()).getClusterVersion(),
              ClusterVersion.NEWEST.toString()::equals);
      List<String> samples =
          SampleRequests.OF_A_MESSENGER.lines().filter(line -> !line.startsWith("Erase")).toList();
      samples.forEach(line -> call(node, line));
      FURTHER_READS.lines().forEach(line -> call(node, line));
      assertThatThrownBy(() -> call(node, "TotalUnread {\"store\":\"$P_in\",\"user\":$U}"))
          .hasMessageContaining("talk_in");

      await().until(() -> lines("ListUserConversations").size() == 2);
      for (String sample : samples) {
        if (sample.contains("$U")) {
          assertThat(lines(methodOf(sample))).as(sample).anyMatch(line -> line.contains(USER));
        }
      }
      for (String read : List.of("ReadFeed", "SyncInbox", "ListUserConversations")) {
        assertThat(lines(read).getLast()).contains(USER, CONVERSATION, "\"content\":\"read\"");
      }

      call(node, "EraseUser {$D,\"user\":$U,\"requestId\":$N}");
      assertThat(lines("")).noneMatch(line -> line.contains("\"ana"));
      assertThat(lines("ChangeConversation").getLast()).contains(CONVERSATION, "\"bob\",\"\"");

      call(node, "Erase {$D,\"timelines\":[$I],\"requestId\":$N}");
      assertThat(lines("")).noneMatch(line -> line.matches(".*\"c\\\\?\"( }|]).*"));
    }
  }

  private void findMethods(TestNode node) throws Exception {
    Visitor.served(node).stream()
        .filter(Visitor::isPublic)
        .forEach(method -> methods.put(method.getBareMethodName(), method));
  }

  private void call(TestNode node, String line) {
    var _ = dialogue.call(node.channel(), methods.get(methodOf(line)), line);
  }

  /** Those of a method; all for an empty name. */
  private List<String> lines(String method) throws IOException {
    List<String> lines = new ArrayList<>();
    try (Stream<Path> files = Files.list(directory.resolve("data").resolve(AuditLog.DIRECTORY))) {
      for (Path file : files.filter(file -> file.toString().endsWith(".jsonl")).sorted().toList()) {
        lines.addAll(Files.readAllLines(file));
      }
    }
    lines.removeIf(line -> !method.isEmpty() && !line.contains("/" + method + "\""));
    return lines;
  }
}
