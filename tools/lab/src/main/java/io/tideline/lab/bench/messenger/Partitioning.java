package io.tideline.lab.bench.messenger;

import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.StoreSpec;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Splits stores at points that lie between the names of users or conversations. */
record Partitioning(List<String> userPoints, List<String> conversationPoints) {
  static final String CONVERSATION = "conversation";
  static final String USER = "user";

  /** Into partitions with equally many users or conversations. */
  Partitioning(Population people, int partitions) {
    this(
        points(people.users(), Conversations::userName, partitions),
        points(people.conversations(), Conversations::name, partitions));
  }

  private static List<String> points(int count, IntFunction<String> name, int partitions) {
    List<String> names = IntStream.range(0, count).mapToObj(name).sorted().toList();
    return LongStream.range(1, partitions)
        .mapToObj(i -> names.get((int) (i * count / partitions) - 1) + "!")
        .toList();
  }

  /** Each field is {@link #USER} or {@link #CONVERSATION}. */
  StoreSpec.Builder store(String name, String... fields) {
    StoreSpec.Builder spec = StoreSpec.builder(name);
    for (String field : fields) {
      spec.identifierField(field, IdentifierType.STRING);
    }
    for (String between : fields[0].equals(USER) ? userPoints : conversationPoints) {
      // A split point needs all fields. Between two names, it keeps the records of each together.
      spec.splitPoint(Identifier.of(Collections.nCopies(fields.length, between).toArray()));
    }
    return spec;
  }
}
