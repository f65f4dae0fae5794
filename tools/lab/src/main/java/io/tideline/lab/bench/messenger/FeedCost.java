package io.tideline.lab.bench.messenger;

import static io.tideline.lab.bench.messenger.WrongAnswerException.expect;

import io.tideline.lab.bench.peers.Callers;
import io.tideline.lab.bench.peers.Turn;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.ObjIntConsumer;

/** Posts and home pages on a {@link FollowGraph}, in Tideline and perhaps in a peer. */
record FeedCost(CostStage stage, CostRounds rounds) {
  private static final int USERS = 100_000;

  /** A prime, so that its multiples reach every user. */
  private static final long STRIDE = 7_919;

  /** Of each author, before the first page is read. */
  private static final int POSTS = 2;

  /** About as long as a short post. */
  private static final String TEXT =
      "A morning walk by the river, and the first herons of the year are back. ".repeat(2);

  void measure() throws IOException, InterruptedException {
    FollowGraph graph = new FollowGraph(stage.scaled(USERS));
    int few = graph.addReader(50);
    int many = graph.addReader(stage.scaled(2_000));

    FeedSystem tideline = new TidelineFeed(stage.client(), stage.partitioning());
    List<FeedSystem> systems =
        stage.peer() == null
            ? List.of(tideline)
            : List.of(new PostgresFeed(stage.peer().database()), tideline);
    for (FeedSystem system : systems) {
      stage.progress().accept("loading the feed into " + system.name() + " ...");
      load(system, graph);
    }
    if (stage.peer() != null) {
      stage.peer().database().execute("feed_vacuum");
    }

    compareRates(
        "pages",
        systems,
        graph.users(),
        (system, user) -> expect("a page is empty", false, system.home(user).isEmpty()));

    List<CostRounds.Case> readers = new ArrayList<>();
    Map<Integer, List<String>> newest = postInTurn(systems, graph, List.of(few, many));
    for (int reader : List.of(few, many)) {
      List<String> page = Objects.requireNonNull(newest.get(reader));
      systems.forEach(system -> expect("the page in " + system.name(), page, system.home(reader)));
      readers.add(
          rounds.repeating(
              graph.followedBy(reader).size() + " followed",
              () -> expect("the page", page, tideline.home(reader))));
    }
    rounds.compare(readers);

    compareRates("posts", systems, graph.authors(), (system, author) -> system.post(author, TEXT));
  }

  private void load(FeedSystem system, FollowGraph graph) throws InterruptedException {
    system.load(graph, stage.fanOutMembersMax(), stage.loaders());
    stage
        .loaders()
        .forEach(
            POSTS * graph.authors(), i -> system.post((int) (i * STRIDE % graph.authors()), TEXT));
    system.settle();
  }

  /** Gives each reader a known page, of posts by their authors. Returns those pages. */
  private static Map<Integer, List<String>> postInTurn(
      List<FeedSystem> systems, FollowGraph graph, List<Integer> readers)
      throws InterruptedException {
    Map<Integer, List<String>> pages = new HashMap<>();
    for (int place = 0; place < FeedSystem.PAGE; place++) {
      for (int reader : readers) {
        int author = graph.followedBy(reader).get(place);
        String text = TEXT + reader + "/" + place;
        systems.forEach(system -> system.post(author, text));
        Thread.sleep(2); // Posts of one millisecond are ordered by author.
        readers.stream()
            .filter(one -> graph.followedBy(one).contains(author))
            .forEach(one -> pages.computeIfAbsent(one, _ -> new ArrayList<>()).addFirst(text));
      }
    }

    for (FeedSystem system : systems) {
      system.settle();
    }
    pages.replaceAll((_, texts) -> texts.subList(0, FeedSystem.PAGE));
    return pages;
  }

  /**
   * @param systems Tideline is the last
   */
  private void compareRates(
      String figure, List<FeedSystem> systems, int users, ObjIntConsumer<FeedSystem> call)
      throws IOException, InterruptedException {
    AtomicLong ofTideline = new AtomicLong();
    List<CostRounds.Case> cases = new ArrayList<>();
    for (FeedSystem system : systems) {
      AtomicLong calls = system instanceof TidelineFeed ? ofTideline : new AtomicLong();
      cases.add(rate(figure, system, calls, users, user -> call.accept(system, user)));
    }
    rounds.warmUp(cases.getLast(), ofTideline::get);
    rounds.compare(cases);
  }

  /** Calls for one user after the other, in an order that mixes popular and other ones. */
  private CostRounds.Case rate(
      String figure, FeedSystem system, AtomicLong calls, int users, IntConsumer call) {
    LongConsumer next = _ -> call.accept((int) (calls.incrementAndGet() * STRIDE % users));
    return new CostRounds.Case(
        system.name(),
        () -> {
          Rate few = turn(system, Callers.COUNT, next);
          Rate many = turn(system, Callers.MANY, next);
          Rate peak = few.perSecond > many.perSecond ? few : many;
          return Map.of(
              figure + "_per_second", few.perSecond,
              figure + "_peak_per_second", peak.perSecond,
              figure + "_peak_p99_ms", peak.p99Millis);
        });
  }

  private record Rate(double perSecond, double p99Millis) {}

  private Rate turn(FeedSystem system, int callers, LongConsumer call) throws InterruptedException {
    Drain drain = Drain.ofAllProcesses(rounds.nanoClock());
    Turn.Result turn =
        stage
            .loaders()
            .run(OptionalInt.of(callers), Long.MAX_VALUE, rounds.turn().multipliedBy(4), call);
    return new Rate(
        turn.operations() * 1e9 / (turn.nanos() + drain.nanos(system::settle)),
        turn.latencyMicros().getValueAtPercentile(99) / 1e3);
  }
}
