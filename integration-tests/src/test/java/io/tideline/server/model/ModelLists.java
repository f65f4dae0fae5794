package io.tideline.server.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.ListConversationsResponse;
import io.tideline.proto.v1.TimelinePrefix;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Random conversation lists, in pages between which timelines are written. */
final class ModelLists {

  private final Consumer<String> tell;

  ModelLists(Consumer<String> tell) {
    this.tell = tell;
  }

  /** The preview and the unread count of one timeline. */
  void preview(Node node, ModelStore store, ModelTimeline timeline, Random random) {
    ListConversationsRequest.Builder request = request(store, random);
    request.getNamedBuilder().addTimelines(timeline.id);
    assertThat(page(node, store, request).getConversationsCount()).isOne();
  }

  /**
   * Reads all pages.
   *
   * @param write lets time pass, and then writes to a timeline
   */
  void list(Node node, ModelStore store, Consumer<ModelTimeline> write, Random random) {
    ListConversationsRequest.Builder request = request(store, random);
    if (random.nextBoolean()) {
      store.timelines().forEach(one -> request.getNamedBuilder().addTimelines(one.id));
    } else {
      request.setPrefix(TimelinePrefix.getDefaultInstance());
    }
    request.setLimit(1 + random.nextInt(2) + store.timelines().size() / 8);
    Map<ModelTimeline, Entry> places = new HashMap<>();
    store.timelines().forEach(one -> places.put(one, due(one, request).getLastMessage()));
    Predicate<ModelTimeline> selected =
        one -> request.hasNamed() || due(one, request).hasLastMessage();
    List<ModelTimeline> order =
        new ArrayList<>(store.timelines().stream().filter(selected).toList());
    order.sort(Comparator.comparingLong(one -> -places.get(one).getAppendTimeMs()));
    List<ModelTimeline> listed = new ArrayList<>();
    int writes = random.nextInt(3);
    do {
      assertThat(listed.size()).as("conversations so far").isLessThanOrEqualTo(3 * places.size());
      if (!listed.isEmpty() && writes-- > 0) {
        write.accept(store.any(random));
        order.removeIf(selected.negate());
      }
      ListConversationsResponse page = page(node, store, request);
      page.getConversationsList().forEach(one -> listed.add(store.of(one.getTimeline())));
      tell.accept("listed " + listed.stream().map(one -> one.name).toList());
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    // One that has lost the message that gave its place may come later, and again. Where times
    // do not rise with ids, it may also move to a page that has been read.
    Predicate<ModelTimeline> moved =
        one -> places.get(one).hasMessage() && !one.entries.containsValue(places.get(one));
    order.removeIf(one -> store.isManual() && moved.test(one));
    assertThat(order).as("conversations on some page").isSubsetOf(listed);
    order.removeIf(moved);
    listed.retainAll(order);
    assertThat(listed).as("order of conversations").isEqualTo(order);
  }

  private ListConversationsRequest.Builder request(ModelStore store, Random random) {
    ListConversationsRequest.Builder request =
        ListConversationsRequest.newBuilder()
            .setStore(store.name())
            .setReader("r" + random.nextInt(2))
            .setUnreadLimit(1 + random.nextInt(5))
            .setLimit(1);
    if (random.nextInt(4) == 0) {
      request.setMessageFilter(new Contents(random).filter());
    }
    if (random.nextInt(4) == 0) {
      request.setUnreadFilter(new Contents(random).filter());
    }
    tell.accept("list " + request);
    return request;
  }

  /** A page, whose conversations must be as their timelines are now. */
  private static ListConversationsResponse page(
      Node node, ModelStore store, ListConversationsRequest.Builder request) {
    ListConversationsResponse page =
        Node.whole(
                () -> List.of(node.timelines().listConversations(request.build())),
                ModelLists::lastError)
            .getFirst();
    assertThat(page.getConversationsCount()).isLessThanOrEqualTo(request.getLimit());
    for (Conversation one : page.getConversationsList()) {
      ModelTimeline timeline = store.of(one.getTimeline());
      assertThat(one.toBuilder().clearCoverage().build())
          .as("conversation %s", timeline.name)
          .isEqualTo(due(timeline, request));
      assertThat(request.hasNamed() || one.hasLastMessage()).as("is selected").isTrue();
      assertThat(one.getCoverage().getStatus())
          .isIn(CoverageStatus.COVERAGE_STATUS_COMPLETE, CoverageStatus.COVERAGE_STATUS_TRIMMED);
    }
    return page;
  }

  /** Timelines that could not be read end their page. */
  private static ItemError lastError(ListConversationsResponse page) {
    return page.getConversationsCount() == 0
        ? ItemError.getDefaultInstance()
        : page.getConversationsList().getLast().getError();
  }

  private static Conversation due(
      ModelTimeline timeline, ListConversationsRequest.Builder request) {
    List<Entry> messages =
        timeline.messages().values().stream()
            .filter(entry -> !entry.getRecalled())
            .filter(entry -> ModelFilter.holds(request.getMessageFilter(), entry.getMessage()))
            .toList();
    ModelTimeline.Consumed cursor = timeline.cursors.get(request.getReader());
    long unread =
        messages.stream()
            .filter(entry -> cursor == null || entry.getSequenceId() > cursor.id())
            .filter(entry -> ModelFilter.holds(request.getUnreadFilter(), entry.getMessage()))
            .count();
    Conversation.Builder due =
        Conversation.newBuilder()
            .setTimeline(timeline.id)
            .setUnreadCount((int) Math.min(unread, request.getUnreadLimit()))
            .setUnreadCapped(unread > request.getUnreadLimit())
            .setCursorSequenceId(cursor == null ? 0 : cursor.id());
    return messages.isEmpty() ? due.build() : due.setLastMessage(messages.getLast()).build();
  }
}
