package io.tideline.lab.bench.messenger;

import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.StoreSpec;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Splits stores into partitions with equally many users or conversations. */
record Partitioning(Population people, int partitions) {
  static final String CONVERSATION = "conversation";
  static final String USER = "user";

  /** Each field is {@link #USER} or {@link #CONVERSATION}. */
  StoreSpec.Builder store(String name, String... fields) {
    StoreSpec.Builder spec = StoreSpec.builder(name);
    for (String field : fields) {
      spec.identifierField(field, IdentifierType.STRING);
    }
    List<String> names =
        fields[0].equals(USER)
            ? sorted(people.users(), Conversations::userName)
            : sorted(people.conversations(), Conversations::name);
    for (long i = 1; i < partitions; i++) {
      // A split point needs all fields. Between two names, it keeps the records of each together.
      String between = names.get((int) (i * names.size() / partitions) - 1) + "!";
      spec.splitPoint(Identifier.of(Collections.nCopies(fields.length, between).toArray()));
    }
    return spec;
  }

  private static List<String> sorted(int count, IntFunction<String> name) {
    return IntStream.range(0, count).mapToObj(name).sorted().toList();
  }
}
