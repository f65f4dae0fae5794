package io.tideline.client.testing;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.tideline.proto.v1.MultiplexCall;
import io.tideline.proto.v1.MultiplexError;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.proto.v1.MultiplexRequest;
import io.tideline.proto.v1.MultiplexResponse;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;

/**
 * The method Multiplex of a fake server. Its calls are served as calls of their own are, with the
 * same scripts and faults. Thread-safe.
 */
public final class FakeStreams {

  /** What becomes of a new stream. */
  public enum Mode {
    /** As behind a proxy that has no route for the method. */
    UNIMPLEMENTED,
    /** As behind a proxy that waits for the end of the request. */
    IGNORED,
    ACCEPTED
  }

  private final Set<Stream> open = ConcurrentHashMap.newKeySet();
  private final List<MultiplexRequest> messages = new CopyOnWriteArrayList<>();
  private final AtomicInteger asked = new AtomicInteger();
  private volatile Mode mode = Mode.UNIMPLEMENTED;
  private volatile boolean passesOn;

  public void mode(Mode newMode) {
    mode = newMode;
  }

  /** Replies say from now on that another node has served the call. */
  public void passOn() {
    passesOn = true;
  }

  /** How many streams clients have asked for. */
  public int asked() {
    return asked.get();
  }

  /** How many have not ended. */
  public int openCount() {
    return open.size();
  }

  public List<MultiplexRequest> messages() {
    return List.copyOf(messages);
  }

  public List<MultiplexCall> calls() {
    return messages.stream().flatMap(message -> message.getCallsList().stream()).toList();
  }

  /** Sends this on all streams. */
  public void send(MultiplexResponse response) {
    open.forEach(stream -> stream.send(response));
  }

  /** Ends all streams without another reply. */
  public void end(Status status) {
    open.forEach(stream -> stream.end(status.asRuntimeException()));
  }

  /** Likewise, with a reason of the contract. */
  public void end(Fault refusal) {
    open.forEach(stream -> stream.end(refusal.toException()));
  }

  StreamObserver<MultiplexRequest> open(
      FakeTimelineService service, StreamObserver<MultiplexResponse> out) {
    Mode now = mode;
    Stream stream = new Stream(service, out);
    ((ServerCallStreamObserver<?>) out).setOnCancelHandler(() -> open.remove(stream));
    open.add(stream);
    if (now == Mode.UNIMPLEMENTED) {
      stream.end(Status.UNIMPLEMENTED.asRuntimeException());
    } else if (now == Mode.ACCEPTED) {
      stream.send(MultiplexResponse.getDefaultInstance()); // Brings the headers.
    }
    asked.incrementAndGet();
    return stream;
  }

  private static MultiplexError errorOf(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    MultiplexError.Builder error =
        MultiplexError.newBuilder()
            .setCode(status.getCode().value())
            .setMessage(String.valueOf(status.getDescription()));
    if (failure instanceof Fault.Thrown thrown && thrown.detail != null) {
      error.setDetail(thrown.detail);
    }
    return error.build();
  }

  private final class Stream implements StreamObserver<MultiplexRequest> {
    private final FakeTimelineService service;
    private final StreamObserver<MultiplexResponse> out;

    Stream(FakeTimelineService service, StreamObserver<MultiplexResponse> out) {
      this.service = service;
      this.out = out;
    }

    synchronized void send(MultiplexResponse response) {
      if (open.contains(this)) {
        out.onNext(response);
      }
    }

    synchronized void end(Throwable why) {
      if (open.remove(this)) {
        out.onError(why);
      }
    }

    @Override
    public void onNext(MultiplexRequest message) {
      messages.add(message);
      for (MultiplexCall call : message.getCallsList()) {
        if (call.hasAppend()) {
          service.append(call.getAppend(), replyTo(call, MultiplexReply.Builder::setAppend));
        } else if (call.hasScan()) {
          service.scan(call.getScan(), replyTo(call, MultiplexReply.Builder::setScan));
        } else {
          service.sync(call.getSync(), replyTo(call, MultiplexReply.Builder::setSync));
        }
      }
    }

    private <R> StreamObserver<R> replyTo(
        MultiplexCall call, BiConsumer<MultiplexReply.Builder, R> setter) {
      MultiplexReply.Builder reply = MultiplexReply.newBuilder().setId(call.getId());
      return new StreamObserver<>() {
        @Override
        public void onNext(R response) {
          setter.accept(reply.setPassedOn(passesOn), response);
        }

        @Override
        public void onError(Throwable failure) {
          reply.setError(errorOf(failure));
          onCompleted();
        }

        @Override
        public void onCompleted() {
          send(MultiplexResponse.newBuilder().addReplies(reply).build());
        }
      };
    }

    @Override
    public void onError(Throwable cancelled) {
      open.remove(this);
    }

    @Override
    public void onCompleted() {
      // Calls that hang may still be answered by the test.
    }
  }
}
