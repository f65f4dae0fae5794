package io.tideline.server.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One question to several nodes at once. Each node has one of four outcomes: {@link Answered},
 * {@link Silent}, {@link TooOld} or {@link Refused}. The caller can do its own part between asking
 * and {@link #await}. A broadcast has no timeout, so each call needs a deadline.
 *
 * <p>Threading: safe for many threads.
 */
public final class Broadcast<T> {

  private static final Logger LOG = LoggerFactory.getLogger(Broadcast.class);

  /** What came of asking one node. */
  public sealed interface Outcome<T> {
    Member node();
  }

  public record Answered<T>(Member node, T answer) implements Outcome<T> {}

  /** Any outcome without an answer. */
  public sealed interface Failed<T> extends Outcome<T> {
    Status status();

    /** For people, to follow the node's name and a colon. */
    default String why() {
      return switch (this) {
        case Silent<T> _ -> "it does not answer";
        case TooOld<T> _ -> "its version is too old; upgrade it";
        case Refused<T> _ ->
            Objects.requireNonNullElse(status().getDescription(), status().getCode().name());
      };
    }
  }

  /** The node is down, out of reach, too slow, or does not serve at present. */
  public record Silent<T>(Member node, Status status) implements Failed<T> {}

  /** The node runs a version that lacks the method. */
  public record TooOld<T>(Member node, Status status) implements Failed<T> {}

  /** The node has replied with an error, or with bytes that cannot be parsed. */
  public record Refused<T>(Member node, Status status) implements Failed<T> {}

  /** Turns an encoded answer into a message. */
  @FunctionalInterface
  public interface Parser<T, R> {
    R parse(T answer) throws InvalidProtocolBufferException;
  }

  /** One outcome for each node. Every view has the order in which the nodes were asked. */
  public record Outcomes<T>(List<Outcome<T>> all) {

    public Outcomes {
      all = List.copyOf(all);
    }

    /** By node id. */
    public Map<String, T> answers() {
      Map<String, T> answers = new LinkedHashMap<>();
      for (Outcome<T> outcome : all) {
        if (outcome instanceof Answered<T>(Member node, T answer)) {
          answers.put(node.nodeId(), answer);
        }
      }
      return answers;
    }

    public List<Failed<T>> failures() {
      List<Failed<T>> failures = new ArrayList<>();
      for (Outcome<T> outcome : all) {
        if (outcome instanceof Failed<T> failed) {
          failures.add(failed);
        }
      }
      return failures;
    }

    /** The nodes without an answer, for whatever reason: the API's {@code silent_node_ids}. */
    public List<String> failedIds() {
      return failures().stream().map(failed -> failed.node().nodeId()).toList();
    }

    /** Those of {@link #failedIds} that need an upgrade. */
    public List<String> tooOldIds() {
      return all.stream().filter(TooOld.class::isInstance).map(old -> old.node().nodeId()).toList();
    }

    /** Parses the answers on the calling thread. */
    public <R> Outcomes<R> parse(Parser<T, R> parser) {
      return new Outcomes<>(all.stream().map(outcome -> parsed(outcome, parser)).toList());
    }
  }

  private final List<CompletableFuture<Outcome<T>>> calls;

  private Broadcast(List<CompletableFuture<Outcome<T>>> calls) {
    this.calls = calls;
  }

  /** Starts the question for each node, on the calling thread and in its gRPC context. */
  public static <T> Broadcast<T> ask(
      Collection<Member> nodes, Function<Member, CompletableFuture<T>> question) {
    return new Broadcast<>(
        nodes.stream().map(node -> outcome(node, question.apply(node))).toList());
  }

  /**
   * Sends one request to each node, as a forwarded call. See {@link Outcomes#parse} for the
   * answers.
   *
   * @param millis how long each call may take
   */
  public static <Q extends MessageLite> Broadcast<byte[]> call(
      Collection<Member> nodes,
      PeerCalls peers,
      MethodDescriptor<Q, ?> method,
      Q request,
      long millis) {
    byte[] encoded = request.toByteArray();
    return ask(nodes, node -> peers.call(node, method, encoded, millis, PeerCalls.NO_LIMIT));
  }

  /** Waits until each node has an outcome. */
  public Outcomes<T> await() throws InterruptedException {
    try {
      return whenDone().get();
    } catch (ExecutionException e) {
      throw new IllegalStateException("a defect while collecting answers", e.getCause());
    }
  }

  /** Completes when each node has an outcome. No node's failure makes it fail. */
  public CompletableFuture<Outcomes<T>> whenDone() {
    return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> new Outcomes<>(calls.stream().map(CompletableFuture::join).toList()));
  }

  /** What the error of a call says about the node that was called. */
  static <T> Failed<T> failure(Member node, Throwable error) {
    return failure(node, Status.fromThrowable(error));
  }

  private static <T> Failed<T> failure(Member node, Status status) {
    return switch (status.getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED -> new Silent<>(node, status);
      case UNIMPLEMENTED -> new TooOld<>(node, status);
      // A cause never crosses the network, so it tells of trouble here, such as a closed channel.
      case UNKNOWN ->
          status.getCause() == null ? new Refused<>(node, status) : new Silent<>(node, status);
      default -> new Refused<>(node, status);
    };
  }

  private static <T> CompletableFuture<Outcome<T>> outcome(Member node, CompletableFuture<T> call) {
    return call.<Outcome<T>>thenApply(answer -> new Answered<>(node, answer))
        .exceptionally(
            error -> {
              LOG.debug("no answer from {}", node.nodeId(), error);
              return failure(node, error);
            });
  }

  private static <T, R> Outcome<R> parsed(Outcome<T> outcome, Parser<T, R> parser) {
    try {
      return switch (outcome) {
        case Answered<T>(Member node, T answer) -> new Answered<>(node, parser.parse(answer));
        case Failed<T> failed -> failure(failed.node(), failed.status());
      };
    } catch (InvalidProtocolBufferException e) {
      return new Refused<>(
          outcome.node(),
          Status.INTERNAL.withDescription("its answer cannot be parsed").withCause(e));
    }
  }
}
