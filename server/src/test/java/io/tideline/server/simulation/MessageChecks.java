package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static io.tideline.server.simulation.SimulatedNode.userId;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.ReadHistoryRequest;
import io.tideline.proto.v1.ReadHistoryResponse;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchMessagesResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.service.Refusals;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** The three ways in which a user reads old messages. */
final class MessageChecks {

  private MessageChecks() {}

  static void history(Simulation run, String user) {
    for (ConversationModel conversation : run.mostConversations()) {
      compare(
          run,
          conversation,
          user,
          ErrorReason.ERROR_REASON_NOT_A_MEMBER,
          () -> readHistory(run, conversation, user));
    }
  }

  private static List<Entry> readHistory(
      Simulation run, ConversationModel conversation, String user) {
    ReadHistoryRequest.Builder request =
        ReadHistoryRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setTimeline(timeline(conversation.name))
            .setLimit(run.pageSize());
    if (!conversation.messages.isEmpty() && run.oneIn(2)) {
      MessageModel anchor = run.any(conversation.messages.values());
      if (run.oneIn(2)) {
        request.setAroundSequenceId(anchor.id);
      } else {
        request.setAroundTimeMs(anchor.timeMillis);
      }
    }

    UserServiceGrpc.UserServiceBlockingStub users =
        UserServiceGrpc.newBlockingStub(run.node.as(user));
    ReadHistoryResponse first = users.readHistory(request.build());
    List<Entry> entries = new ArrayList<>(first.getEntriesList());
    for (long from = first.getNextFromSequenceId(); from != 0; ) {
      ReadHistoryResponse page = users.readHistory(request.setFromSequenceId(from).build());
      entries.addAll(0, page.getEntriesList());
      from = page.getNextFromSequenceId();
    }
    for (long before = first.getNextBeforeSequenceId(); before != 0; ) {
      ReadHistoryResponse page =
          users.readHistory(request.clearStart().setBeforeSequenceId(before).build());
      entries.addAll(page.getEntriesList());
      before = page.getNextBeforeSequenceId();
    }

    entries.forEach(entry -> ReactionSteps.checkOwn(run, conversation, entry, user));
    return entries.reversed();
  }

  static void scan(Simulation run, String user) {
    ConversationModel conversation = run.anyConversation();
    compare(
        run,
        conversation,
        user,
        ErrorReason.ERROR_REASON_PERMISSION_DENIED,
        () -> scanAll(run.node.as(user), CONVERSATIONS, conversation.name, 2 * run.pageSize()));
  }

  static List<Entry> scanAll(Channel caller, String store, String name, int pageSize) {
    ScanRequest.Builder request =
        ScanRequest.newBuilder().setStore(store).setTimeline(timeline(name)).setLimit(pageSize);
    List<Entry> entries = new ArrayList<>();
    ScanResponse page;
    do {
      page = TimelineServiceGrpc.newBlockingStub(caller).scan(request.build());
      entries.addAll(page.getEntriesList());
      request.setFromSequenceId(page.getCoverage().getNextSequenceId());
    } while (page.getCoverage().getHasMore());
    return entries;
  }

  private static void compare(
      Simulation run,
      ConversationModel conversation,
      String user,
      ErrorReason forStrangers,
      Supplier<List<Entry>> read) {
    if (!conversation.knows(user)) {
      try {
        throw new AssertionError(
            "a stranger has read "
                + read.get().stream().map(entry -> describe(conversation, entry)).toList());
      } catch (StatusRuntimeException refusal) {
        assertThat(Refusals.detail(refusal).getReason()).isEqualTo(forStrangers);
        return;
      }
    }
    List<String> shown = new ArrayList<>();
    for (Entry entry : read.get()) {
      run.transcript.reached(Rare.WITHHELD_MESSAGE, entry.getWithheld());
      if (entry.getKind() == EntryKind.ENTRY_KIND_CHANGE) {
        assertThat(conversation.message(entry.getTargetSequenceId()).readers)
            .as("who may know of %s", entry)
            .contains(user);
      } else {
        shown.add(describe(conversation, entry));
        assertThat(entry.getTtlMs())
            .as("the TTL of %s", shown.getLast())
            .isEqualTo(conversation.message(entry.getSequenceId()).ttlMillis);
      }
    }
    assertThat(shown)
        .containsExactlyElementsOf(
            conversation.readableBy(user).stream()
                .map(message -> describe(conversation, message, user))
                .toList());
  }

  static void search(Simulation run, String user) {
    SearchMessagesRequest.Builder request =
        SearchMessagesRequest.newBuilder().setStore(CONVERSATIONS).setUser(userId(user));
    request.getQueryBuilder().getMatchBuilder().setField(Content.TEXT).setText("text");
    request.getPageBuilder().setLimit(run.oneIn(4) ? 15 : 100).setExactTotal(true);
    List<String> expected = new ArrayList<>();
    for (ConversationModel conversation : run.conversations.values()) {
      conversation.readableBy(user).stream()
          .filter(
              message -> !message.isRecalled() && !message.shownTo(user).equals(Content.WITHHELD))
          .forEach(message -> expected.add(describe(conversation, message, user)));
    }
    List<SearchMessagesResponse> pages = new ArrayList<>();
    do {
      pages.add(run.application.search().searchMessages(request.build()));
      request.getPageBuilder().setPageToken(pages.getLast().getNextPageToken());
    } while (!request.getPage().getPageToken().isEmpty());
    assertThat(
            pages.stream()
                .flatMap(page -> page.getHitsList().stream())
                .map(hit -> describe(run.conversation(hit.getTimeline()), hit.getEntry())))
        .containsExactlyInAnyOrderElementsOf(expected);
    assertThat(pages.getFirst().getTotal()).as("the total").isEqualTo(expected.size());
  }

  static String describe(ConversationModel conversation, Entry entry) {
    return conversation + " " + entry.getSequenceId() + " " + Content.of(entry);
  }

  static String describe(ConversationModel conversation, MessageModel message, String user) {
    return conversation + " " + message.id + " " + message.shownTo(user);
  }
}
