package io.tideline.server.raft.jraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.core.NodeImpl;
import org.junit.jupiter.api.Test;

final class JRaftThreadsTest {

  private static final Runnable NOTHING = () -> {};

  @Test
  void jraftsThreadsAreVirtual() {
    Thread made = JRaftUtils.createThreadFactory("made-by-jraft-").newThread(NOTHING);
    assertThat(made.isVirtual()).isTrue();
    assertThat(made.getName()).isEqualTo("made-by-jraft-0");
  }

  /** By reflection: the compiler warns of the class, and no annotation stops that. */
  @Test
  void jraftLeavesSigusr2ToTheJvm() throws Exception {
    JRaftProcess.initialize();
    Class.forName(NodeImpl.class.getName());
    Class<?> signal = Class.forName("sun.misc.Signal");
    Object usr2 = signal.getConstructor(String.class).newInstance("USR2");

    assertThatThrownBy(() -> signal.getMethod("raise", signal).invoke(null, usr2))
        .cause()
        .hasMessageContaining("Unhandled signal");
  }
}
