package io.tideline.tools.transfer;

import static java.util.Objects.requireNonNull;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * The messages of one conversation whose copies are taken to be written, and to whom each went.
 * Their copies look like those of a later equal message, whose recipients may be others.
 *
 * <p>Memory: eight bytes for each message, and a set for each change of the recipients. Not
 * thread-safe.
 */
final class SettledMessages {
  private long[] fingerprints = new long[0];
  private int size;

  /** By the index of the first message that has them. */
  private final NavigableMap<Integer, Set<String>> recipients = new TreeMap<>();

  /** Answers of {@link #copies}, since a log may repeat one message very often. */
  private final Map<Long, Map<String, Integer>> counted = new HashMap<>();

  void add(long fingerprint, List<String> to) {
    Set<String> last = size == 0 ? null : recipients.lastEntry().getValue();
    if (last == null || last.size() != to.size() || !last.containsAll(to)) {
      recipients.put(size, Set.copyOf(to));
    }
    if (size == fingerprints.length) {
      fingerprints = Arrays.copyOf(fingerprints, size + size / 2 + 4);
    }
    fingerprints[size++] = fingerprint;
    counted.remove(fingerprint);
  }

  /** For a log in which none of these messages can come again. */
  void clear() {
    size = 0;
    recipients.clear();
    counted.clear();
  }

  /** How many copies of such a message each recipient got. Looks at all messages. */
  Map<String, Integer> copies(long fingerprint) {
    return counted.computeIfAbsent(fingerprint, this::count);
  }

  private Map<String, Integer> count(long fingerprint) {
    Map<String, Integer> copies = new HashMap<>();
    for (int i = 0; i < size; i++) {
      if (fingerprints[i] == fingerprint) {
        Set<String> to = requireNonNull(recipients.floorEntry(i)).getValue();
        to.forEach(recipient -> copies.merge(recipient, 1, Integer::sum));
      }
    }
    return Map.copyOf(copies);
  }
}
