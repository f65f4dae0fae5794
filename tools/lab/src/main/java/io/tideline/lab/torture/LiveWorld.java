package io.tideline.lab.torture;

import io.tideline.client.ConversationChange;
import io.tideline.client.ConversationSignals;
import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.IssuerSettings;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.ScanSpec;
import io.tideline.client.Signal;
import io.tideline.client.SignalTail;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.access.IssuerKeyPair;
import io.tideline.client.access.Policy;
import io.tideline.client.access.PolicyRule;
import io.tideline.client.access.UserAction;
import io.tideline.client.access.UserActions;
import io.tideline.client.access.UserTokenSigner;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds signals and end users' actions to a {@link MessengerWorld}, in conversations of its own. On
 * a secured cluster each user calls with their own token.
 *
 * <p>Threading: each of {@link #answer}, {@link #watch}, {@link #removeAGuest} and {@link #act} by
 * one thread.
 */
final class LiveWorld implements AutoCloseable {
  private static final String ISSUER = "torture";
  private static final String DRAFTS = "talk-1-drafts";
  private static final String SECRETS = "talk-2-secrets";
  private static final String ACTIONS = "talk-3-actions";
  private static final String ANA = "user-1-live";
  private static final String BOB = "user-6-live";
  private static final String BOT = "user-3-bot";

  private static final int PIECES = 40;
  private static final Duration PIECE_PAUSE = Duration.ofMillis(25);
  private static final Duration GUEST_PATIENCE = Duration.ofSeconds(2);

  /** Tokens are signed so much earlier, because faults move the nodes' clocks. */
  private static final Duration BACKDATED = Duration.ofHours(6);

  private static final Duration TOKEN_TTL = Duration.ofDays(29);

  private final TidelineClient client;
  private final Messenger messenger;
  private final boolean isSecured;
  private final InstantSource clock;
  private final Tally tally;

  /** What each of Ana's messages must say in the end; empty if she has recalled it. */
  private final Map<Long, String> written = new ConcurrentHashMap<>();

  private final Queue<String> answers = new ConcurrentLinkedQueue<>();
  private volatile @Nullable UserTokenSigner signer;
  private volatile @Nullable SignalTail tail;

  /** From cluster version 0.8, a step changes only its user's messages without asking for that. */
  private volatile boolean isOwnByDefault;

  private int answerCount;
  private int guestCount;

  LiveWorld(TidelineClient client, boolean isSecured, InstantSource clock, Tally tally) {
    this.client = client;
    this.messenger = client.messenger(MessengerWorld.PREFIX);
    this.isSecured = isSecured;
    this.clock = clock;
    this.tally = tally;
  }

  /** Finds out whether an upgrade has been finalized. Between faults. */
  void checkVersion() {
    if (!isOwnByDefault) {
      isOwnByDefault = !client.admin().versions().active().equals("0.7");
    }
  }

  void begin() {
    checkVersion();
    if (isSecured) {
      signer = createIssuer();
    }
    List.of(DRAFTS, SECRETS, ACTIONS).forEach(talk -> messenger.join(talk, ANA, BOB, BOT));
    tail = as(BOB).signals(BOB, List.of(DRAFTS));
  }

  private UserTokenSigner createIssuer() {
    IssuerKeyPair keys = IssuerKeyPair.generate();
    Policy policy =
        Policy.of(List.of(PolicyRule.member(messenger.store(), MessengerWorld.MEMBERSHIPS)))
            .withActions(
                messenger.store(),
                UserActions.of(UserAction.values()).withWritesPerMinute(1_000_000));
    IssuerSettings settings =
        IssuerSettings.builder()
            .addKey("1", keys.publicPem())
            .policy(policy)
            .ttlMax(TOKEN_TTL)
            .callsPerSecond(1_000)
            .tails(100)
            .build();
    String clusterId = client.access().createIssuer(ISSUER, settings).issuer().clusterId();
    return UserTokenSigner.of(clusterId, ISSUER + ".1", keys.privatePem())
        .withClock(InstantSource.offset(clock, BACKDATED.negated()));
  }

  private Messenger as(String user) {
    UserTokenSigner key = signer;
    return key == null
        ? messenger
        : client.withToken(key.renewing(user, TOKEN_TTL)).messenger(MessengerWorld.PREFIX);
  }

  private static List<String> piecesOf(int answer) {
    return IntStream.range(0, PIECES).mapToObj(i -> "%d:%d天 ".formatted(answer, i)).toList();
  }

  void answer() {
    List<String> pieces = piecesOf(++answerCount);
    Stream<String> slowly =
        pieces.stream()
            .map(
                piece -> {
                  LockSupport.parkNanos(PIECE_PAUSE.toNanos());
                  return piece;
                });
    var _ = messenger.streamAnswer(DRAFTS, BOT, slowly::iterator);
    answers.add(String.join("", pieces));
    tally.add("streamed_answers", 1);
  }

  /** Every draft that is shown must begin its answer. */
  void watch() throws InterruptedException {
    SignalTail open = tail;
    Optional<ConversationSignals> event = open == null ? Optional.empty() : open.next(PIECE_PAUSE);
    for (Signal draft : event.map(ConversationSignals::signals).orElse(List.of())) {
      String shown = draft.text();
      if (!shown.isEmpty()) {
        tally.add("drafts_shown", 1);
        int answer = Integer.parseInt(shown.substring(0, shown.indexOf(':')));
        if (!String.join("", piecesOf(answer)).startsWith(shown)) {
          tally.find("the draft '" + shown + "' does not begin answer " + answer);
        }
      }
    }
  }

  /** A guest follows the signals, is removed, and must not see the next one. */
  void removeAGuest(Random random) throws InterruptedException {
    String guest = MessengerWorld.otherUser(random, "removed-" + ++guestCount);
    messenger.join(SECRETS, guest);
    try (SignalTail signals = as(guest).signals(guest, List.of(SECRETS))) {
      Optional<ConversationSignals> event = signals.next(GUEST_PATIENCE);
      messenger.leave(SECRETS, guest);
      as(ANA).signal(SECRETS, ANA, "secret", guest, GUEST_PATIENCE);
      while (event.isPresent() && event.get().error() == null) {
        if (event.get().signals().stream().anyMatch(one -> one.text().equals(guest))) {
          tally.find(guest + " has seen a signal that was sent after their removal");
        }
        event = signals.next(GUEST_PATIENCE);
      }
      tally.add("removed_guests", 1);
    }
  }

  /** Ana sends and changes a message. Bob reacts to it, and fails to change it. */
  void act(Random random) {
    Messenger ana = as(ANA);
    ana.typing(ACTIONS, ANA);
    long id = ana.send(ACTIONS, ANA, Message.of(Talk.TEXT, "first")).sequenceId();
    as(BOB).addReaction(ACTIONS, id, BOB, "like");
    try {
      ConversationChange.Builder recall = ConversationChange.by(BOB).recall(id);
      as(BOB).change(ACTIONS, (isOwnByDefault ? recall : recall.onlyOwn()).build());
      tally.find(BOB + " has recalled message " + id + " of " + ANA);
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.CONDITION_FAILED) {
        throw refused;
      }
    }
    String text = random.nextBoolean() ? "" : "second " + random.nextInt();
    ConversationChange.Builder step = ConversationChange.by(ANA);
    step = text.isEmpty() ? step.recall(id) : step.edit(id, Message.of(Talk.TEXT, text));
    ana.change(ACTIONS, step.build());
    written.put(id, text);
    ana.updateMember(ACTIONS, ANA, Message.builder().put("muted", random.nextBoolean()).build());
    tally.add("own_actions", 1);
  }

  /** What is wrong. The actors have stopped. */
  List<String> judge() {
    List<String> findings = new ArrayList<>();
    Map<Long, String> texts = texts(ACTIONS);
    written.forEach(
        (id, text) -> {
          if (!text.equals(texts.get(id))) {
            findings.add(
                "message %d of %s says '%s', not '%s'".formatted(id, ACTIONS, texts.get(id), text));
          }
        });
    Collection<String> stored = texts(DRAFTS).values();
    for (String answer : answers) {
      int count = Collections.frequency(stored, answer);
      if (count != 1) {
        findings.add("the answer '" + answer + "' is stored " + count + " times");
      }
    }
    return findings;
  }

  private Map<Long, String> texts(String conversation) {
    Map<Long, String> texts = new HashMap<>();
    for (Entry entry : client.scan(ScanSpec.of(messenger.conversation(conversation)))) {
      texts.put(entry.sequenceId(), entry.message().getString(Talk.TEXT).orElse(""));
    }
    return texts;
  }

  @Override
  public void close() {
    SignalTail open = tail;
    if (open != null) {
      open.close();
    }
  }
}
