package io.tideline.server.service.multiplex;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.rpc.DuplexStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * The replies of a stream that its caller has not taken yet. They leave together, as fast as the
 * caller reads, and count as memory of their calls until then.
 *
 * <p>Small replies overtake large ones, as they would on streams of their own: messages of the two
 * kinds take turns. Large replies do not make the outbox full, for then no small call would begin.
 * The memory of calls bounds them.
 *
 * <p>Threading: confined to the stream's event loop.
 */
final class Outbox {

  /** Of a message of small replies. A large reply leaves alone, so that clients take it. */
  private static final int MESSAGE_BYTES_MAX = 256 << 10;

  /** One flow-control window: a caller who leaves so much waiting has stopped reading. */
  private static final int SMALL_BYTES_MAX = 1 << 20;

  /** Up to one HTTP/2 frame, most of a message's cost does not depend on its size. */
  private static final int SHORT_BYTES_MAX = 16 << 10;

  private final DuplexStream stream;
  private final ArrayDeque<Answer> small = new ArrayDeque<>();
  private final ArrayDeque<Answer> large = new ArrayDeque<>();

  /** Calls whose replies are in the network's buffers. */
  private final List<CallContext> untaken = new ArrayList<>();

  private long smallBytes;
  private boolean wasLastLarge;

  Outbox(DuplexStream stream) {
    this.stream = stream;
  }

  void add(Answer answer) {
    if (CallMemory.isSmall(answer.size())) {
      small.add(answer);
      smallBytes += answer.size();
    } else {
      large.add(answer);
    }
  }

  /** Replies that were not sent yet. */
  int count() {
    return small.size() + large.size();
  }

  /** Whether the replies that wait make one short message. */
  boolean isShort() {
    return smallBytes < SHORT_BYTES_MAX && large.isEmpty();
  }

  /** Whether more replies would only wait, too. */
  boolean isFull() {
    return smallBytes >= SMALL_BYTES_MAX;
  }

  /** Sends what the caller has room for. */
  void flush() {
    while (stream.isReady()) {
      releaseUntaken();
      if (count() == 0) {
        return;
      }
      wasLastLarge = small.isEmpty() || (!wasLastLarge && !large.isEmpty());
      stream.send(wasLastLarge ? nextLarge() : nextSmall());
    }
  }

  private Message nextLarge() {
    Answer answer = take(large);
    return new Message(List.of(answer), answer.size());
  }

  private Message nextSmall() {
    List<Answer> answers = new ArrayList<>();
    int size = 0;
    do {
      Answer answer = take(small);
      answers.add(answer);
      size += answer.size();
    } while (!small.isEmpty() && size + small.getFirst().size() <= MESSAGE_BYTES_MAX);
    smallBytes -= size;
    return new Message(answers, size);
  }

  private Answer take(ArrayDeque<Answer> waiting) {
    Answer answer = waiting.removeFirst();
    if (answer.memory() != null) {
      untaken.add(answer.memory());
    }
    return answer;
  }

  /** Drops all: nobody takes it any more. */
  void clear() {
    while (count() > 0) {
      var _ = take(small.isEmpty() ? large : small);
    }
    smallBytes = 0;
    releaseUntaken();
  }

  private void releaseUntaken() {
    untaken.forEach(CallContext::releaseAll);
    untaken.clear();
  }

  /** A MultiplexResponse, which gRPC copies straight into the network's buffers. */
  private static final class Message extends InputStream implements KnownLength, Drainable {
    private final List<Answer> answers;
    private final int size;

    Message(List<Answer> answers, int size) {
      this.answers = answers;
      this.size = size;
    }

    @Override
    public int available() {
      return size;
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      for (Answer answer : answers) {
        target.write(answer.head());
        target.write(answer.body().bytes(), 0, answer.body().size());
      }
      return size;
    }

    @Override
    public int read() {
      throw new UnsupportedOperationException("gRPC drains what is Drainable");
    }

    @Override
    public int read(byte[] target, int offset, int length) {
      return read();
    }
  }
}
