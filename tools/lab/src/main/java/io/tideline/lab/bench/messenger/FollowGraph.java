package io.tideline.lab.bench.messenger;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Who follows whom. The first tenth of the users are authors, numbered by falling popularity, which
 * follows Zipf's law. Further readers follow any number of authors, chosen by the same law.
 */
final class FollowGraph {
  private static final int FOLLOWED = 5;

  private final int users;
  private final double[] weightThrough;
  private final List<List<Integer>> followers;
  private final Map<Integer, List<Integer>> ofReaders = new HashMap<>();
  private final SplittableRandom random = new SplittableRandom(1);

  FollowGraph(int users) {
    this.users = users;
    weightThrough = new double[users / 10];
    for (int author = 0; author < authors(); author++) {
      weightThrough[author] = (author == 0 ? 0 : weightThrough[author - 1]) + 1.0 / (author + 1);
    }
    followers = Stream.<List<Integer>>generate(ArrayList::new).limit(authors()).toList();
    for (int user = 0; user < users; user++) {
      var _ = follow(user, FOLLOWED);
    }
  }

  int users() {
    return users;
  }

  int authors() {
    return weightThrough.length;
  }

  /** Adds a user beyond {@link #users}, and returns their number. */
  int addReader(int authors) {
    int reader = users() + ofReaders.size();
    ofReaders.put(reader, follow(reader, authors));
    return reader;
  }

  /** Of an added reader. */
  List<Integer> followedBy(int reader) {
    return Objects.requireNonNull(ofReaders.get(reader));
  }

  List<Integer> followers(int author) {
    return followers.get(author);
  }

  private List<Integer> follow(int user, int count) {
    Set<Integer> authors = new LinkedHashSet<>();
    while (authors.size() < count) {
      int found =
          Arrays.binarySearch(weightThrough, random.nextDouble(weightThrough[authors() - 1]));
      int author = found < 0 ? -found - 1 : found;
      if (author != user && authors.add(author)) {
        followers.get(author).add(user);
      }
    }
    return List.copyOf(authors);
  }
}
