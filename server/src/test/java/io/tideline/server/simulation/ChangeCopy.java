package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.tideline.proto.v1.ChangeEvent;
import io.tideline.proto.v1.ChangeServiceGrpc;
import io.tideline.proto.v1.ChangeStart;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.ErasedTimelines;
import io.tideline.proto.v1.ReadChangesRequest;
import io.tideline.proto.v1.ReadChangesResponse;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.Value;
import io.tideline.server.identifier.IdentifierCodec;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A copy of the conversation store, made only of its change stream. */
final class ChangeCopy {

  /** A reader that needs more pages counts as stuck. */
  private static final int PAGES_MAX = 2_000;

  private static final class Copy {
    final NavigableMap<Long, Content> messages = new TreeMap<>();
    final Map<String, Long> cursors = new TreeMap<>();
    String title = "";
  }

  private final Map<TimelineId, Copy> copies = new HashMap<>();
  private ByteString position = ByteString.EMPTY;

  /** Begins again with a snapshot. */
  void restart() {
    copies.clear();
    position = ByteString.EMPTY;
  }

  void readPage(Simulation run) {
    read(run, run.random.nextInt(1, 20));
  }

  /** Returns whether it has caught up. */
  private boolean read(Simulation run, int limit) {
    ReadChangesRequest request =
        ReadChangesRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setStart(ChangeStart.CHANGE_START_SNAPSHOT)
            .setPosition(position)
            .setLimit(limit)
            .build();
    ReadChangesResponse page =
        ChangeServiceGrpc.newBlockingStub(run.application.channel()).readChanges(request);
    page.getEventsList().forEach(this::apply);
    position = page.getPosition();
    return page.getCaughtUp();
  }

  private void apply(ChangeEvent event) {
    if (event.hasErased()) {
      copies.keySet().removeIf(timeline -> matches(event.getErased(), timeline));
      return;
    }
    Copy copy = copies.computeIfAbsent(event.getTimeline(), _ -> new Copy());
    long id = event.getSequenceId();
    switch (event.getKind()) {
      case CHANGE_EVENT_KIND_APPENDED, CHANGE_EVENT_KIND_UPDATED -> {
        if (event.getEntry().getKind() == EntryKind.ENTRY_KIND_MESSAGE) {
          copy.messages.put(id, Content.of(event.getEntry()));
        }
      }
      case CHANGE_EVENT_KIND_DELETED, CHANGE_EVENT_KIND_GONE -> copy.messages.remove(id);
      case CHANGE_EVENT_KIND_TRIMMED -> copy.messages.headMap(id, true).clear();
      case CHANGE_EVENT_KIND_TIMELINE_DELETED -> {
        copy.messages.headMap(id, true).clear();
        copy.cursors.clear();
        copy.title = "";
      }
      case CHANGE_EVENT_KIND_META ->
          copy.title =
              event
                  .getMeta()
                  .getFieldsOrDefault(MemberSteps.TITLE, Value.getDefaultInstance())
                  .getStringValue();
      case CHANGE_EVENT_KIND_CURSOR -> copy.cursors.put(event.getReader(), id);
      case CHANGE_EVENT_KIND_CURSOR_DELETED -> copy.cursors.remove(event.getReader());
      default -> throw new AssertionError("no step causes " + event);
    }
  }

  private static boolean matches(ErasedTimelines erased, TimelineId timeline) {
    byte[] key = IdentifierCodec.encode(timeline.getFieldsList());
    byte[] hash =
        Hashing.sha256()
            .newHasher()
            .putBytes(erased.getSalt().toByteArray())
            .putBytes(key)
            .hash()
            .asBytes();
    return ByteString.copyFrom(hash).startsWith(erased.getHash())
        && Arrays.compareUnsigned(erased.getStart().toByteArray(), key) <= 0
        && (erased.getEnd().isEmpty()
            || Arrays.compareUnsigned(key, erased.getEnd().toByteArray()) < 0);
  }

  /** Catches up, and compares the copy with the model. */
  void check(Simulation run) {
    run.restIfNeeded();
    run.transcript.add("check the change stream");
    int limit = run.random.nextInt(1, 4);
    for (int pages = 1; !read(run, limit); pages++) {
      assertThat(pages).as("pages of changes").isLessThan(PAGES_MAX);
    }
    for (ConversationModel conversation : run.conversations.values()) {
      Copy copy = copies.getOrDefault(timeline(conversation.name), new Copy());
      String what = "the change stream's copy of " + conversation;
      Map<Long, Content> expected = new TreeMap<>();
      conversation.retained().forEach(message -> expected.put(message.id, message.content()));
      assertThat(copy.messages).as(what).isEqualTo(expected);
      assertThat(copy.cursors).as(what).isEqualTo(conversation.cursors);
      assertThat(copy.title).as(what).isEqualTo(conversation.title);
    }
  }
}
