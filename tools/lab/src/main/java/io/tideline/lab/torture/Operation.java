package io.tideline.lab.torture;

import io.tideline.client.Entry;
import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.StreamSupport;

/**
 * One thing that an operator does to a messenger, and the check of its result. It has users and
 * conversations of its own.
 *
 * <p>Lifetime: the methods are called in this order, by one thread at a time. Faults meet only
 * {@link #carryOut}.
 */
interface Operation {

  enum Kind {
    USERS_ERASED,
    CONVERSATIONS_RESTORED,
    MESSENGERS_COPIED,
    CONSUMERS_MOVED;

    /** What the tally counts once a result was checked. */
    String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  Kind kind();

  /** Writes what the operation is about. */
  void prepare(TidelineClient client) throws InterruptedException;

  void carryOut(Commands commands) throws InterruptedException;

  /** Waits for what follows from the command, and checks what no single node shows. */
  void settle(TidelineClient client, Consumer<String> findings) throws InterruptedException;

  /** Checks what one node shows. */
  void check(TidelineClient node, Consumer<String> findings);

  /** Removes what would pile up. */
  default void tidy(TidelineClient client) {}

  static Message message(String text) {
    return Message.of(Talk.TEXT, text);
  }

  static <T> List<T> list(Iterable<T> all) {
    return StreamSupport.stream(all.spliterator(), false).toList();
  }

  /** A recalled message has none. */
  static List<String> texts(List<Entry> entries) {
    return entries.stream()
        .flatMap(entry -> entry.message().getString(Talk.TEXT).stream())
        .toList();
  }

  /** Tells of a value that is not as expected. */
  static void expect(String what, Object found, Object expected, Consumer<String> findings) {
    if (!found.equals(expected)) {
      findings.accept(what + ": " + found + ", expected " + expected);
    }
  }
}
