package io.tideline.server.raft.jraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.NodeId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.RaftOptions;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * No input is known that makes stepping down throw, so the failure is injected. The node was never
 * started, and the test fires its vote timer.
 */
final class VoteTimeoutTest {

  static final Throwable[] FAILURES = {
    new IllegalStateException("injected"), new AssertionError("injected")
  };

  @ParameterizedTest
  @FieldSource("FAILURES")
  void aCandidateThatFailsToStepDownReleasesItsLock(Throwable failure) throws Exception {
    JRaftProcess.initialize();
    FailingCandidate node = new FailingCandidate(failure);
    Method timeout = NodeImpl.class.getDeclaredMethod("handleVoteTimeout");
    timeout.setAccessible(true);

    assertThatThrownBy(() -> timeout.invoke(node)).cause().isSameAs(failure);

    // From another thread, because the lock is reentrant.
    assertThat(CompletableFuture.supplyAsync(node::tryLock).join()).as("the lock is free").isTrue();
  }

  private static final class FailingCandidate extends NodeImpl {
    /** Null while JRaft's constructor runs. */
    private final @Nullable Throwable failure;

    FailingCandidate(Throwable failure) throws ReflectiveOperationException {
      super("p1", new PeerId("127.0.0.1", 1));
      this.failure = failure;
      RaftOptions options = new RaftOptions();
      options.setStepDownWhenVoteTimedout(true);
      set("raftOptions", options);
      set("state", State.STATE_CANDIDATE);
    }

    private void set(String name, Object value) throws ReflectiveOperationException {
      Field field = NodeImpl.class.getDeclaredField(name);
      field.setAccessible(true);
      field.set(this, value);
    }

    /** Stepping down calls it first. */
    @Override
    public NodeId getNodeId() {
      return switch (failure) {
        case null -> super.getNodeId();
        case Error error -> throw error;
        default -> throw (RuntimeException) failure;
      };
    }

    boolean tryLock() {
      return writeLock.tryLock();
    }
  }
}
