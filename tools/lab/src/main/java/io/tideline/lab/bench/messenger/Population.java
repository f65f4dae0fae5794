package io.tideline.lab.bench.messenger;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * Users, their conversations and the history, the same in every run. Pairs have the lower numbers.
 *
 * <p>Threading: immutable; callers leave the arrays as they are.
 */
final class Population {
  static final int GROUP_SIZE = 50;

  static final int PAIR_HISTORY = 10;

  /**
   * Each user is in so many pairs and groups.
   *
   * @param groupFactor a group has so many times the history of a pair
   */
  record Shape(int pairsEach, int groupsEach, int groupFactor) {
    static final Shape BUSY = new Shape(10, 5, 10);

    /** A million such users can be loaded in minutes. */
    static final Shape SPARSE = new Shape(1, 1, 1);
  }

  private final Shape shape;

  private final List<String> texts;
  private final int pairHistory;
  private final List<int[]> members = new ArrayList<>();
  private final int[][] conversationsOf;
  private final List<Line> history = new ArrayList<>();

  /**
   * @param users a multiple of {@link #GROUP_SIZE}
   */
  Population(Shape shape, int users, int pairHistory, List<String> texts) {
    this.shape = shape;
    this.pairHistory = pairHistory;
    this.texts = texts;
    this.conversationsOf = new int[users][shape.pairsEach + shape.groupsEach];
    RandomGenerator random = new SplittableRandom(1);
    divide(shape.pairsEach, 2, 0, random);
    divide(shape.groupsEach, GROUP_SIZE, shape.pairsEach, random);
    for (int step = 0; step < shape.groupFactor * pairHistory; step++) {
      for (int conversation = 0; conversation < conversations(); conversation++) {
        int period = conversation < pairs() ? shape.groupFactor : 1;
        if (step % period == conversation % period) {
          history.add(
              new Line(
                  conversation, step / period + 1L, member(conversation, random), text(random)));
        }
      }
    }
  }

  /** Divides all users into conversations of one size, so many times. */
  private void divide(int times, int size, int firstSlot, RandomGenerator random) {
    List<Integer> users = new ArrayList<>(IntStream.range(0, users()).boxed().toList());
    for (int slot = firstSlot; slot < firstSlot + times; slot++) {
      Collections.shuffle(users, random);
      for (int from = 0; from < users.size(); from += size) {
        int[] some = users.subList(from, from + size).stream().mapToInt(user -> user).toArray();
        for (int user : some) {
          conversationsOf[user][slot] = members.size();
        }
        members.add(some);
      }
    }
  }

  /** The messages that the history leaves in each inbox. */
  int inboxHistory() {
    return (shape.pairsEach + shape.groupsEach * shape.groupFactor) * pairHistory;
  }

  int users() {
    return conversationsOf.length;
  }

  int conversations() {
    return members.size();
  }

  private int pairs() {
    return users() * shape.pairsEach / 2;
  }

  int[] members(int conversation) {
    return members.get(conversation);
  }

  /** In ascending order. */
  int[] conversationsOf(int user) {
    return conversationsOf[user];
  }

  /** The index of a conversation among a user's. */
  int slot(int user, int conversation) {
    int slot = Arrays.binarySearch(conversationsOf[user], conversation);
    if (slot < 0) {
      throw new WrongAnswerException("user %d is not in conversation %d", user, conversation);
    }
    return slot;
  }

  /** What is loaded before anything is measured, oldest first. */
  List<Line> history() {
    return history;
  }

  int pair(RandomGenerator random) {
    return random.nextInt(pairs());
  }

  int group(RandomGenerator random) {
    return random.nextInt(pairs(), conversations());
  }

  int member(int conversation, RandomGenerator random) {
    int[] all = members(conversation);
    return all[random.nextInt(all.length)];
  }

  String text(RandomGenerator random) {
    return texts.get(random.nextInt(texts.size()));
  }
}
