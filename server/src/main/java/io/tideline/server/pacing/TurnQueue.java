package io.tideline.server.pacing;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * A round-robin queue: the elements of one key keep their order, and the keys take turns.
 *
 * <p>Threading: guarded by its owner.
 */
public final class TurnQueue<K, E> {

  private final ToIntFunction<E> size;

  /** In the order of their turns. None is empty. */
  private final SequencedMap<K, ArrayDeque<E>> queues = new LinkedHashMap<>();

  private int count;
  private long bytes;

  /**
   * @param size of an element in bytes
   */
  public TurnQueue(ToIntFunction<E> size) {
    this.size = size;
  }

  public boolean isEmpty() {
    return count == 0;
  }

  public int count() {
    return count;
  }

  public long bytes() {
    return bytes;
  }

  public void add(K key, E element) {
    queues.computeIfAbsent(key, _ -> new ArrayDeque<>()).add(element);
    count++;
    bytes += size.applyAsInt(element);
  }

  /** The element whose turn it is. The queue must not be empty. */
  public E next() {
    return queues.firstEntry().getValue().getFirst();
  }

  /** Removes {@link #next}, and sends its key to the back. */
  public E removeNext() {
    Map.Entry<K, ArrayDeque<E>> first = queues.pollFirstEntry();
    E element = first.getValue().removeFirst();
    if (!first.getValue().isEmpty()) {
      queues.putLast(first.getKey(), first.getValue());
    }
    return removed(element);
  }

  /** Removes the newest element of the key that has most; among equals, of the last in turn. */
  public E removeFromLongest() {
    ArrayDeque<E> longest =
        Collections.max(
            queues.sequencedValues().reversed(), Comparator.comparingInt(ArrayDeque::size));
    E element = longest.removeLast();
    queues.values().removeIf(ArrayDeque::isEmpty);
    return removed(element);
  }

  /** The oldest element of each key. */
  public Stream<E> oldest() {
    return queues.values().stream().map(ArrayDeque::getFirst);
  }

  /** Removes the elements that pass a test, and returns them in a list of the caller's own. */
  public List<E> removeIf(Predicate<E> test) {
    List<E> elements = new ArrayList<>();
    for (ArrayDeque<E> queue : queues.values()) {
      for (Iterator<E> each = queue.iterator(); each.hasNext(); ) {
        E element = each.next();
        if (test.test(element)) {
          each.remove();
          elements.add(removed(element));
        }
      }
    }
    queues.values().removeIf(ArrayDeque::isEmpty);
    return elements;
  }

  private E removed(E element) {
    count--;
    bytes -= size.applyAsInt(element);
    return element;
  }
}
