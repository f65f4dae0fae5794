package io.tideline.lab.bench.fanout;

import io.tideline.client.FanOut;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.Meta;
import io.tideline.client.MetaBatch;
import io.tideline.client.MetaListSpec;
import io.tideline.client.MetaPutResult;
import io.tideline.client.StoreSpec;
import io.tideline.client.Tail;
import io.tideline.client.TailEvent;
import io.tideline.client.TailSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import java.util.ArrayList;
import java.util.List;

/** The application appends, lists the members, and fans out. */
final class ThreeCalls implements Sender {
  static final String INBOXES = "three_inboxes";

  private static final String CONVERSATIONS = "three_conversations";
  private static final String MEMBERS = "three_members";
  private static final int PAGE_SIZE = 1_000;

  private final TidelineClient client;

  /** The inbox store exists. */
  ThreeCalls(TidelineClient client) {
    this.client = client;
    client
        .stores()
        .create(
            StoreSpec.builder(CONVERSATIONS)
                .identifierField("conversation", IdentifierType.STRING)
                .build());
    client
        .stores()
        .create(
            StoreSpec.builder(MEMBERS)
                .identifierField("conversation", IdentifierType.STRING)
                .identifierField("user", IdentifierType.STRING)
                .build());
  }

  @Override
  public void found(Group group) {
    MetaBatch.Builder batch = MetaBatch.builder(MEMBERS);
    group
        .members()
        .forEach(
            user ->
                batch.put(
                    Identifier.of(group.name(), user), Message.builder().put("since", 0L).build()));
    client.meta().putAll(batch.build()).forEach(MetaPutResult::orThrow);
  }

  @Override
  public void send(Group group, Message content) {
    Message message = content.toBuilder().put("sender", group.members().getFirst()).build();
    long id = client.append(TimelineKey.of(CONVERSATIONS, group.name()), message).sequenceId();
    List<Identifier> inboxes = new ArrayList<>();
    for (Meta member :
        client
            .meta()
            .list(MetaListSpec.of(MEMBERS).withPrefix(group.name()).withPageSize(PAGE_SIZE))) {
      inboxes.add(Identifier.ofValues(member.timeline().identifier().values().subList(1, 2)));
    }
    Message copy =
        message.toBuilder()
            .put("conversation", group.name())
            .put("conversation_sequence_id", id)
            .build();
    var _ = client.fanOut(FanOut.builder(copy).inboxes(INBOXES, inboxes).build()).orThrow();
  }

  @Override
  public void finish() {
    // A send returns after its last write.
  }

  @Override
  public Device tail(String user) {
    Tail tail = client.tail(TailSpec.builder(INBOXES).fromFirst(Identifier.of(user)).build());
    return new Device() {
      @Override
      public boolean receive() throws InterruptedException {
        return tail.next(WAIT_MAX).orElseThrow() instanceof TailEvent.Entries got
            && !got.result().entries().isEmpty();
      }

      @Override
      public void close() {
        tail.close();
      }
    };
  }
}
