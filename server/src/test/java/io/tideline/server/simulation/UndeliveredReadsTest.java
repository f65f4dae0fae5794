package io.tideline.server.simulation;

import io.tideline.proto.v1.OwnWrite;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Lists, badges and feeds that name the last writes equal the model, whichever of their hints and
 * copies have arrived.
 */
@Tag("long")
final class UndeliveredReadsTest {
  private static final int ROUNDS = 25;

  private static final List<Step> WRITES =
      List.of(Step.SEND, Step.SEND, Step.MARK_READ, Step.MARK_READ_BY_ALL);

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void readsThatNameTheLastWritesAgreeWithTheModel(long seed, @TempDir Path directory)
      throws Exception {
    Simulation.run(seed, directory, UndeliveredReadsTest::writeAndRead);
  }

  private static void writeAndRead(Simulation run) {
    ClusterSteps.rest(run);
    for (int round = 0; round < ROUNDS; round++) {
      run.take(run.any(WRITES));
      if (run.oneIn(3)) {
        run.courier.step();
      }
      run.restIfNeeded();
      String user = run.anyUser();
      List<OwnWrite> own =
          run.conversations.values().stream().map(one -> lastWrites(one, user)).toList();
      run.transcript.add("read the undelivered of", user);
      ListChecks.list(run, user, true, own);
      ListChecks.badge(run, user, true, own);
      FeedChecks.check(run, user, own);
    }
  }

  /** Also where the user is a stranger, who must gain nothing by it. */
  private static OwnWrite lastWrites(ConversationModel conversation, String user) {
    return OwnWrite.newBuilder()
        .setTimeline(TestNode.timeline(conversation.name))
        .setSentSequenceId(conversation.messages.keySet().stream().reduce(0L, Math::max))
        .setReadSequenceId(conversation.cursors.getOrDefault(user, 0L))
        .build();
  }
}
