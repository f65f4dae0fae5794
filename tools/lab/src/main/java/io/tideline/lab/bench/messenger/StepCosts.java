package io.tideline.lab.bench.messenger;

import static io.tideline.lab.bench.messenger.WrongAnswerException.expect;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tideline.client.ConversationChange;
import io.tideline.client.Feed;
import io.tideline.client.Filter;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

/** What a guard adds to a send, and earlier likes to a like. */
record StepCosts(CostStage stage, CostRounds rounds) {
  private static final String LIKE = "like";

  /** A lone caller would not get the JIT compiler going within the rounds. */
  private static final int WARM_UP_CALLS = 8_000;

  void guard() throws IOException, InterruptedException {
    Messenger messenger = stage.messenger();
    String sender = CostStage.name("sender", 0);
    String plain = CostStage.name("plain", 0);
    String guarded = CostStage.name("guarded", 0);
    for (String chat : List.of(plain, guarded)) {
      messenger.change(
          chat,
          ConversationChange.builder()
              .join(sender, CostStage.name("reader", 1))
              .share(sender, Message.of("role", "admin"))
              .meta(Message.of("title", "Hikers"))
              .build());
    }

    ConversationChange step =
        ConversationChange.by(sender)
            .ifMember(Filter.equal("role", "admin"))
            .ifMeta(Filter.not(Filter.exists("frozen")))
            .message(CostStage.OK)
            .build();
    stage
        .loaders()
        .forEach(
            stage.scaled(WARM_UP_CALLS),
            _ -> {
              messenger.send(plain, sender, CostStage.OK);
              messenger.change(guarded, step);
            });
    rounds.compare(
        List.of(
            rounds.repeating("plain", () -> messenger.send(plain, sender, CostStage.OK)),
            rounds.repeating("two filters", () -> messenger.change(guarded, step))));
  }

  void like() throws IOException, InterruptedException {
    Feed feed = stage.client().feed("likes").createStores();
    String author = CostStage.name("warm", 0);
    long id = feed.post(author, CostStage.OK).sequenceId();
    stage
        .loaders()
        .forEach(
            stage.scaled(WARM_UP_CALLS),
            fan -> {
              feed.addReaction(author, id, uuid(fan), LIKE);
              feed.removeReaction(author, id, uuid(fan), LIKE);
            });
    rounds.compare(
        List.of(likeNumber(feed, 100), likeNumber(feed, Math.max(101, stage.scaled(100_000)))));
  }

  /** An operation adds that like, and takes it back. */
  private CostRounds.Case likeNumber(Feed feed, int number) throws InterruptedException {
    String author = CostStage.name("liked" + number, 0);
    long id = feed.post(author, CostStage.OK).sequenceId();
    stage.loaders().forEach(number - 1, fan -> feed.addReaction(author, id, uuid(fan), LIKE));

    AtomicInteger fans = new AtomicInteger(number);
    return rounds.repeating(
        "like " + number,
        () -> {
          String fan = uuid(fans.getAndIncrement());
          expect(
              "the likes", (long) number, feed.addReaction(author, id, fan, LIKE).reactionCount());
          feed.removeReaction(author, id, fan, LIKE);
        });
  }

  private static String uuid(int number) {
    return UUID.nameUUIDFromBytes(Integer.toString(number).getBytes(UTF_8)).toString();
  }
}
