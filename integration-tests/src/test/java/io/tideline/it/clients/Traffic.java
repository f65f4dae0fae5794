package io.tideline.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One client that appends numbered messages to a timeline of its own, and takes each from its tail.
 * An append that fails is repeated with its key, as an application would.
 */
final class Traffic implements AutoCloseable {

  static final List<String> CLIENTS = List.of("java", "typescript", "python", "asyncio");

  private final String client;
  private final String store;
  private final Driver driver;
  private final AtomicInteger rounds = new AtomicInteger();
  private final AtomicLong longestNanos = new AtomicLong();
  private final FutureTask<Void> running = new FutureTask<>(this::run);
  private volatile boolean isStopping;

  /**
   * @param connect the driver's call of this name, without the name
   */
  Traffic(String client, ObjectNode connect, String store, Path directory) throws Exception {
    this.client = client;
    this.store = store;
    this.driver = Driver.of(client, directory);
    succeed(connect.deepCopy().put("op", "connect"));
    ObjectNode tail = request("tail");
    tail.putArray("timelines").addObject().put("after", 0).putArray("timeline").add(client);
    succeed(tail);
    Thread.ofPlatform().daemon().name(client).start(running);
  }

  private Void run() throws Exception {
    for (int number = 1; !isStopping; number++) {
      long start = System.nanoTime();
      ObjectNode append = request("append").put("key", "m" + number);
      append.putObject("message").put("text", "number " + number);
      JsonNode reply;
      do {
        Thread.sleep(200);
        reply = driver.call(append);
      } while (reply.has("error") && System.nanoTime() - start < Driver.PATIENCE.toNanos());
      assertThat(reply.at("/ok/id").asLong()).as("%s: %s", client, reply).isEqualTo(number);
      JsonNode tailed = succeed(request("next").put("count", 1)).get(0);
      assertThat(tailed.at("/message/text").asText()).as(client).isEqualTo("number " + number);
      longestNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
      rounds.incrementAndGet();
    }
    return null;
  }

  private ObjectNode request(String op) {
    ObjectNode request = Trees.object().put("op", op).put("store", store);
    request.putArray("timeline").add(client);
    return request;
  }

  private JsonNode succeed(JsonNode request) throws Exception {
    JsonNode reply = driver.call(request);
    assertThat(reply.has("ok")).as("%s: %s", client, reply).isTrue();
    return reply.get("ok");
  }

  /** Waits until each has made so many more rounds. Prints the longest since the last time. */
  static void awaitRounds(List<Traffic> all, int more, String during) throws Exception {
    for (Traffic one : all) {
      int goal = one.rounds.get() + more;
      await(one.client + " goes on")
          .atMost(Driver.PATIENCE.multipliedBy(2))
          .until(() -> one.rounds.get() >= goal || one.running.isDone());
      if (one.running.isDone()) {
        one.running.get();
      }
      System.out.printf(
          "%s, %s: longest pause %d ms%n",
          during, one.client, one.longestNanos.getAndSet(0) / 1_000_000);
    }
  }

  /** Returns how many messages were acknowledged and tailed. */
  int stop() throws Exception {
    isStopping = true;
    running.get();
    return rounds.get();
  }

  String client() {
    return client;
  }

  @Override
  public void close() {
    isStopping = true;
    running.cancel(true);
    driver.close();
  }
}
