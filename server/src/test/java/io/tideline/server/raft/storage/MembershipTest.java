package io.tideline.server.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.entity.PeerId;
import io.tideline.server.command.format.FormatException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

final class MembershipTest {

  private static final Membership JOINT =
      new Membership(
          List.of(Membership.first("node-1"), Membership.first("node-2")),
          List.of(Membership.first("node-3")),
          List.of(Membership.first("node-1")),
          List.of());

  @Test
  void aMembershipIsReadBackAsItWasWritten() throws Exception {
    assertThat(Membership.decode(JOINT.encode())).isEqualTo(JOINT);
    assertThat(Membership.of(JOINT.toSnapshotMeta(5, 2))).isEqualTo(JOINT);
  }

  @Test
  void theBytesOfAGroupOfOneNeverChange() {
    Membership one =
        new Membership(List.of(Membership.first("node-1")), List.of(), List.of(), List.of());
    assertThat(HexFormat.of().formatHex(one.encode()))
        .isEqualTo("01010a6e6f64652d313a303a31000000");
  }

  @Test
  void theBytesOfAGroupInAJointChangeNeverChange() {
    assertThat(HexFormat.of().formatHex(JOINT.encode()))
        .isEqualTo(
            "01"
                + "020a6e6f64652d313a303a310a6e6f64652d323a303a31"
                + "010a6e6f64652d333a303a31"
                + "010a6e6f64652d313a303a31"
                + "00");
  }

  @Test
  void aNodeThatReturnsAfterItLeftIsAnotherMember() {
    assertThat(Membership.first("node-1")).isNotEqualTo(new PeerId("node-1", 0, 2));
  }

  @Test
  void damagedAndNewerBytesAreRefused() {
    byte[] good = JOINT.encode();
    for (int length = 0; length < good.length; length++) {
      byte[] bad = Arrays.copyOf(good, length);
      assertThatThrownBy(() -> Membership.decode(bad)).isInstanceOf(FormatException.class);
    }
    byte[] newer = good.clone();
    newer[0] = 2;
    assertThatThrownBy(() -> Membership.decode(newer)).hasMessageContaining("version 2");
  }
}
