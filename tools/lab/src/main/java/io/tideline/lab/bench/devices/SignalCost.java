package io.tideline.lab.bench.devices;

import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceTail;
import io.tideline.client.Message;
import io.tideline.client.SignalTail;
import io.tideline.lab.bench.ThreadTimes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;

/**
 * What the nodes spend on a signal and on a send, in conversations of two members who both follow
 * them. A conversation's turns are so far apart that each signal is told by itself.
 *
 * <p>Lifetime: {@link #close} ends its tails.
 */
final class SignalCost implements AutoCloseable {
  private static final int CONVERSATIONS = 128;
  private static final int WARMING_CALLERS = 16;
  private static final Duration POLL = Duration.ofSeconds(1);

  private interface Next {
    int count() throws InterruptedException;
  }

  private final LiveCluster cluster;
  private final LongSupplier nanoClock;
  private final List<Runnable> closers = new ArrayList<>();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final LongAdder told = new LongAdder();
  private volatile boolean isClosed;

  SignalCost(LiveCluster cluster, LongSupplier nanoClock) {
    this.cluster = cluster;
    this.nanoClock = nanoClock;
    for (int number = 0; number < CONVERSATIONS; number++) {
      List<String> users = List.of(member(2 * number), member(2 * number + 1));
      cluster.chat.join(conversation(number), users);
      for (String user : users) {
        SignalTail signals = cluster.chat.signals(user, List.of(conversation(number)));
        DeviceTail device =
            cluster.chat.tail(user, DevicePosition.START, DeviceOptions.defaults().withState());
        closers.addAll(List.of(signals::close, device::close));
        follow(() -> signals.next(POLL).map(event -> event.signals().size()).orElse(0));
        follow(() -> device.next(POLL).map(page -> page.events().size()).orElse(0));
      }
    }
  }

  private String member(int number) {
    return cluster.name("member", number);
  }

  private String conversation(int number) {
    return cluster.name("pair", number);
  }

  private void follow(Next next) {
    var _ =
        threads.submit(
            () -> {
              while (!isClosed) {
                told.add(next.count());
              }
              return null;
            });
  }

  /** Makes both calls as fast as the nodes answer, because the compilers go by their number. */
  void warmUp(Duration length) throws Exception {
    long end = nanoClock.getAsLong() + length.toNanos();
    AtomicInteger turns = new AtomicInteger();
    Callable<Integer> caller =
        () -> {
          while (nanoClock.getAsLong() < end) {
            int turn = turns.getAndIncrement() % CONVERSATIONS;
            signal(turn);
            send(turn);
          }
          return 0;
        };
    for (Future<?> one : threads.invokeAll(Collections.nCopies(WARMING_CALLERS, caller))) {
      one.get();
    }
  }

  /** The CPU time of all nodes without their compilers, in microseconds for each. */
  double signals(int perSecond, Duration length) throws Exception {
    return paced(perSecond, length, this::signal);
  }

  /** As {@link #signals}. */
  double sends(int perSecond, Duration length) throws Exception {
    return paced(perSecond, length, this::send);
  }

  private void signal(int turn) {
    cluster.chat.typing(conversation(turn), member(2 * turn));
  }

  private void send(int turn) {
    cluster.chat.send(conversation(turn), member(2 * turn), Message.of("text", "hello"));
  }

  /** How many signals and events the readers have got. */
  long told() {
    return told.sum();
  }

  private double paced(int perSecond, Duration length, IntConsumer call) throws Exception {
    ThreadTimes before = cluster.times();
    long start = nanoClock.getAsLong();
    List<Future<?>> calls = new ArrayList<>();
    for (int i = 0; i < perSecond * length.toSeconds(); i++) {
      int turn = i % CONVERSATIONS;
      TimeUnit.NANOSECONDS.sleep(
          start + i * TimeUnit.SECONDS.toNanos(1) / perSecond - nanoClock.getAsLong());
      calls.add(threads.submit(() -> call.accept(turn)));
    }
    for (Future<?> one : calls) {
      one.get();
    }
    return cluster.times().serverMicrosSince(before) / calls.size();
  }

  @Override
  public void close() {
    isClosed = true;
    closers.forEach(Runnable::run);
    threads.close();
  }
}
