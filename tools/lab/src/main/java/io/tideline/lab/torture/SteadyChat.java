package io.tideline.lab.torture;

import io.tideline.client.AppendOutcome;
import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.FanOut;
import io.tideline.client.FanOutResult;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreSpec;
import io.tideline.client.SyncResult;
import io.tideline.client.Tail;
import io.tideline.client.TailEvent;
import io.tideline.client.TailSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchScope;
import io.tideline.client.search.SearchSpec;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A chat whose live bytes soon stop growing: conversations keep their newest entries, and inboxes
 * have a TTL. Messages are fanned out, followed by a tail, and searched; cursors and meta are
 * written. It checks that the tail keeps up and skips nothing, and that entries expire neither
 * early nor never.
 *
 * <p>Threading: each step belongs to one actor; the rest is for times of quiet.
 */
final class SteadyChat implements AutoCloseable {

  static final String CONVERSATIONS = "conversations";
  static final String INBOXES = "inboxes";

  /** Of each of the two stores; named by their numbers. */
  static final int TIMELINES = 40;

  /** Every conversation is full after about ten minutes. */
  private static final int KEEP_ENTRIES = 10;

  private static final int MEMBERS = 8;

  /** Random, so that a leak on a disk is not compressed away. */
  private static final int DATA_BYTES = 2_500;

  private static final Duration TTL = Duration.ofMinutes(2);

  /** Nodes put up with clocks that differ by 5 s, in both directions. */
  private static final Duration SURELY_THERE = TTL.minusSeconds(15);

  /** Entries live longer while the time is in doubt, which no fault has it for so long. */
  private static final Duration SURELY_GONE = TTL.plusMinutes(1);

  private static final Duration SEND_PAUSE = Duration.ofMillis(700);
  private static final Duration READ_PAUSE = Duration.ofSeconds(3);

  /** A tail fetches only a few events ahead. Shorter than the sender's pause, so a step ends. */
  private static final Duration EVENT_WAIT = Duration.ofMillis(300);

  /**
   * Steps of the reader, after which it opens a new tail, as devices come and go. More than twice
   * {@link #SURELY_GONE}, or the next tail would mostly hide that one has fallen silent.
   */
  private static final int TAIL_STEPS = 150;

  static final IndexSchema INDEX = IndexSchema.builder().text("text").build();

  /** An entry of an inbox, which got its time between the two moments. */
  private record Delivery(TimelineKey inbox, long sequenceId, long begunNanos, long endedNanos) {}

  private final TidelineClient client;
  private final Tally tally;
  private final Random random;
  private final LongSupplier nanoClock;

  /** One of each message, oldest first, until it must have expired. */
  private final Deque<Delivery> deliveries = new ConcurrentLinkedDeque<>();

  /** By inbox: the last id that a tail has given. */
  private final Map<Identifier, Long> positions = new ConcurrentHashMap<>();

  private @Nullable Tail tail;
  private int tailSteps;

  SteadyChat(TidelineClient client, Tally tally, long seed, LongSupplier nanoClock) {
    this.client = client;
    this.tally = tally;
    this.random = new Random(seed);
    this.nanoClock = nanoClock;
  }

  /** Creates the stores, and has the actors begin. */
  void start(Actors actors) {
    var _ =
        client
            .stores()
            .create(
                spec(CONVERSATIONS)
                    .retentionMaxEntries(KEEP_ENTRIES)
                    .messageIndex(INDEX)
                    .metaIndex(INDEX)
                    .build());
    var _ = client.stores().create(spec(INBOXES).ttl(TTL).build());
    for (long inbox = 0; inbox < TIMELINES; inbox++) {
      positions.put(Identifier.of(inbox), 0L);
    }
    actors.start("sender", SEND_PAUSE, this::send);
    actors.start("tail", READ_PAUSE, this::follow);
    actors.start("user", READ_PAUSE, this::browse);
    actors.start("expiry", READ_PAUSE, this::checkExpiry);
  }

  /** Of a store with numbered timelines in two partitions. */
  static StoreSpec.Builder spec(String store) {
    return StoreSpec.builder(store)
        .identifierField("number", IdentifierType.INT64)
        .splitPoint(Identifier.of(TIMELINES / 2L))
        .replicas(Torture.COPIES)
        // Message keys are live bytes that no read shows.
        .dedupWindow(TTL);
  }

  void send() {
    long conversation = random.nextInt(TIMELINES);
    byte[] data = new byte[DATA_BYTES];
    random.nextBytes(data);
    Message message =
        Message.builder().put("text", "hello n" + random.nextInt()).put("data", data).build();
    List<Identifier> members =
        IntStream.range(0, MEMBERS)
            .mapToObj(
                i -> Identifier.of((conversation + (long) i * TIMELINES / MEMBERS) % TIMELINES))
            .toList();
    long begun = nanoClock.getAsLong();
    FanOutResult sent =
        client.fanOut(
            FanOut.builder(message)
                .conversation(TimelineKey.of(CONVERSATIONS, conversation))
                .inboxes(INBOXES, members)
                .build());
    for (AppendOutcome failed : sent.failures()) {
      // Trouble in one partition must not hide a wrong answer of another.
      TidelineException error = failed.error();
      if (error != null && !ChatCalls.isTrouble(error)) {
        throw error;
      }
    }
    var _ = sent.orThrow();
    int any = random.nextInt(MEMBERS);
    deliveries.add(
        new Delivery(
            new TimelineKey(INBOXES, members.get(any)),
            sent.inboxes().get(any).orThrow().sequenceId(),
            begun,
            nanoClock.getAsLong()));
    tally.add("fan_outs", 1);
  }

  private void follow() throws InterruptedException {
    Tail open = tail;
    if (open == null || ++tailSteps % TAIL_STEPS == 0) {
      close();
      TailSpec.Builder spec = TailSpec.builder(INBOXES);
      positions.forEach(spec::after);
      open = client.tail(spec.build());
      tail = open;
    }
    for (Optional<TailEvent> event = open.next(EVENT_WAIT);
        event.isPresent();
        event = open.next(EVENT_WAIT)) {
      if (event.get() instanceof TailEvent.Entries news) {
        take(news.result().orThrow());
      }
    }
  }

  private void take(SyncResult news) {
    Identifier inbox = news.timeline().identifier();
    for (Entry entry : news.entries()) {
      long due =
          Math.max(
              positions.getOrDefault(inbox, 0L) + 1, news.coverage().firstRetainedSequenceId());
      if (entry.sequenceId() != due) {
        tally.find(
            "a tail of "
                + news.timeline()
                + " gave id "
                + entry.sequenceId()
                + " where "
                + due
                + " belongs");
      }
      positions.put(inbox, entry.sequenceId());
    }
    tally.add("tail_entries", news.entries().size());
  }

  private void browse() {
    TimelineKey conversation = TimelineKey.of(CONVERSATIONS, (long) random.nextInt(TIMELINES));
    String reader = "reader-" + random.nextInt(MEMBERS);
    long last = client.head(conversation).lastSequenceId();
    if (last == 0) {
      return;
    }
    var _ = client.cursors().unread(CONVERSATIONS, reader, List.of(conversation.identifier()));
    long cursor = client.cursors().commit(conversation, reader, last).sequenceId();
    if (cursor != last) {
      tally.find("a cursor of " + conversation + " was moved to " + last + " and is at " + cursor);
    }
    var _ = client.meta().put(conversation, Message.of("text", "topic n" + last));
    var _ =
        client
            .search()
            .messages(
                SearchSpec.builder(CONVERSATIONS, Query.match("text", "hello"))
                    .scope(SearchScope.timeline(conversation.identifier()))
                    .build());
    tally.add("cursors_and_meta", 1);
  }

  void checkExpiry() {
    Delivery gone = null;
    while (!deliveries.isEmpty() && isOlder(deliveries.getFirst().endedNanos(), SURELY_GONE)) {
      gone = deliveries.removeFirst();
    }
    if (gone != null) {
      if (isThere(gone)) {
        tally.find(gone + " is still there after " + SURELY_GONE.toSeconds() + " s");
      }
      if (positions.getOrDefault(gone.inbox().identifier(), 0L) < gone.sequenceId()) {
        tally.find("no tail has come to " + gone + " in " + SURELY_GONE.toSeconds() + " s");
      }
      tally.add("expiries_checked", 1);
    }
    // Nearly the oldest that must be there, with time left to ask.
    Duration age = SURELY_THERE.minus(READ_PAUSE);
    Optional<Delivery> young =
        deliveries.stream().filter(one -> !isOlder(one.begunNanos(), age)).findFirst();
    if (young.isPresent()
        && !isThere(young.get())
        && !isOlder(young.get().begunNanos(), SURELY_THERE)) {
      tally.find(young.get() + " is gone within " + SURELY_THERE.toSeconds() + " s");
    }
  }

  private boolean isOlder(long nanos, Duration age) {
    return nanoClock.getAsLong() - nanos > age.toNanos();
  }

  private boolean isThere(Delivery delivery) {
    try {
      return client.get(delivery.inbox(), delivery.sequenceId()).isPresent();
    } catch (TidelineException e) {
      if (e.code() != ErrorCode.NOT_RETAINED) {
        throw e;
      }
      return false;
    }
  }

  /** Hours have passed for the nodes: waits until the inboxes are empty, which they must become. */
  void awaitExpiry() throws InterruptedException {
    deliveries.clear();
    long begun = nanoClock.getAsLong();
    while (liveBytes(INBOXES) > 0) {
      // Later they would be gone without those hours.
      if (isOlder(begun, TTL.dividedBy(2))) {
        tally.find("after idle hours the inboxes still have " + liveBytes(INBOXES) + " bytes");
        return;
      }
      Thread.sleep(READ_PAUSE);
    }
  }

  /** Of all messages that can be read, one copy. */
  long liveBytes() {
    return liveBytes(CONVERSATIONS) + liveBytes(INBOXES);
  }

  private long liveBytes(String store) {
    long bytes = 0;
    for (long timeline = 0; timeline < TIMELINES; timeline++) {
      for (Entry entry : client.scan(ScanSpec.of(TimelineKey.of(store, timeline)))) {
        bytes += entry.message().encodedBytes();
      }
    }
    return bytes;
  }

  /** Ends the tail. */
  @Override
  public void close() {
    if (tail != null) {
      tail.close();
      tail = null;
    }
  }
}
