package io.tideline.kafka;

import io.tideline.client.ChangePage;
import io.tideline.client.ChangeWorker;
import io.tideline.client.ErrorCode;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.jspecify.annotations.Nullable;

/**
 * One worker of the named consumer. Its handler gives a page to {@link #poll}, and returns when
 * Kafka has every record. So positions and shares stay in the cluster, and a position never passes
 * what Kafka has.
 *
 * <p>Threading: {@code this} guards the fields that are set after construction.
 */
public final class TidelineSourceTask extends SourceTask {

  /** Connect can pause or stop a task only between polls. */
  private static final Duration POLL_WAIT = Duration.ofMillis(250);

  private final Handover handover = new Handover();

  /** The worker would try such a record for ever, while Connect shows the task as running. */
  private volatile @Nullable DataException refusal;

  private @Nullable SourceConfig config;
  private @Nullable TidelineClient client;
  private @Nullable ChangeWorker worker;

  /** Called by Connect. */
  public TidelineSourceTask() {}

  @Override
  public String version() {
    return TidelineSourceConnector.VERSION;
  }

  @Override
  public synchronized void start(Map<String, String> settings) {
    config = new SourceConfig(settings);
    client = config.connect();
  }

  @Override
  public List<SourceRecord> poll() throws InterruptedException {
    keepWorking();
    return handover.take(POLL_WAIT);
  }

  /** The worker joins here, since Connect tries a poll again, but never a start. */
  private synchronized void keepWorking() throws InterruptedException {
    if (client == null) {
      return;
    }
    SourceConfig source = Objects.requireNonNull(config);
    DataException refused = refusal;
    if (refused != null) {
      throw failure(refused, source);
    }
    try {
      if (worker == null) {
        worker =
            client
                .changes(source.store())
                .consume(source.consumer(), source.start(), page -> deliver(page, source));
      }
      CompletableFuture<Void> done = worker.done();
      if (done.isDone()) {
        done.get();
      }
    } catch (TidelineException e) {
      // No wait mends a wrong certificate, and Connect would show the task as running.
      boolean mayPass = e.isRetryable() && !e.field().equals("tls");
      throw mayPass ? new RetriableException(e.getMessage(), e) : failure(e, source);
    } catch (ExecutionException e) {
      throw failure(Objects.requireNonNullElse(e.getCause(), e), source);
    }
  }

  private void deliver(ChangePage page, SourceConfig source) throws InterruptedException {
    try {
      handover.deliver(
          page.events().stream().map(event -> ChangeRecords.of(event, source)).toList());
    } catch (DataException e) {
      refusal = e;
      throw e;
    }
  }

  private static ConnectException failure(Throwable cause, SourceConfig source) {
    if (cause instanceof TidelineException e
        && (e.code() == ErrorCode.POSITION_EXPIRED || e.code() == ErrorCode.POSITION_RESET)) {
      return new ConnectException(
          String.format(
              "%s: changes that Kafka lacks are no longer known. Stop the connector, run `tideline"
                  + " consumer delete %s %s`, and resume it with %s=snapshot and new topics.",
              e.code(), source.store(), source.consumer(), SourceConfig.START),
          e);
    }
    return new ConnectException(cause.getMessage(), cause);
  }

  /** Without metadata, a transformation has filtered the record: errors are never tolerated. */
  @Override
  public void commitRecord(SourceRecord record, @Nullable RecordMetadata metadata) {
    handover.confirm(record);
  }

  @Override
  public void commit() {
    handover.committed();
  }

  @Override
  public synchronized void stop() {
    // First, because closing the worker waits for its handler.
    handover.close();
    if (worker != null) {
      worker.close();
    }
    if (client != null) {
      client.close();
      client = null;
    }
  }
}
