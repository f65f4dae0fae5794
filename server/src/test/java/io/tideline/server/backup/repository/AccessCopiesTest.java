package io.tideline.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.tideline.manager.AccessImage;
import io.tideline.proto.internal.v1.AccessCopy;
import io.tideline.proto.internal.v1.AccessRecord;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.internal.v1.Retirement;
import io.tideline.proto.v1.Account;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AccessCopiesTest extends RepositoryFixture {

  private static final String FIRST = "access/000000000000000001-000000000000000007";

  /** Backup targets have this name and these bytes. */
  @Test
  void bytesOfACopy() throws Exception {
    create(false);
    Retirement retired = Retirement.newBuilder().setAccount("b").setTimeMs(3).build();
    AccessImage access = with("a").with(retired);

    AccessCopies.update(repository, () -> new AccessCopies.Present(access, 7, 5));

    assertThat(HexFormat.of().formatHex(repository.objects().get(FIRST)))
        .isEqualTo("0805" + "12050a030a0161" + "2200" + "2a050a01622003");
    assertThat(
            AccessCopies.imageOf(AccessCopies.newest(repository).orElseThrow()).retirements().all())
        .containsExactly(retired);
  }

  @Test
  void aSlowWriterDoesNotUndoAFasterOne() throws Exception {
    create(false);

    AccessCopies.update(
        repository,
        () -> {
          update("new", 8);
          return new AccessCopies.Present(with("old"), 7, 0);
        });

    assertThat(newest()).isEqualTo("new");
  }

  @Test
  void aCatalogWhoseLogHasGoneBackStillReplacesTheCopy() throws Exception {
    create(false);
    update("before", 7);
    update("after", 2);

    assertThat(newest()).isEqualTo("after");
    assertThat(names()).doesNotContain(FIRST);
  }

  @Test
  void aDamagedCopyFailsARestoreUntilItIsWrittenAgain() throws Exception {
    create(false);
    update("a", 7);
    Files.writeString(folder().resolve(FIRST), "rubbish");

    assertThatThrownBy(this::newest).hasMessageContaining(FIRST + " is damaged");
    assertThat(Verification.run(repository, ProgressListener.NONE).problems()).hasSize(1);
    update("a", 7);
    assertThat(newest()).isEqualTo("a");
  }

  @Test
  void aRebuiltClusterChangesOnlyTheAccountsThatItHasRestored() {
    AccountRecord revoked = account("restored", 1);
    AccessCopy earlier =
        AccessCopy.newBuilder()
            .addAccounts(account("dropped", 1))
            .addAccounts(account("namesake", 1))
            .addAccounts(revoked.toBuilder().addTokenHashes(ByteString.copyFromUtf8("token")))
            .addAccounts(account("unknown", 1))
            .build();
    Retirement retired = Retirement.newBuilder().setAccount("dropped").setTimeMs(3).build();
    AccessImage heir =
        AccessImage.of(
                List.of(account("namesake", 2), account("own", 2), revoked),
                AccessRecord.getDefaultInstance())
            .with(retired);

    AccessCopy now = AccessCopies.continued(earlier, heir);

    assertThat(now.getAccountsList())
        .containsExactly(account("namesake", 1), revoked, account("unknown", 1));
    assertThat(now.getRetirementsList()).containsExactly(retired);
    assertThat(AccessCopies.continued(earlier, AccessImage.EMPTY)).isEqualTo(earlier);
  }

  private static AccountRecord account(String name, long createMillis) {
    return AccountRecord.newBuilder()
        .setAccount(Account.newBuilder().setName(name).setCreateTimeMs(createMillis))
        .build();
  }

  private void update(String account, long index) throws IOException, InterruptedException {
    AccessCopies.update(repository, () -> new AccessCopies.Present(with(account), index, 0));
  }

  private String newest() throws IOException {
    return AccessCopies.newest(repository).orElseThrow().getAccounts(0).getAccount().getName();
  }

  private static AccessImage with(String account) {
    return AccessImage.of(
        List.of(
            AccountRecord.newBuilder().setAccount(Account.newBuilder().setName(account)).build()),
        AccessRecord.getDefaultInstance());
  }
}
