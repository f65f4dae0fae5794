package io.tideline.lab.bench.tablestore;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/** What both ways write and read. */
final class Workload {

  static final int TIMELINES = 1_000;
  static final int MESSAGE_BYTES = 200;

  /** The most that Tablestore allows. */
  static final int BATCH_ROWS = 200;

  static final int PAGE_ROWS = 20;

  /** More than a block of a table holds, so that repeats do not compress. */
  private static final int MESSAGES = 1_009;

  private Workload() {}

  /** Texts of random letters by column; each time the same. */
  static List<Map<String, String>> messages(int columns) {
    Random random = new Random(1);
    return Stream.generate(() -> message(random, columns)).limit(MESSAGES).toList();
  }

  private static Map<String, String> message(Random random, int columns) {
    Map<String, String> message = new LinkedHashMap<>();
    for (int i = 0; i < columns; i++) {
      StringBuilder text = new StringBuilder();
      random.ints((MESSAGE_BYTES + i) / columns, 'a', 'z' + 1).forEach(text::appendCodePoint);
      message.put("c" + i, text.toString());
    }
    return message;
  }

  /** Refuses a reply of another size. */
  static void requireRows(String call, int rows, int expected) {
    if (rows != expected) {
      throw new IllegalStateException(call + " has answered " + rows + " rows of " + expected);
    }
  }
}
