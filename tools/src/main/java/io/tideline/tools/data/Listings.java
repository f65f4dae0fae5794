package io.tideline.tools.data;

import io.tideline.client.TimelineKey;
import io.tideline.tools.cli.Output;
import java.util.Iterator;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** Listings by identifier that end at a limit, and say so. */
final class Listings {
  private Listings() {}

  /**
   * Has the first ones printed; if there are more, tells on standard error where they begin.
   *
   * @param limit 0 for all
   */
  static <T> void printFirst(
      Iterable<T> all,
      long limit,
      Function<T, TimelineKey> timeline,
      Output output,
      Consumer<Stream<T>> print) {
    Iterator<T> rest = all.iterator();
    print.accept(
        Stream.iterate(0L, n -> (limit == 0 || n < limit) && rest.hasNext(), n -> n + 1)
            .map(_ -> rest.next()));
    if (rest.hasNext()) {
      String start =
          IdentifierText.write(timeline.apply(rest.next()).identifier())
              .replaceAll("\\p{Cc}", "?")
              .replace("'", "'\\''");
      output.warn(
          "There are more than these %d. Go on with --start='%s', or list all with --limit 0."
              .formatted(limit, start));
    }
  }
}
