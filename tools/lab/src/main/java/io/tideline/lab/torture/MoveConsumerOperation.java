package io.tideline.lab.torture;

import io.tideline.client.ChangeEvent;
import io.tideline.client.ChangePage;
import io.tideline.client.ChangeWorker;
import io.tideline.client.ConsumerStatus;
import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.Identifier;
import io.tideline.client.Messenger;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreAlteration;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.WorkerOptions;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code consumer move} to a time before the consumer was made, while its worker runs. The worker
 * must get every message since then, of its own conversation and of the model's.
 */
final class MoveConsumerOperation implements Operation {
  private static final Duration RETENTION = Duration.ofDays(1);
  private static final Duration POLL = Duration.ofMillis(100);
  private static final int MESSAGES = 3;

  private record Id(Identifier conversation, long sequenceId) {}

  private final int round;
  private final Random random;
  private final LongSupplier nanoClock;
  private final String consumer;
  private final String talk;
  private final String sender;
  private final Set<Id> handled = ConcurrentHashMap.newKeySet();
  private Instant since = Instant.EPOCH;
  private @Nullable ChangeWorker worker;

  MoveConsumerOperation(int round, Random random, LongSupplier nanoClock) {
    this.round = round;
    this.random = random;
    this.nanoClock = nanoClock;
    this.consumer = "moved-" + round;
    this.talk = MessengerWorld.otherConversation(random, consumer);
    this.sender = MessengerWorld.otherUser(random, "sender-" + round);
  }

  @Override
  public Kind kind() {
    return Kind.CONSUMERS_MOVED;
  }

  @Override
  public void prepare(TidelineClient client) {
    Messenger messenger = client.messenger(MessengerWorld.PREFIX);
    if (round == 0) {
      var _ =
          client
              .stores()
              .alter(messenger.store(), StoreAlteration.builder().changes(RETENTION).build());
    }
    var _ = messenger.join(talk, sender);
    since = send(messenger);
    for (int i = 1; i < MESSAGES; i++) {
      var _ = send(messenger);
    }
    worker =
        client.changes(messenger.store()).consume(consumer, WorkerOptions.retrying(), this::handle);
  }

  private Instant send(Messenger messenger) {
    return messenger.send(talk, sender, Operation.message(consumer)).appendTime();
  }

  private void handle(ChangePage page) {
    for (ChangeEvent event : page.events()) {
      if (event.kind() == ChangeEvent.Kind.APPENDED) {
        handled.add(new Id(event.timeline().orElseThrow(), event.sequenceId()));
      }
    }
  }

  @Override
  public void carryOut(Commands commands) throws InterruptedException {
    String store = MessengerWorld.STORES.getFirst();
    commands.run(random, "consumer", "move", store, consumer, "--to=" + since.toEpochMilli());
  }

  @Override
  public void settle(TidelineClient client, Consumer<String> findings) throws InterruptedException {
    Messenger messenger = client.messenger(MessengerWorld.PREFIX);
    var _ = send(messenger);
    Set<Id> missing = messagesSince(client);
    long begun = nanoClock.getAsLong();
    try (ChangeWorker running = Objects.requireNonNull(worker)) {
      while (!handled.containsAll(missing)
          && !running.done().isDone()
          && nanoClock.getAsLong() - begun < Operations.DEADLINE.toNanos()) {
        Thread.sleep(POLL);
      }
      if (running.done().isCompletedExceptionally()) {
        findings.accept(
            "the worker of " + consumer + " has ended: " + running.done().exceptionNow());
      }
    }
    missing.removeAll(handled);
    // A message that was recalled or deleted meanwhile may have come as another kind of event.
    missing.retainAll(messagesSince(client));
    if (!missing.isEmpty()) {
      findings.accept(consumer + " was moved to " + since + ", and has missed " + missing);
    }
  }

  private Set<Id> messagesSince(TidelineClient client) {
    Set<Id> ids = new HashSet<>();
    for (String name : Stream.concat(MessengerWorld.TALKS.stream(), Stream.of(talk)).toList()) {
      TimelineKey key = client.messenger(MessengerWorld.PREFIX).conversation(name);
      for (Entry entry : client.scan(ScanSpec.of(key))) {
        if (entry.kind() == EntryKind.MESSAGE
            && !entry.recalled()
            && !entry.appendTime().isBefore(since)) {
          ids.add(new Id(key.identifier(), entry.sequenceId()));
        }
      }
    }
    return ids;
  }

  @Override
  public void check(TidelineClient node, Consumer<String> findings) {
    List<ConsumerStatus> consumers = node.changes(MessengerWorld.STORES.getFirst()).consumers();
    if (consumers.stream().noneMatch(one -> one.name().equals(consumer) && !one.isExpired())) {
      findings.accept(consumer + " is missing or has expired: " + consumers);
    }
  }

  @Override
  public void tidy(TidelineClient client) {
    var _ = client.changes(MessengerWorld.STORES.getFirst()).deleteConsumer(consumer);
  }
}
