package io.tideline.it.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.ErrorCode;
import io.tideline.client.RestorePlan;
import io.tideline.client.RestoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.AccessKeyInfo;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.Grant;
import io.tideline.client.access.Issuer;
import io.tideline.client.access.NewToken;
import io.tideline.client.access.Right;
import io.tideline.client.access.Role;
import io.tideline.it.harness.ClosedNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A restore of everything into a new secured cluster. */
@Tag("slow")
final class RestoredAccountsTest {

  @TempDir private Path directory;

  @Test
  void accessComesBackInItsNewestStateAndTheCallerKeepsTheirOwn() throws Exception {
    String target = directory.resolve("backups").toString();
    NewToken valid;
    NewToken revoked;
    NewToken ofDropped;
    List<Grant> grants;
    NewToken ofOldOperator;
    AccessKeyInfo key;
    Issuer issuer;
    Instant first;
    try (ClosedNode old = node("old");
        TidelineClient admin = admin(old)) {
      var _ = admin.stores().create(Chats.store("chat").build());
      valid = account(admin, "app", Grant.on("chat", Role.READER));
      revoked = admin.access().createToken("app", "leaked", Duration.ZERO);
      key = admin.access().createAccessKey("app", "", Duration.ZERO).info();
      ofOldOperator = account(admin, "ops", Grant.onCluster(Role.VIEWER));
      old.tideline("issuer create phones --dir ./ chat:own");
      first = admin.backups().create(target).time();
      var _ = admin.stores().create(Chats.store("later").build());
      ofDropped = account(admin, "dropped", Grant.on("chat", Role.READER));
      AccessKeyInfo leaked = admin.access().createAccessKey("app", "", Duration.ZERO).info();
      old.tideline("issuer create tablets --dir ./ chat:own");
      old.tideline("account grant app reader:later");
      var _ = admin.backups().create(target);

      // No backup follows these.
      Path away = Files.move(Path.of(target), directory.resolve("away"));
      assertRefused(() -> admin.access().dropAccount("dropped"), ErrorCode.BACKUP_FAILED);
      assertThat(admin.access().accounts()).noneMatch(one -> one.name().equals("dropped"));
      Files.move(away, Path.of(target));
      var _ = admin.access().revokeToken(revoked.info().id());
      var _ = admin.access().revokeAccessKey(leaked.id());
      var _ = admin.access().revokeUser("phones", "mallory");
      var _ = admin.access().dropIssuer("tablets");
      old.tideline("account revoke app reader:later");
      issuer = admin.access().issuer("phones");
      grants = admin.access().account("app").grants();
    }

    try (ClosedNode fresh = node("new");
        TidelineClient admin = admin(fresh);
        TidelineClient anybody = fresh.client().build()) {
      RestoreSpec spec = RestoreSpec.from(target).withTime(first);
      for (Right half : List.of(Right.OPERATE, Right.SECURE)) {
        TidelineClient lacking =
            as(anybody, account(admin, "only" + half.ordinal(), Grant.onCluster(half)));
        assertRefused(() -> lacking.restores().plan(spec), ErrorCode.PERMISSION_DENIED);
      }
      TidelineClient operator =
          as(anybody, account(admin, "ops", Grant.onCluster(Right.OPERATE, Right.SECURE)));
      assertThat(operator.restores().plan(spec.withoutAccounts()).accounts()).isEmpty();
      assertThat(fresh.tideline("restore --from ./../backups --dry-run --output json"))
          .contains("\"dry_run\":true", "\"accounts\":[\"app\"]", "\"name\":\"later\"");

      RestorePlan done = operator.restores().restore(spec);

      assertThat(done.stores()).extracting(one -> one.store().name()).containsExactly("chat");
      assertThat(done.accounts()).containsExactly("app");
      assertThat(done.warnings())
          .anyMatch(warning -> warning.contains("keeps its own account ops"))
          .noneMatch(warning -> warning.contains("Revoke again"))
          .anyMatch(warning -> warning.contains("aud " + fresh.certificates().clusterId()));
      assertThat(operator.access().issuer("phones"))
          .usingRecursiveComparison()
          .ignoringFields("clusterId")
          .isEqualTo(issuer);
      assertThat(done.issuers()).containsExactly("phones");
      assertThat(operator.access().account("app").grants()).hasSize(1).isEqualTo(grants);
      assertThat(issuer.revokedUsers()).isEqualTo(1);
      assertThat(operator.access().accessKeys()).containsExactly(key);
      assertThat(admin.admin().nodes().get(0).warnings())
          .anyMatch(
              warning -> warning.contains("made with master key " + key.masterKeyFingerprint()));
      assertThat(as(anybody, valid).stores().list()).hasSize(1);
      for (NewToken dead : List.of(revoked, ofDropped, ofOldOperator)) {
        assertRefused(() -> as(anybody, dead).stores().list(), ErrorCode.UNAUTHENTICATED);
      }

      // The target of a cluster with another id is not told of this, and the caller hears so.
      assertRefused(() -> admin.access().dropAccount("app"), ErrorCode.BACKUP_FAILED);
      assertThat(operator.restores().restore(spec.besideExisting()).accounts()).isEmpty();
      assertRefused(() -> as(anybody, valid).stores().list(), ErrorCode.UNAUTHENTICATED);
    }
  }

  private ClosedNode node(String name) throws Exception {
    return new ClosedNode(Files.createDirectory(directory.resolve(name)), InstantSource.system());
  }

  private static TidelineClient admin(ClosedNode node) {
    return node.client()
        .tls(TlsOptions.folder(node.certificates().account("admin")))
        .deadline(Places.PATIENCE)
        .build();
  }

  private static NewToken account(TidelineClient admin, String name, Grant grant) {
    var _ = admin.access().createAccount(name, AccountKind.SERVICE, List.of(grant));
    return admin.access().createToken(name, "", Duration.ZERO);
  }

  private static TidelineClient as(TidelineClient client, NewToken token) {
    return client.withToken(token::token);
  }

  private static void assertRefused(ThrowingCallable call, ErrorCode code) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(TidelineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }
}
