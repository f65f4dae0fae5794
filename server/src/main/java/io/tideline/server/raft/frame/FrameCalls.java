package io.tideline.server.raft.frame;

import com.alipay.remoting.TimerHolder;
import com.alipay.sofa.jraft.error.InvokeTimeoutException;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.netty.channel.Channel;
import io.netty.util.Timeout;
import io.tideline.proto.internal.v1.HintBatch;
import io.tideline.server.raft.jraft.JRaftProcess;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The calling end of a connection with frames.
 *
 * <p>Threading: safe for many threads.
 *
 * <p>Invariant: every call is called back exactly once, by whoever removes it from {@link #open}.
 */
public final class FrameCalls {

  /** Of the answer to a connection's first ping. A node before 0.6 neither sets nor reads it. */
  private static final int OFFER_FIELD = 1_003;

  /** Tells a caller that this node reads frames. */
  public static final UnknownFieldSet OFFER =
      UnknownFieldSet.newBuilder().mergeVarintField(OFFER_FIELD, 1).build();

  private static final class Call {
    final InvokeCallback callback;
    volatile @Nullable Timeout timeout;

    Call(InvokeCallback callback) {
      this.callback = callback;
    }
  }

  private final FrameWriter writer;
  private final Map<Integer, Call> open = new ConcurrentHashMap<>();
  private final AtomicInteger ids = new AtomicInteger();
  private volatile boolean isClosed;

  private FrameCalls(FrameWriter writer) {
    this.writer = writer;
  }

  /**
   * For a connection of Bolt on which nothing is under way.
   *
   * @param writes counts those to the socket
   */
  public static FrameCalls on(Channel channel, LongAdder writes) {
    FrameCalls calls = new FrameCalls(new FrameWriter(channel, writes::increment));
    FrameDecoder.install(channel, answer -> calls.end(answer.id(), answer.message(), null));
    channel.closeFuture().addListener(_ -> calls.close());
    return calls;
  }

  public static boolean isOfferedIn(Object answer) {
    return answer instanceof Message told && told.getUnknownFields().hasField(OFFER_FIELD);
  }

  public static boolean carries(Object request) {
    return request instanceof AppendEntriesRequest || request instanceof PingRequest;
  }

  /**
   * Sends a request. The callback runs on its own executor.
   *
   * @param written runs when the socket has taken the last byte, or never will
   */
  public void send(
      Message request, InvokeCallback callback, long timeoutMillis, @Nullable Runnable written) {
    int id = ids.incrementAndGet();
    Call call = new Call(callback);
    open.put(id, call);
    call.timeout =
        TimerHolder.getTimer()
            .newTimeout(
                _ ->
                    end(
                        id,
                        null,
                        new InvokeTimeoutException("no answer within " + timeoutMillis + " ms")),
                timeoutMillis,
                TimeUnit.MILLISECONDS);
    writer.add(new Frame(id, request), written);
    if (isClosed) {
      close();
    }
  }

  /** Sends hints, which have no answer. They leave before the replies of the same batch. */
  public void tell(HintBatch hints) {
    writer.addFirst(new Frame(0, hints));
  }

  /** Fails all calls, also later ones. */
  private void close() {
    isClosed = true;
    open.keySet().forEach(id -> end(id, null, new RemotingException("the connection was closed")));
  }

  private void end(int id, @Nullable Message answer, @Nullable Throwable error) {
    Call call = open.remove(id);
    if (call == null) {
      return;
    }
    Timeout timeout = call.timeout;
    if (timeout != null) {
      timeout.cancel();
    }
    Runnable tell = () -> call.callback.complete(answer, error);
    try {
      Objects.requireNonNullElse(call.callback.executor(), JRaftProcess.executor()).execute(tell);
    } catch (RejectedExecutionException groupHasEnded) {
      JRaftProcess.executor().execute(tell);
    }
  }
}
