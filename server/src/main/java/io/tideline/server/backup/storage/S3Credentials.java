package io.tideline.server.backup.storage;

import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import io.tideline.server.backup.storage.TargetException.Kind;
import io.tideline.server.text.TextInput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;

/**
 * The credentials for one target, from the one source that the settings choose. There is no chain
 * of providers, so no service is asked that the operator has not named. The SDK's providers renew
 * credentials before they expire, and a file is read again for each request.
 *
 * <p>Threading: safe for many threads.
 */
final class S3Credentials implements AutoCloseable {
  private static final int CREDENTIALS_BYTES_MAX = 1 << 20;
  private static final int QUOTE_CHARS_MAX = 500;

  /** A token or a signature, also in the encoding of a URL. */
  private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9+/=%_-]{64,}");

  private interface Source {
    AwsCredentials get() throws TargetException;
  }

  private final String origin;
  private final Source source;
  private final Runnable closing;
  private volatile List<String> lastSecrets = List.of();

  private S3Credentials(String origin, Source source, Runnable closing) {
    this.origin = origin;
    this.source = source;
    this.closing = closing;
  }

  /** Checks the settings, and calls nobody yet. */
  static S3Credentials of(String location, TargetSettings settings) throws TargetException {
    return switch (settings.credentials().provider()) {
      case KEYS -> ofKeys(location, settings.credentials());
      case WEB_IDENTITY ->
          ofWebIdentity(settings.credentials(), settings.region(), settings.transport());
      case CONTAINER -> {
        ContainerCredentialsProvider agent = ContainerCredentialsProvider.builder().build();
        yield new S3Credentials("the container's agent", agent::resolveCredentials, agent::close);
      }
    };
  }

  /**
   * @throws UncheckedIOException with a {@link TargetException}, which passes through the SDK; it
   *     is UNAVAILABLE only if the source says that it is busy
   */
  AwsCredentials current() {
    try {
      AwsCredentials credentials = source.get();
      lastSecrets =
          credentials instanceof AwsSessionCredentials session
              ? List.of(session.secretAccessKey(), session.sessionToken())
              : List.of(credentials.secretAccessKey());
      return credentials;
    } catch (TargetException e) {
      throw new UncheckedIOException(e);
    } catch (RuntimeException e) {
      // The providers throw many types, for example for a missing file or an incomplete answer.
      Throwable root = Throwables.getRootCause(e);
      // The JSON parser quotes the answer, with its secrets.
      String reason = quote(root.toString().replaceFirst("(?s)\\[Source:.*", "…"));
      boolean isBusy = root instanceof SdkServiceException refusal && S3Requests.isBusy(refusal);
      throw new UncheckedIOException(
          new TargetException(
              isBusy ? Kind.UNAVAILABLE : Kind.DENIED,
              "cannot get credentials for S3 from " + origin + ": " + reason));
    }
  }

  /** A server's text for a message: on one line, short, and without the secrets it may repeat. */
  String quote(String text) {
    String safe = text;
    for (String secret : lastSecrets) {
      safe = secret.isEmpty() ? safe : safe.replace(secret, "…");
    }
    safe = TOKEN.matcher(safe).replaceAll("…").replaceAll("[\\p{Cc}\\s]+", " ").strip();
    return Ascii.truncate(safe, QUOTE_CHARS_MAX, "…");
  }

  @Override
  public void close() {
    closing.run();
  }

  private static S3Credentials ofWebIdentity(
      TargetSettings.Credentials settings, String region, TargetSettings.Transport transport)
      throws TargetException {
    Map<String, String> environment = settings.environment();
    String endpoint =
        required(
            settings.stsEndpoint(),
            "backup.s3_sts_endpoint, for example https://sts." + region + ".amazonaws.com");
    String role = required(environment.get("AWS_ROLE_ARN"), "the variable AWS_ROLE_ARN");
    String tokenFile =
        required(
            environment.get("AWS_WEB_IDENTITY_TOKEN_FILE"),
            "the variable AWS_WEB_IDENTITY_TOKEN_FILE");
    StsClient sts = S3Clients.sts(endpoint, region, transport);
    StsWebIdentityTokenFileCredentialsProvider provider =
        StsWebIdentityTokenFileCredentialsProvider.builder()
            .stsClient(sts)
            .roleArn(role)
            .roleSessionName(environment.getOrDefault("AWS_ROLE_SESSION_NAME", "tideline"))
            .webIdentityTokenFile(Path.of(tokenFile))
            .build();
    return new S3Credentials(
        endpoint,
        provider::resolveCredentials,
        () -> {
          provider.close();
          sts.close();
        });
  }

  private static String required(@Nullable String value, String what) throws TargetException {
    if (value == null || value.isBlank()) {
      throw new TargetException(
          Kind.INVALID, "backup.s3_credentials_provider is web_identity, which needs " + what);
    }
    return value.strip();
  }

  private static S3Credentials ofKeys(String location, TargetSettings.Credentials settings)
      throws TargetException {
    Map<String, String> environment = settings.environment();
    Path file = settings.file();
    if (file != null) {
      String profile = environment.getOrDefault("AWS_PROFILE", "default");
      AwsCredentials first = fromFile(file, profile);
      // A pipe can be read only once.
      Source source = Files.isRegularFile(file) ? () -> fromFile(file, profile) : () -> first;
      return new S3Credentials(file.toString(), source, () -> {});
    }
    Optional<AwsCredentials> given =
        fixed(environment, "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN");
    if (given.isPresent()) {
      return new S3Credentials("the environment", given::get, () -> {});
    }
    if (settings.usesInstanceRole()) {
      InstanceProfileCredentialsProvider role = InstanceProfileCredentialsProvider.create();
      return new S3Credentials("the metadata service", role::resolveCredentials, role::close);
    }
    throw new TargetException(
        Kind.INVALID,
        location
            + " needs credentials; set backup.s3_credentials_file, or AWS_ACCESS_KEY_ID and"
            + " AWS_SECRET_ACCESS_KEY in the environment, or backup.s3_credentials_provider, or on"
            + " EC2 backup.s3_instance_role");
  }

  /** Takes keys only. A profile could also name a program to run, or a service to ask. */
  private static AwsCredentials fromFile(Path file, String profile) throws TargetException {
    String refusal = "backup.s3_credentials_file is " + file + ", which ";
    Map<String, String> properties;
    try {
      properties =
          ProfileFile.builder()
              .type(ProfileFile.Type.CREDENTIALS)
              .content(TextInput.read(file, "credentials", CREDENTIALS_BYTES_MAX))
              .build()
              .profile(profile)
              .map(Profile::properties)
              .orElse(Map.of());
    } catch (IOException e) {
      throw new TargetException(Kind.INVALID, refusal + "cannot be read: " + e, e);
    } catch (IllegalArgumentException | IllegalStateException malformed) {
      // The parser's message may quote a secret.
      throw new TargetException(
          Kind.INVALID, refusal + "is not in the format of ~/.aws/credentials");
    }
    return fixed(properties, "aws_access_key_id", "aws_secret_access_key", "aws_session_token")
        .orElseThrow(
            () ->
                new TargetException(
                    Kind.INVALID,
                    refusal
                        + "lacks aws_access_key_id or aws_secret_access_key in its section"
                        + (" [" + profile + "]")));
  }

  private static Optional<AwsCredentials> fixed(
      Map<String, String> values, String idName, String secretName, String tokenName) {
    String id = values.getOrDefault(idName, "").strip();
    String secret = values.getOrDefault(secretName, "").strip();
    String token = values.getOrDefault(tokenName, "").strip();
    if (id.isEmpty() || secret.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        token.isEmpty()
            ? AwsBasicCredentials.create(id, secret)
            : AwsSessionCredentials.create(id, secret, token));
  }
}
