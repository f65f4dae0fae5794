package io.tideline.lsm.memtable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.IntBinaryOperator;
import java.util.function.IntPredicate;

/** An immutable list of nodes in chunks. An insertion copies only the chunks that it changes. */
final class NodeList {

  static final NodeList EMPTY = new NodeList(List.of());

  /** About the square root of a full memtable's nodes, so a chunk is as long as the index. */
  private static final int CHUNK_NODES = 512;

  /** None is empty. */
  private final int[][] chunks;

  /** The position of each chunk's first node, and then the size. */
  private final int[] starts;

  private NodeList(List<int[]> chunks) {
    this.chunks = chunks.toArray(new int[0][]);
    this.starts = new int[chunks.size() + 1];
    for (int i = 0; i < this.chunks.length; i++) {
      starts[i + 1] = starts[i] + this.chunks[i].length;
    }
  }

  /** Takes over the array. */
  static NodeList of(int[] nodes) {
    return nodes.length == 0 ? EMPTY : new NodeList(List.of(nodes));
  }

  static NodeList concat(List<NodeList> lists) {
    List<int[]> all = new ArrayList<>();
    lists.forEach(list -> Collections.addAll(all, list.chunks));
    return new NodeList(all);
  }

  int size() {
    return starts[chunks.length];
  }

  /** This list with further nodes. Both are sorted, and neither is empty. */
  NodeList with(int[] more, IntBinaryOperator order) {
    List<int[]> old = Arrays.asList(chunks);
    List<int[]> merged = new ArrayList<>(chunks.length + 1);
    int taken = 0;
    for (int from = 0; from < more.length; ) {
      int first = more[from];
      int next =
          firstThat(taken + 1, chunks.length, i -> order.applyAsInt(chunks[i][0], first) > 0);
      int to = from + 1;
      while (to < more.length
          && (next == chunks.length || order.applyAsInt(more[to], chunks[next][0]) < 0)) {
        to++;
      }
      merged.addAll(old.subList(taken, next - 1));
      addDivided(merge(chunks[next - 1], Arrays.copyOfRange(more, from, to), order), merged);
      taken = next;
      from = to;
    }
    merged.addAll(old.subList(taken, chunks.length));
    return new NodeList(merged);
  }

  private static int[] merge(int[] many, int[] few, IntBinaryOperator order) {
    int[] merged = new int[many.length + few.length];
    int from = 0;
    for (int i = 0; i < few.length; i++) {
      int node = few[i];
      int to = firstThat(from, many.length, at -> order.applyAsInt(many[at], node) > 0);
      System.arraycopy(many, from, merged, from + i, to - from);
      merged[to + i] = node;
      from = to;
    }
    System.arraycopy(many, from, merged, from + few.length, many.length - from);
    return merged;
  }

  private static void addDivided(int[] nodes, List<int[]> chunks) {
    int from = 0;
    for (; nodes.length - from >= 2 * CHUNK_NODES; from += CHUNK_NODES) {
      chunks.add(Arrays.copyOfRange(nodes, from, from + CHUNK_NODES));
    }
    chunks.add(from == 0 ? nodes : Arrays.copyOfRange(nodes, from, nodes.length));
  }

  /** The position of the first node that passes a test which all later ones pass; or the size. */
  int firstThat(IntPredicate test) {
    int next = firstThat(0, chunks.length, i -> test.test(chunks[i][0]));
    if (next == 0) {
      return 0;
    }
    int[] chunk = chunks[next - 1];
    return starts[next - 1] + firstThat(1, chunk.length, i -> test.test(chunk[i]));
  }

  private static int firstThat(int from, int to, IntPredicate test) {
    int low = from;
    int high = to;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (test.test(middle)) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  Reader reader() {
    return new Reader();
  }

  /** Remembers its chunk, so neighbours need no search. Threading: confined. */
  final class Reader {
    private int[] chunk = {};
    private int start;

    int get(int position) {
      if (position < start || position - start >= chunk.length) {
        int found = Arrays.binarySearch(starts, position);
        int index = found >= 0 ? found : -found - 2;
        chunk = chunks[index];
        start = starts[index];
      }
      return chunk[position - start];
    }
  }
}
