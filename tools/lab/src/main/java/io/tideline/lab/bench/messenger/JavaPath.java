package io.tideline.lab.bench.messenger;

import io.tideline.client.DevicePosition;
import io.tideline.client.ListOptions;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.lab.bench.peers.Callers;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.stream.StreamSupport;

/** The Java client, with which the other paths are compared. */
record JavaPath(Messenger chat, Callers threads) implements ClientPath {
  private static final ListOptions FROM_INBOX = ListOptions.defaults().fromInbox();

  @Override
  public Done run(Call call, int callers, List<Item> items) throws InterruptedException {
    return ClientPath.runHere(threads, callers, items, item -> answer(call, item));
  }

  private List<String> answer(Call call, Item item) {
    String user = item.user();
    return switch (call) {
      case SEND -> {
        Message message = Message.of(Conversations.TEXT, item.text());
        yield List.of(Long.toString(chat.send(item.conversation(), user, message).sequenceId()));
      }
      case MARK ->
          List.of(Long.toString(chat.markRead(item.conversation(), user, item.id()).sequenceId()));
      case SYNC, PAGE -> {
        DevicePosition from =
            DevicePosition.fromBytes(Base64.getUrlDecoder().decode(item.position()));
        yield chat.sync(user, from, PAGE_SIZE).events().stream()
            .map(event -> Conversations.text(event.entry().orElseThrow()))
            .toList();
      }
      case LIST ->
          StreamSupport.stream(chat.conversations(user, FROM_INBOX).spliterator(), false)
              .map(row -> Conversations.text(Objects.requireNonNull(row.orThrow().lastMessage())))
              .toList();
      case SEARCH ->
          chat.search(user, item.text()).hits().stream()
              .map(hit -> Conversations.text(hit.entry()))
              .toList();
    };
  }

  /** The client is the server's. */
  @Override
  public void close() {}
}
