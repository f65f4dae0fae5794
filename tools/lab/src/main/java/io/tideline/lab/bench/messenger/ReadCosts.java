package io.tideline.lab.bench.messenger;

import static io.tideline.lab.bench.messenger.WrongAnswerException.expect;

import io.tideline.client.Conversation;
import io.tideline.lab.bench.messenger.Chats.Account;
import io.tideline.lab.bench.messenger.CostRounds.Case;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/** A user's badge, list and search, in a small account and in a large one. */
record ReadCosts(CostStage stage, Chats chats, CostRounds rounds) {
  /** The rows of a page, by default. */
  private static final int PAGE = 100;

  void badge() throws IOException, InterruptedException {
    List<Account> accounts = List.of(chats.account(15), chats.account(3_000));
    stage.settle();
    List<Case> cases = new ArrayList<>();
    for (Account account : accounts) {
      expectBadge(account, account.chats());
      readAll(account);
      cases.add(rounds.repeating(account.label(), () -> expectBadge(account, 0)));
    }
    rounds.compare(cases);
  }

  private void expectBadge(Account account, long unread) {
    expect(
        "the badge",
        unread,
        stage.messenger().unread(account.user(), OneCallBackend.FROM_INBOX).messages());
  }

  private void readAll(Account account) throws InterruptedException {
    stage
        .loaders()
        .forEach(
            account.chats(),
            chat -> stage.messenger().markRead(Chats.name(chat), account.user(), 1));
  }

  void list() throws IOException, InterruptedException {
    rounds.compare(List.of(firstPage(chats.account(300)), firstPage(chats.account(3_000))));
  }

  private Case firstPage(Account account) throws InterruptedException {
    readAll(account);
    List<String> newest =
        IntStream.rangeClosed(1, Math.min(PAGE, account.chats()))
            .mapToObj(place -> Chats.word(account.chats() - place))
            .toList();
    return rounds.repeating(
        account.label(), () -> expect("the first page", newest, previews(account)));
  }

  private List<String> previews(Account account) {
    List<String> texts = new ArrayList<>();
    Iterator<Conversation> rows =
        stage.messenger().conversations(account.user(), OneCallBackend.FROM_INBOX).iterator();
    while (texts.size() < PAGE && rows.hasNext()) {
      texts.add(Conversations.text(Objects.requireNonNull(rows.next().orThrow().lastMessage())));
    }
    return texts;
  }

  void search() throws IOException, InterruptedException {
    Account small = chats.account(10);
    Account large = chats.account(10_100);
    int open = small.chats();
    int left = large.chats() - open;
    stage.loaders().forEach(left, i -> stage.messenger().leave(Chats.name(open + i), large.user()));
    rounds.compare(
        List.of(
            rounds.repeating(open + " open", () -> expectHit(small, 0)),
            rounds.repeating(open + " open, " + left + " left", () -> expectHit(large, 0))));
    expectHit(large, open);
    expectHit(large, large.chats() - 1);
    expect("a stranger's hits", List.of(), hits(small, open));
  }

  private void expectHit(Account account, int chat) {
    expect("the hits", List.of(Chats.word(chat)), hits(account, chat));
  }

  private List<String> hits(Account account, int chat) {
    return stage.messenger().search(account.user(), Chats.word(chat)).hits().stream()
        .map(hit -> Conversations.text(hit.entry()))
        .toList();
  }
}
