package io.tideline.manager;

import static io.tideline.proto.v1.Right.RIGHT_EDIT;
import static io.tideline.proto.v1.Right.RIGHT_READ;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.tideline.proto.internal.v1.AccessOutcome;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.v1.Grant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class AccessChangesTest {
  private CatalogImage image = CatalogImage.EMPTY;

  /** What the deltas have left. */
  private final Map<String, AccountRecord> records = new HashMap<>();

  @AfterEach
  void recordsAreTheImage() {
    assertThat(image.access().accounts()).containsExactlyInAnyOrderElementsOf(records.values());
  }

  @Test
  void prefixCoversItsStoresAndANameOnlyItself() throws Exception {
    List<Grant> grants =
        apply(
                "create_account { name: 'a' grants { stores: 'im_*' rights: RIGHT_READ }"
                    + " grants { stores: 'log' rights: RIGHT_EDIT } }")
            .getDone()
            .getGrantsList();

    assertThat(List.of("im_", "im_inboxes", "im", "aim_x", "log", ""))
        .filteredOn(store -> Grants.give(grants, RIGHT_READ, store))
        .containsExactly("im_", "im_inboxes");
    assertThat(List.of("log", "logs", "lo", "im_inboxes"))
        .filteredOn(store -> Grants.give(grants, RIGHT_EDIT, store))
        .containsExactly("log");
  }

  @Test
  void rightThatWouldStayByAnotherGrantIsNotRevoked() throws Exception {
    apply("create_account { name: 'a' grants { stores: 'im_*' rights: RIGHT_READ } }");

    for (String stores : List.of("im_inboxes", "im_i*", "*")) {
      assertThat(apply(revoke(stores, "")).getStillGranted().getStores()).isEqualTo("im_*");
    }
    assertThat(
            apply(revoke("im_*", "grant { stores: 'im_inboxes' rights: RIGHT_READ }"))
                .getDone()
                .getGrantsList())
        .containsExactly(Grant.newBuilder().setStores("im_inboxes").addRights(RIGHT_READ).build());
  }

  private static String revoke(String stores, String more) {
    return "alter_account { name: 'a' revoke { stores: '%s' rights: RIGHT_READ } %s }"
        .formatted(stores, more);
  }

  @Test
  void tokensKeepTheirHashesWhenOneIsRevoked() throws Exception {
    apply("create_account { name: 'a' }");
    for (int i = 0; i < AccessImage.TOKENS_MAX; i++) {
      apply("add_token { account: 'a' token_id: 't%d' sha256: 'h%d' }".formatted(i, i));
    }
    assertThat(apply("add_token { account: 'a' token_id: 'more' }").hasTooManyTokens()).isTrue();
    assertThat(apply("add_token { account: 'a' token_id: 't0' }").hasTokenIdTaken()).isTrue();

    apply("revoke_token: 't1'");

    AccountRecord owner = image.access().ownerOf("t3").orElseThrow();
    assertThat(owner.getTokenHashes(AccessImage.indexOfToken(owner, "t3")).toStringUtf8())
        .isEqualTo("h3");
    assertThat(apply("token_used: 't1'").hasTokenNotFound()).isTrue();
    apply("drop_account: 'a'");
    assertThat(image.access().ownerOf("t3")).isEmpty();
  }

  @Test
  void limitsThatAreNotNamedStay() throws Exception {
    apply("create_account { name: 'a' limits { tails: 3 calls_per_second: 5 } }");

    var limits =
        apply("alter_account { name: 'a' limits { calls_per_second: 0 } }").getDone().getLimits();

    assertThat(limits.getTails()).isEqualTo(3);
    assertThat(limits.getCallsPerSecond()).isZero();
  }

  @Test
  void accountsAndGrantsAreBounded() throws Exception {
    for (int i = 0; i < AccessImage.ACCOUNTS_MAX; i++) {
      apply("create_account { name: 'a" + i + "' }");
    }
    String grant = "alter_account { name: 'a0' grant { stores: 's%d' rights: RIGHT_READ } }";
    for (int i = 0; i < AccessImage.GRANTS_MAX; i++) {
      assertThat(apply(grant.formatted(i)).hasDone()).isTrue();
    }

    assertThat(apply("create_account { name: 'more' }").hasTooManyAccounts()).isTrue();
    assertThat(apply(grant.formatted(-1)).hasTooManyGrants()).isTrue();
  }

  @Test
  void oldestRevocationMakesRoomWhenItsTokensHaveEndedAndTheyStayRefused() throws Exception {
    apply("create_issuer { name: 'app' ttl_max_ms: 60000 }");
    String revoke = "revoke_user { issuer: 'app' user: '%s' }";
    apply(revoke.formatted("zoe"), 10_000);
    for (int i = 1; i < IssuerImage.REVOCATIONS_MAX; i++) {
      apply(revoke.formatted("u" + i), 20_000);
    }
    assertThat(apply(revoke.formatted("bob"), 130_000).hasTooManyRevocations()).isTrue();
    assertThat(apply(revoke.formatted("u1"), 900_000).hasRevoked()).isTrue();
    assertThat(issuer().isRevoked("cy", 40_000)).isFalse();

    apply(revoke.formatted("bob"), 900_000);
    apply("alter_issuer { name: 'app' ttl_max_ms: 9000000 }");

    assertThat(issuer().issuer().getRevokedUsers()).isEqualTo(IssuerImage.REVOCATIONS_MAX);
    assertThat(issuer().revocations().size()).isEqualTo(IssuerImage.REVOCATIONS_MAX);
    assertThat(issuer().revocations().get("zoe")).isNull();
    assertThat(issuer().isRevoked("zoe", 40_000)).isTrue();
    assertThat(issuer().isRevoked("zoe", 40_001)).isFalse();
    assertThat(issuer().isRevoked("bob", 930_000)).isTrue();
  }

  @Test
  void issuersAreBounded() throws Exception {
    for (int i = 0; i < IssuerImage.ISSUERS_MAX; i++) {
      assertThat(apply("create_issuer { name: 'i" + i + "' }").hasIssuer()).isTrue();
    }

    assertThat(apply("create_issuer { name: 'more' }").hasTooManyIssuers()).isTrue();
  }

  private IssuerImage issuer() {
    return image.access().issuer("app").orElseThrow();
  }

  private AccessOutcome apply(String change) throws TextFormat.ParseException {
    return apply(change, 1_000);
  }

  private AccessOutcome apply(String change, long timeMillis) throws TextFormat.ParseException {
    CatalogTransition step =
        image.apply(TextFormat.parse("access { " + change + " }", CatalogChange.class), timeMillis);
    image = step.image();
    step.delta().access().accounts().forEach(one -> records.put(one.getAccount().getName(), one));
    step.delta().access().dropped().forEach(records::remove);
    return step.outcome().getAccess();
  }
}
