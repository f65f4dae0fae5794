package io.tideline.client;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a message that was read, sorted by name. The messages of a page share the array of
 * their names if these are the same, so each takes one small array of its own.
 *
 * <p>Immutable.
 */
final class ReadFields extends AbstractMap<String, Value> {

  private final String[] names;
  private final Value[] values;

  private ReadFields(String[] names, Value[] values) {
    this.names = names;
    this.values = values;
  }

  @Override
  public int size() {
    return names.length;
  }

  @Override
  public boolean containsKey(Object name) {
    return get(name) != null;
  }

  @Override
  public @Nullable Value get(Object name) {
    int place = name instanceof String ? Arrays.binarySearch(names, name) : -1;
    return place < 0 ? null : values[place];
  }

  @Override
  public Set<Map.Entry<String, Value>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public int size() {
        return names.length;
      }

      @Override
      public Iterator<Map.Entry<String, Value>> iterator() {
        return IntStream.range(0, names.length)
            .mapToObj(place -> Map.entry(names[place], values[place]))
            .iterator();
      }
    };
  }

  /** Collects the fields of one message after another, in any order. Not thread-safe. */
  static final class Collector {
    private static final int FIELDS_INITIAL = 8;

    /** As they came: {@link #count} of this message, then those of earlier ones. */
    private String[] names = new String[FIELDS_INITIAL];

    private @Nullable Value[] values = new Value[FIELDS_INITIAL];
    private int count;
    private final Set<String> jsonNames = new HashSet<>();

    /** Those of the message before, and for each where it came; null if {@link #names} differ. */
    private String[] sortedNames = {};

    private int @Nullable [] places;

    /** The name that the message before had in the next place, or any other. */
    String expectedName() {
      return count < names.length && names[count] != null ? names[count] : "";
    }

    /**
     * Of several with one name the last counts.
     *
     * @param value null for one that this client cannot read, which is left out
     */
    void put(String name, @Nullable Value value, boolean isJson) {
      if (isJson) {
        jsonNames.add(name);
      } else if (!jsonNames.isEmpty()) {
        jsonNames.remove(name);
      }
      if (count == names.length) {
        names = Arrays.copyOf(names, 2 * count);
        values = Arrays.copyOf(values, 2 * count);
      }
      if (value == null || !name.equals(names[count])) {
        places = null;
      }
      names[count] = name;
      values[count++] = value;
    }

    /** What was put since the last time. */
    Message take() {
      int[] order = places != null && places.length == count ? places : sort();
      Value[] sorted = new Value[order.length];
      for (int i = 0; i < order.length; i++) {
        sorted[i] = values[order[i]];
      }
      count = 0;
      Set<String> json = Set.of();
      if (!jsonNames.isEmpty()) {
        json = Set.copyOf(jsonNames);
        jsonNames.clear();
      }
      return Message.ofRead(new ReadFields(sortedNames, sorted), json);
    }

    private int[] sort() {
      TreeMap<String, Integer> byName = new TreeMap<>();
      for (int place = 0; place < count; place++) {
        if (values[place] == null) {
          byName.remove(names[place]);
        } else {
          byName.put(names[place], place);
        }
      }
      sortedNames = byName.keySet().toArray(new String[0]);
      int[] order = new int[sortedNames.length];
      Arrays.setAll(order, i -> byName.getOrDefault(sortedNames[i], 0));
      places = order.length == count ? order : null;
      return order;
    }
  }
}
