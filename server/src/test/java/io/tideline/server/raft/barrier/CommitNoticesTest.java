package io.tideline.server.raft.barrier;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class CommitNoticesTest {
  private final CommitNotices notices = new CommitNotices();

  @Test
  void aNoticeWaitsForItsEntries() {
    assertThat(notices.stored(3, 7)).isZero();
    assertThat(notices.told(3, 9)).isEqualTo(7);
    assertThat(notices.told(3, 8)).isEqualTo(7);
    assertThat(notices.stored(3, 10)).isEqualTo(9);
  }

  @Test
  void aNewLeadersNoticeCommitsNoEntryOfItsPredecessor() {
    notices.stored(3, 9);
    assertThat(notices.told(4, 9)).isZero();
    assertThat(notices.stored(4, 8)).isEqualTo(8);
  }

  @Test
  void aNoticeOfAnOldTermIsIgnored() {
    notices.stored(4, 9);
    assertThat(notices.told(3, 9)).isZero();
    assertThat(notices.told(4, 5)).isEqualTo(5);
    assertThat(notices.told(3, 9)).isEqualTo(5);
  }
}
