package io.tideline.server.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tideline.proto.v1.Need;
import io.tideline.server.access.Visitor.Way;
import io.tideline.server.node.TestNode;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@link AccessMatrixTest} has what a node's key may do in its own name. */
final class NodeRightsTest {
  @TempDir private Path directory;

  @Test
  void onlyANodeThatPassesACallOnMayManageAndOnlyContent() throws Exception {
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(directory.resolve("data"), InstantSource.system())) {
      Channel ofANode = callers.certified(node, callers.certificates().node("node-2"));
      Channel ofAnAccount = callers.bearer(node, Callers.service(node, "app"));

      assertThat(passedOnWithManageOrSecure(node, ofANode))
          .containsExactlyInAnyOrder(
              "AlterConsumer", "DeleteConsumer", "EstimateRemoval", "RemoveCursors");
      assertThat(passedOnWithManageOrSecure(node, ofAnAccount)).isEmpty();
    }
  }

  private static List<String> passedOnWithManageOrSecure(TestNode node, Channel channel)
      throws Exception {
    Channel passingOn = Callers.with(channel, NodeRights.FORWARDED_BY.name(), "node-2");
    List<String> taken = new ArrayList<>();
    try (HttpClient unused = HttpClient.newHttpClient()) {
      Visitor visitor = new Visitor(node, passingOn, unused, null);
      for (MethodDescriptor<?, ?> method : Visitor.served(node)) {
        if (Set.of(Need.NEED_MANAGE, Need.NEED_SECURE).contains(MethodRule.of(method).need())
            && visitor.call(Way.GRPC, method, Visitor.requestOf(method).build()).code()
                != Status.Code.PERMISSION_DENIED) {
          taken.add(method.getBareMethodName());
        }
      }
    }
    return taken;
  }
}
