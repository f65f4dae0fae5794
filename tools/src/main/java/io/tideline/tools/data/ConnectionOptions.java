package io.tideline.tools.data;

import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.server.trace.Trace;
import io.tideline.tools.cli.Humans;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** {@code --endpoint}, {@code --timeout} and credentials, for commands that talk to a node. */
public final class ConnectionOptions {

  /** Those of the environment that say where a command goes, and as whom. */
  public static final List<String> VARIABLES =
      List.of("TIDELINE_ENDPOINT", "TIDELINE_CERTS", "TIDELINE_CA", "TIDELINE_TOKEN");

  @Option(
      names = {"-e", "--endpoint"},
      paramLabel = "HOST:PORT",
      split = ",",
      defaultValue = "${env:TIDELINE_ENDPOINT}",
      converter = EndpointConverter.class,
      description =
          "Any node of the cluster, its gRPC port, or several with commas; also from the"
              + " environment variable TIDELINE_ENDPOINT (default: that of 'tideline login', or localhost:7420).")
  private String @Nullable [] endpoints;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      converter = TimeoutConverter.class,
      description =
          "How long one call may take, retries included (default: 10s). If it is given, a node that is not there yet is waited for.")
  private @Nullable Duration timeout;

  @Option(
      names = "--traceparent",
      paramLabel = "VALUE",
      converter = TraceparentConverter.class,
      description =
          "A W3C traceparent for all calls, or 'new'. Errors and the nodes' logs name its trace id.")
  private @Nullable String traceparent;

  @Mixin private CredentialFlags credentials;

  private Map<String, String> environment = Map.of();

  /** As of the last {@link #connect}: a token's file may be a pipe, which is read only once. */
  private volatile @Nullable Login resolved;

  /** Has it look for a token and for logins there; before the command runs. */
  public void use(Map<String, String> variables) {
    environment = variables;
  }

  /** For other nodes than those that are named, with the same credentials. */
  public TidelineClientBuilder builder(String... addresses) {
    return traced(CredentialFlags.client(login(), List.of(addresses)));
  }

  /** For the nodes of a login, with its credentials and this {@code --timeout}. */
  public TidelineClientBuilder builder(Login login) {
    TidelineClientBuilder client = traced(CredentialFlags.client(login, login.endpoints()));
    return timeout == null ? client : client.deadline(timeout);
  }

  private TidelineClientBuilder traced(TidelineClientBuilder client) {
    return traceparent == null ? client : client.traceparent(() -> traceparent);
  }

  /** Whether calls go in plain text, which only open nodes take. */
  public boolean isPlainText() {
    return !login().hasTls();
  }

  /** The nodes that are called, as HOST:PORT. */
  public List<String> endpoints() {
    return login().endpoints();
  }

  /** A client; the caller closes it. */
  public TidelineClient connect() {
    Login login = resolve();
    resolved = login;
    TidelineClientBuilder client = builder(login);
    if (timeout == null) {
      Reachability.requireAny(login.endpoints());
    }
    return client.build();
  }

  private Login login() {
    Login known = resolved;
    return known == null ? resolve() : known;
  }

  private Login resolve() {
    Logins logins = Logins.of(environment);
    List<String> nodes =
        endpoints != null && endpoints.length > 0
            ? List.of(endpoints)
            : logins.find(List.of()).map(Login::endpoints).orElse(List.of("localhost:7420"));
    return logins.complete(credentials.given(nodes, environment));
  }

  /** Reads durations such as {@code 14d}. */
  public static final class DurationConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      try {
        return Humans.parseDuration(text);
      } catch (IllegalArgumentException wrongForm) {
        throw new TypeConversionException(String.valueOf(wrongForm.getMessage()));
      }
    }
  }

  /** Reads durations that are not zero. */
  static final class TimeoutConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      Duration timeout = new DurationConverter().convert(text);
      if (timeout.isZero()) {
        throw new TypeConversionException("'" + text + "' leaves no time for a call");
      }
      return timeout;
    }
  }

  /** Reads durations that are not zero, of other things than calls. */
  public static final class PositiveDurationConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      Duration duration = new DurationConverter().convert(text);
      if (duration.isZero()) {
        throw new TypeConversionException("'" + text + "' is no time at all");
      }
      return duration;
    }
  }

  /** Checks a traceparent, which a node would ignore in silence, or makes one. */
  static final class TraceparentConverter implements ITypeConverter<String> {
    @Override
    public String convert(String text) {
      if (text.equals("new")) {
        SecureRandom random = new SecureRandom();
        return "00-%016x%016x-%016x-01"
            .formatted(random.nextLong(), random.nextLong(), random.nextLong());
      }
      Trace trace = Trace.parse(text);
      if (trace == null) {
        throw new TypeConversionException(
            "'"
                + text
                + "' is no traceparent; write 'new', or 00-TRACE-PARENT-01 with 32 and 16 lower-case hexadecimal digits that are not all 0");
      }
      return trace.traceparent();
    }
  }

  /** Checks the form of a node's address. */
  public static final class EndpointConverter implements ITypeConverter<String> {
    @Override
    public String convert(String text) {
      if (text.isBlank()) {
        throw new TypeConversionException(
            "it is empty; write HOST:PORT, or unset TIDELINE_ENDPOINT for localhost:7420");
      }
      if (text.contains("://")) {
        throw new TypeConversionException(
            "'" + text + "' is a URL; write HOST:PORT, like localhost:7420");
      }
      try {
        var _ = TidelineClient.builder().addresses(text);
      } catch (IllegalArgumentException wrongForm) {
        throw new TypeConversionException(String.valueOf(wrongForm.getMessage()));
      }
      return text;
    }
  }

  /** Reads sizes such as {@code 64MiB}. */
  public static final class SizeConverter implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      try {
        return Humans.parseSize(text);
      } catch (IllegalArgumentException wrongForm) {
        throw new TypeConversionException(String.valueOf(wrongForm.getMessage()));
      }
    }
  }
}
