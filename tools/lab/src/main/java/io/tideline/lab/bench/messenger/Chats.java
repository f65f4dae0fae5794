package io.tideline.lab.bench.messenger;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Numbered conversations with one message each, which several costs share. A higher number has a
 * newer message. They are loaded as far as they are needed.
 */
final class Chats {

  /** A user who is in the first so many chats. */
  record Account(String user, int chats) {
    String label() {
      return chats + " conversations";
    }
  }

  private static final List<Integer> ACCOUNT_SIZES = List.of(10, 15, 300, 3_000, 10_100, 50_000);

  private final CostStage stage;
  private final Instant firstTime = Instant.now().minus(Duration.ofMinutes(2));
  private int loaded;

  Chats(CostStage stage) {
    this.stage = stage;
  }

  static String name(int chat) {
    return CostStage.name("c", chat);
  }

  /** The text of its message, which no other chat has. */
  static String word(int chat) {
    return "word" + chat;
  }

  /**
   * @param size one of {@link #ACCOUNT_SIZES}
   */
  Account account(int size) throws InterruptedException {
    load(stage.scaled(size));
    return new Account(user(size), stage.scaled(size));
  }

  private static String user(int size) {
    return CostStage.name("in" + size, 0);
  }

  void load(int count) throws InterruptedException {
    int first = loaded;
    if (count <= first) {
      return;
    }
    stage
        .loaders()
        .forEach(count - first, i -> stage.messenger().join(name(first + i), members(first + i)));
    // A batch would give them all one time, and the list no order.
    stage.appendAll(
        IntStream.range(first, count)
            .mapToObj(i -> stage.item(name(i), word(i)).withAppendTime(firstTime.plusMillis(i))));
    loaded = count;
  }

  private List<String> members(int chat) {
    List<String> users =
        ACCOUNT_SIZES.stream().filter(size -> chat < stage.scaled(size)).map(Chats::user).toList();
    return users.isEmpty() ? List.of(CostStage.name("other", chat)) : users;
  }
}
