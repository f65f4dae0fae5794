package io.tideline.lab.torture;

import io.tideline.client.TidelineClient;
import io.tideline.lab.torture.History.Append;
import io.tideline.lab.torture.History.Value;
import io.tideline.lab.torture.History.Wanted;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * One user who searches, through a node drawn anew each time: for what it has just written, for
 * what others have, and for older messages.
 *
 * <p>Threading: confined. Lifetime: {@link #close} ends its connections.
 */
final class Searcher implements AutoCloseable {

  /** Messages of one writer that a search asks for: a screen. */
  private static final int SPAN = 20;

  private final int writer;
  private final int writers;
  private final ChatCalls calls;
  private final SearchCalls searches;
  private final Random random;
  private final TidelineClient anyNode;
  private final List<TidelineClient> nodes = new ArrayList<>();
  private long number;

  /**
   * @param writer its number among all that write
   * @param writers how many those are
   * @param writeDeadline of an append, retries included
   * @param searchDeadline of a search through one node, which may be down
   */
  Searcher(
      int writer,
      int writers,
      ChatCalls calls,
      List<String> endpoints,
      Duration writeDeadline,
      Duration searchDeadline,
      long seed) {
    this.writer = writer;
    this.writers = writers;
    this.calls = calls;
    this.searches = new SearchCalls(calls.world(), calls.history());
    this.random = new Random(seed);
    this.anyNode = calls.client(endpoints, writeDeadline);
    for (String endpoint : endpoints) {
      nodes.add(calls.client(List.of(endpoint), searchDeadline));
    }
  }

  /**
   * Writes something and searches for it at once, or searches for what is there.
   *
   * @param mayWrite false towards the end
   */
  void step(boolean mayWrite) {
    if (mayWrite && random.nextBoolean()) {
      int timeline = random.nextInt(calls.history().timelines());
      var _ = calls.append(anyNode, timeline, new Value(writer, ++number), random);
      searchUpTo(writer, number);
      return;
    }
    int other = random.nextInt(writers);
    long newest = calls.history().endedThrough(other);
    if (newest > 0) {
      searchUpTo(other, random.nextBoolean() ? newest : 1 + random.nextLong(newest));
    }
  }

  /** For a message, those before it, and the next, which may be on its way. */
  private void searchUpTo(int whose, long last) {
    Append append = calls.history().appendsOf(whose, last, last + 1).getFirst();
    int timeline = random.nextBoolean() ? append.timeline() : Wanted.ANYWHERE;
    long to = last + 2;
    searches.search(
        nodes.get(random.nextInt(nodes.size())),
        new Wanted(timeline, whose, Math.max(1, to - SPAN), to),
        random.nextBoolean());
  }

  @Override
  public void close() {
    anyNode.close();
    nodes.forEach(TidelineClient::close);
  }
}
