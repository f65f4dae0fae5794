package io.tideline.manager;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.tideline.proto.internal.v1.AccessChange;
import io.tideline.proto.internal.v1.AccessOutcome;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.RestoredIssuer;
import io.tideline.proto.internal.v1.Retirement;
import org.junit.jupiter.api.Test;

final class RetiredCredentialsTest {
  private static final String APP = "create_issuer { name: 'app' %s }";
  private static final String REVOKE = "revoke_user { issuer: 'app' user: 'ana' }";

  /** The first 16 bytes of SHA-256 over "app/ana". */
  private static final String ANA = "/015dbfc410ee70f88f635f214191eab6";

  private CatalogImage image = CatalogImage.EMPTY;
  private long now = 1_000;

  @Test
  void aKeyThatWasRemovedOrDroppedIsRefusedUnderAnyId() throws Exception {
    activate();
    access(APP.formatted(key("keys", "1", "first") + key("keys", "2", "second")));
    access("alter_issuer { name: 'app' remove_key_ids: '1' }");

    assertThat(access(adding("7", "first")).getKeyRetired()).isEqualTo("7");
    access("drop_issuer: 'app'");
    assertThat(access(APP.formatted(key("keys", "9", "second"))).getKeyRetired()).isEqualTo("9");
    assertThat(access(APP.formatted(key("keys", "1", "third"))).hasIssuer()).isTrue();
    assertThat(image.access().retirements().all())
        .extracting(Retirement::getIssuerKey)
        .as("on disk")
        .containsExactlyInAnyOrder(
            "4129e622df9fddea0682045aabef2e16", "179c4f57d57e73c295f8f9a0c60f17e6");
  }

  @Test
  void aRefusedAlterationRetiresNothing() throws Exception {
    activate();
    access(APP.formatted(key("keys", "1", "first") + key("keys", "2", "second")));

    String clash = "alter_issuer { name: 'app' remove_key_ids: '1' %s }";
    assertThat(access(clash.formatted(key("add_keys", "2", "other"))).hasKeyIdTaken()).isTrue();

    assertThat(image.access().retirements().all()).isEmpty();
  }

  @Test
  void logsOfEarlierVersionsRetireNothing() throws Exception {
    access(APP.formatted(key("keys", "1", "first")));
    access("drop_issuer: 'app'");

    assertThat(access(APP.formatted(key("keys", "1", "first"))).hasIssuer()).isTrue();
  }

  @Test
  void aRestoreBringsBackNeitherADroppedAccountNorARemovedKey() throws Exception {
    activate();
    access("create_account { name: 'a' }");
    access(APP.formatted(key("keys", "1", "first") + key("keys", "2", "second")));
    AccountRecord account = image.access().find("a").orElseThrow();
    RestoredIssuer issuer = issuer().toRestored();
    access("drop_account: 'a'");
    access("drop_issuer: 'app'");

    assertThat(access(AccessChange.newBuilder().setRestoreAccount(account)).hasAccountRetired())
        .isTrue();
    assertThat(access(AccessChange.newBuilder().setRestoreIssuer(issuer)).hasKeyRetired()).isTrue();
    assertThat(image.access().accounts()).isEmpty();
    assertThat(image.access().issuers()).isEmpty();
  }

  @Test
  void anIssuerThatWasCreatedAgainInANewClusterGetsTheRevocationsOfTheBackup() throws Exception {
    access(APP.formatted(key("keys", "1", "first")));
    access(REVOKE);
    RestoredIssuer backup = issuer().toRestored();
    image = CatalogImage.EMPTY;
    activate();
    access(APP.formatted(key("keys", "1", "first")));

    access(AccessChange.newBuilder().setRestoreIssuer(backup));

    assertThat(issuer().isRevoked("ana", 1_000)).isTrue();
    assertThat(issuer().revocations()).containsOnlyKeys(ANA);
    assertThat(issuer().issuer().getRevokedUsers()).isOne();
  }

  @Test
  void revocationsLoseTheirNamesAtFinalizeAndStillCount() throws Exception {
    access(APP.formatted(""));
    access(REVOKE);
    assertThat(issuer().revocations()).containsOnlyKeys("ana");

    activate();
    assertThat(issuer().revocations()).containsOnlyKeys(ANA);
    access(REVOKE);

    assertThat(issuer().revocations()).containsOnlyKeys(ANA);
    assertThat(issuer().isRevoked("ana", now)).isTrue();
    assertThat(issuer().isRevoked("bob", now)).isFalse();
  }

  @Test
  void aNodeIsRetiredOnceAndARestoreLocksNoMemberOut() throws Exception {
    activate();
    apply("add_node { node { node_id: 'n2' } present { node_id: 'n1' incarnation: 1 } }");
    apply("remove_node { node_id: 'n2' }");
    apply("forget_node: 'n2'");
    long removed = now;
    apply("forget_node: 'n2'");
    access(
        "restore_retirements { retirements { node: 'n1' time_ms: 9 }"
            + " retirements { node: 'n2' time_ms: 9 } retirements { node: 'n3' time_ms: 9 } }");

    RetiredCredentials retired = image.access().retirements();
    assertThat(retired.coversNode("n2", removed)).isTrue();
    assertThat(retired.coversNode("n2", removed + 1)).isFalse();
    assertThat(retired.coversNode("n1", 0)).isFalse();
    assertThat(retired.coversNode("n3", 9)).isTrue();
  }

  private static String key(String field, String id, String pem) {
    return " %s { key_id: '%s' public_key_pem: '%s' }".formatted(field, id, pem);
  }

  private static String adding(String id, String pem) {
    return "alter_issuer { name: 'app' %s }".formatted(key("add_keys", id, pem));
  }

  private IssuerImage issuer() {
    return image.access().issuer("app").orElseThrow();
  }

  private void activate() throws Exception {
    apply("activate_version { version: %d }".formatted(ClusterVersion.V0_8.number()));
  }

  private AccessOutcome access(AccessChange.Builder change) {
    return apply(CatalogChange.newBuilder().setAccess(change).build());
  }

  private AccessOutcome access(String change) throws Exception {
    return apply("access { " + change + " }");
  }

  private AccessOutcome apply(String change) throws Exception {
    return apply(TextFormat.parse(change, CatalogChange.class));
  }

  private AccessOutcome apply(CatalogChange change) {
    CatalogTransition step = image.apply(change, ++now);
    image = step.image();
    return step.outcome().getAccess();
  }
}
