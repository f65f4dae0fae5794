package io.tideline.lab.bench.messenger;

import io.tideline.client.TidelineClient;
import io.tideline.lab.bench.peers.Callers;
import io.tideline.lab.bench.peers.Turn;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;

/** The mixed workload, for benchmarks that bring their own node. Threading: confined. */
public final class MessengerMix {
  private final Application application;
  private final Callers callers;
  private final LongSupplier nanoClock;
  private long operations;

  /** Creates the messenger and loads its history. */
  public MessengerMix(
      TidelineClient client, List<String> texts, Callers callers, LongSupplier nanoClock)
      throws InterruptedException {
    Population people =
        new Population(
            Population.Shape.BUSY, MessengerBenchCommand.USERS, Population.PAIR_HISTORY, texts);
    this.application =
        new Application(new OneCallBackend(client, 1), people, Question.draw(people), nanoClock);
    this.callers = callers;
    this.nanoClock = nanoClock;
    application.load(List.of(Workload.MIXED), callers);
    application.connectDevices(List.of(Workload.MIXED), callers);
  }

  /** Takes one turn. The rate includes the time until all is delivered and indexed. */
  public double perSecond(Duration turn) throws InterruptedException {
    long first = operations;
    Drain drain = Drain.ofAllProcesses(nanoClock);
    Turn.Result calls =
        callers.run(
            Long.MAX_VALUE, turn, call -> application.operate(Workload.MIXED, first + call));
    operations += calls.operations();
    return calls.operations() * 1e9 / (calls.nanos() + drain.nanos(application::settle));
  }

  /** Fails unless every device has all its messages. */
  public void audit() throws InterruptedException {
    application.audit(callers);
  }
}
