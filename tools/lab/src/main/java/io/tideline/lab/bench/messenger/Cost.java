package io.tideline.lab.bench.messenger;

import java.io.IOException;
import java.util.Locale;

/**
 * Something whose cost should not grow with an account's past, or with the choice of a client. They
 * run in this order, because later ones change the {@link Chats} that earlier ones read.
 */
enum Cost {
  BADGE,
  LIST,
  FIRST_SCREEN,
  SEND,
  EDIT,
  LARGE_GROUP,
  SEARCH,
  POSITION,
  EXPIRY,
  GUARD,
  LIKE,
  CLIENTS,
  FEED;

  void measure(CostStage stage, Chats chats, CostRounds rounds)
      throws IOException, InterruptedException {
    switch (this) {
      case BADGE -> new ReadCosts(stage, chats, rounds).badge();
      case LIST -> new ReadCosts(stage, chats, rounds).list();
      case FIRST_SCREEN -> new FirstScreenCost(stage, rounds).measure();
      case SEND -> new DeliveryCosts(stage, rounds).send();
      case EDIT -> new DeliveryCosts(stage, rounds).edit();
      case LARGE_GROUP -> new LargeGroupCost(stage, rounds).measure();
      case SEARCH -> new ReadCosts(stage, chats, rounds).search();
      case POSITION -> new PositionCost(stage, chats, rounds).measure();
      case EXPIRY -> new ExpiryCost(stage, chats, rounds).measure();
      case GUARD -> new StepCosts(stage, rounds).guard();
      case LIKE -> new StepCosts(stage, rounds).like();
      case CLIENTS -> new ClientCost(stage, rounds).measure();
      case FEED -> new FeedCost(stage, rounds).measure();
    }
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
