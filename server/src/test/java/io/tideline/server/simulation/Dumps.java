package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.DropStoreRequest;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.LoadTimelinesRequest;
import io.tideline.proto.v1.PurgeStoreRequest;
import io.tideline.proto.v1.Reaction;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.service.Refusals;
import java.util.List;

/** Makes the calls of a dump and its load, into a store that lives for one step. */
final class Dumps {
  private Dumps() {}

  static void dumpAndLoad(Simulation run) {
    String copy = "copy_" + run.newText().replace(' ', '_');
    run.transcript.add("dump and load into", copy);
    run.application.createStore(
        copy, StoreOptions.newBuilder().setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE).build());

    for (ConversationModel conversation : run.conversations.values()) {
      List<Entry> entries =
          MessageChecks.scanAll(run.application.channel(), CONVERSATIONS, conversation.name, 1_000);
      List<Reaction> reactions = ReactionSteps.list(run, CONVERSATIONS, conversation);
      run.transcript.reached(Rare.COPIED_STAR, !reactions.isEmpty());

      LoadTimelinesRequest.Builder load = LoadTimelinesRequest.newBuilder().setStore(copy);
      load.addPiecesBuilder()
          .setTimeline(timeline(conversation.name))
          .addAllEntries(entries)
          .addAllReactions(reactions);
      for (int repetition = 0; repetition < 2; repetition++) {
        var _ =
            Refusals.paced(
                () ->
                    HistoryServiceGrpc.newBlockingStub(run.application.channel())
                        .loadTimelines(load.build()));
      }

      assertThat(MessageChecks.scanAll(run.application.channel(), copy, conversation.name, 1_000))
          .filteredOn(entry -> entry.getKind() == EntryKind.ENTRY_KIND_MESSAGE)
          .as("the copy of %s", conversation)
          .map(Content::of)
          .containsExactlyElementsOf(
              conversation.retained().stream().map(MessageModel::content).toList());
      assertThat(ReactionSteps.list(run, copy, conversation)).isEqualTo(reactions);
    }

    var _ = run.application.stores().dropStore(DropStoreRequest.newBuilder().setName(copy).build());
    var _ =
        run.application.stores().purgeStore(PurgeStoreRequest.newBuilder().setName(copy).build());
    run.node.awaitPartitions();
  }
}
