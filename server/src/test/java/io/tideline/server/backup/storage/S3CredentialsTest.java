package io.tideline.server.backup.storage;

import static io.tideline.server.backup.storage.ObjectStoreContract.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.server.backup.storage.MockServer.Answer;
import io.tideline.server.backup.storage.TargetException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.SdkSystemSetting;

/**
 * The sources of credentials. One mock on loopback stands for all services that issue them: the SDK
 * prefers system properties to the machine's variables and to its own addresses.
 */
@Tag("slow")
final class S3CredentialsTest {
  private static final String WEB_IDENTITY = "backup.s3_credentials_provider=web_identity";
  private static final String CONTAINER = "backup.s3_credentials_provider=container";

  /** The SDK renews credentials some minutes before their end. */
  private static final Duration SHORT = Duration.ofSeconds(90);

  private static final Duration LONG = Duration.ofHours(6);

  @TempDir private Path directory;
  private MockServer s3;
  private MockServer issuer;
  private Map<SdkSystemSetting, String> properties;
  private Path token;
  private Map<String, String> pod;
  private String sts;

  @BeforeEach
  void start() throws IOException {
    s3 = new MockServer();
    issuer = new MockServer();
    properties =
        Map.of(
            SdkSystemSetting.AWS_EC2_METADATA_SERVICE_ENDPOINT,
            issuer.endpoint(),
            SdkSystemSetting.AWS_CONTAINER_SERVICE_ENDPOINT,
            issuer.endpoint(),
            SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI,
            "/task",
            SdkSystemSetting.AWS_CONTAINER_AUTHORIZATION_TOKEN,
            "of-the-task");
    properties.forEach((setting, value) -> System.setProperty(setting.property(), value));
    properties.forEach((setting, value) -> assertThat(setting.getStringValue()).contains(value));
    token = Files.writeString(directory.resolve("token"), "first-identity");
    pod = Map.of("AWS_ROLE_ARN", "backup-role", "AWS_WEB_IDENTITY_TOKEN_FILE", token.toString());
    sts = "backup.s3_sts_endpoint=" + issuer.endpoint();
  }

  @AfterEach
  void stop() throws IOException {
    issuer.close();
    s3.close();
    properties.keySet().forEach(setting -> System.clearProperty(setting.property()));
  }

  @Test
  void noServiceIsAskedUnlessItIsChosenAndNamed() {
    assertFails(Kind.INVALID, () -> s3.store(s3.settings(pod, sts)))
        .hasMessageContainingAll("needs credentials", "backup.s3_credentials_provider");
    assertFails(Kind.INVALID, () -> s3.store(s3.settings(pod, WEB_IDENTITY)))
        .hasMessageContaining("needs backup.s3_sts_endpoint");
    assertFails(Kind.INVALID, () -> s3.store(s3.settings(Map.of(), WEB_IDENTITY, sts)))
        .hasMessageContaining("AWS_ROLE_ARN");
    assertThat(issuer.requests).isEmpty();
  }

  @Test
  void aWebIdentityIsRenewedWithTheNewToken() throws Exception {
    ObjectStore store = s3.store(s3.settings(pod, WEB_IDENTITY, sts));
    issuer.answer(ofSts("first", SHORT));
    assertThat(keyIdOf(store)).isEqualTo("first");
    assertThat(issuer.requests.getFirst().body()).contains("=backup-role", "=first-identity");

    Files.writeString(token, "second-identity");
    issuer.answer(ofSts("second", LONG));
    awaitRenewal(store);
    assertThat(issuer.requests.getFirst().body()).contains("=second-identity");
  }

  @Test
  void aContainersCredentialsWinOverKeysAndAreRenewed() throws Exception {
    ObjectStore store = s3.store(s3.settings(MockServer.KEYS, CONTAINER));
    issuer.answer(ofAgent("first", SHORT));
    assertThat(keyIdOf(store)).isEqualTo("first");
    assertThat(issuer.requests.getFirst().header("Authorization")).isEqualTo("of-the-task");

    issuer.answer(ofAgent("second", LONG));
    awaitRenewal(store);
  }

  @Test
  void aJobWaitsForABusyIssuer() throws Exception {
    Answer busy = new Answer(503, "", 0);
    issuer.answer(busy, busy, busy, busy, ofSts("first", LONG));

    assertThat(keyIdOf(s3.store(s3.settings(pod, WEB_IDENTITY, sts).forJob()))).isEqualTo("first");
  }

  @Test
  void aChangedFileIsUsedAtOnce() throws Exception {
    String keys = "[default]\naws_secret_access_key = hidden\naws_access_key_id = ";
    Path file = Files.writeString(directory.resolve("credentials"), keys + "first");
    ObjectStore store = s3.store(s3.settings(Map.of(), "backup.s3_credentials_file=" + file));
    assertThat(keyIdOf(store)).isEqualTo("first");

    Files.writeString(file, "");
    assertFails(Kind.INVALID, () -> keyIdOf(store)).hasMessageContaining(file.toString());
    Files.writeString(file, keys + "second");
    assertThat(keyIdOf(store)).isEqualTo("second");
  }

  @Test
  void aFailureNamesTheSourceAndItsReason() throws Exception {
    String refusal =
        "<ErrorResponse>"
            + Answer.error(403, "AccessDenied", "Not your role").body()
            + "</ErrorResponse>";
    issuer.answer(new Answer(403, refusal, refusal.length()));
    assertFails(Kind.DENIED, () -> keyIdOf(s3.store(s3.settings(pod, WEB_IDENTITY, sts))))
        .hasMessageContainingAll(issuer.endpoint(), "Not your role");

    Files.delete(token);
    assertFails(Kind.DENIED, () -> keyIdOf(s3.store(s3.settings(pod, WEB_IDENTITY, sts))))
        .hasMessageContaining("NoSuchFile");

    issuer.answer(Answer.of("{\"SecretAccessKey\": \"hidden\""));
    assertFails(Kind.DENIED, () -> keyIdOf(s3.store(s3.settings(pod, CONTAINER))))
        .hasMessageContaining("the container's agent")
        .hasMessageNotContaining("hidden");
    assertThat(s3.requests).isEmpty();
  }

  private void awaitRenewal(ObjectStore store) throws IOException {
    await().atMost(Duration.ofMinutes(2)).until(() -> keyIdOf(store).equals("second"));
    assertThat(keyIdOf(store)).isEqualTo("second");
    assertThat(s3.requests.getLast().header("X-Amz-Security-Token")).isEqualTo("session");
    assertThat(issuer.requests).hasSize(1);
  }

  /** The key that signs the next request. */
  private String keyIdOf(ObjectStore store) throws IOException {
    store.delete("a");
    return s3.requests.getLast().header("Authorization").split("[=/]", -1)[1];
  }

  private static Answer ofSts(String keyId, Duration life) {
    return Answer.of(
        """
        <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
        <AccessKeyId>%s</AccessKeyId><SecretAccessKey>hidden</SecretAccessKey>
        <SessionToken>session</SessionToken><Expiration>%s</Expiration>
        </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
        """
            .formatted(keyId, endOf(life)));
  }

  private static Answer ofAgent(String keyId, Duration life) {
    return Answer.of(
        """
        {"AccessKeyId": "%s", "SecretAccessKey": "hidden", "Token": "session", "Expiration": "%s"}
        """
            .formatted(keyId, endOf(life)));
  }

  private static Instant endOf(Duration life) {
    return Instant.now().plus(life).truncatedTo(ChronoUnit.SECONDS);
  }
}
