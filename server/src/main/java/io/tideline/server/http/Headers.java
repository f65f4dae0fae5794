package io.tideline.server.http;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_IMPLEMENTED;

import io.grpc.Deadline;
import io.grpc.Metadata;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import io.tideline.server.trace.Trace;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Between the headers of HTTP and the metadata of gRPC. */
final class Headers {

  /** Before the names of a unary reply's trailers, which are sent as headers. */
  static final String TRAILER_PREFIX = "trailer-";

  /** Of a whole body. */
  static final String ENCODING = "Content-Encoding";

  /** Of those messages of a stream that are flagged as compressed. */
  static final String STREAM_ENCODING = "Connect-Content-Encoding";

  private static final String TIMEOUT = "Connect-Timeout-Ms";
  private static final Pattern TIMEOUT_FORM = Pattern.compile("[0-9]{1,10}");
  private static final String VERSION = "Connect-Protocol-Version";

  /** All that a call is told. What nodes say to each other cannot be said by HTTP. */
  private static final List<Metadata.Key<String>> PASSED_ON =
      List.of(
          Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
          PeerCalls.CLUSTER_ID,
          PeerCalls.GENERATION);

  private Headers() {}

  static Metadata metadata(Exchange exchange) {
    Metadata metadata = new Metadata();
    for (Metadata.Key<String> key : PASSED_ON) {
      String value = exchange.header(key.name());
      if (value != null) {
        metadata.put(key, value);
      }
    }
    exchange.headers(Trace.HEADER.name()).forEach(value -> metadata.put(Trace.HEADER, value));
    return metadata;
  }

  /** Tells each name and value, those of bytes in base64; nothing of gRPC's own. */
  static void tell(Metadata metadata, String prefix, BiConsumer<String, String> to) {
    for (String name : metadata.keys()) {
      if (name.startsWith("grpc-")) {
        continue;
      }
      if (name.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
        byte[] value = metadata.get(Metadata.Key.of(name, Metadata.BINARY_BYTE_MARSHALLER));
        to.accept(
            prefix + name,
            Base64.getEncoder().withoutPadding().encodeToString(Objects.requireNonNull(value)));
      } else {
        String value = metadata.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER));
        to.accept(prefix + name, Objects.requireNonNull(value));
      }
    }
  }

  /**
   * Null if the caller has set none.
   *
   * @throws FailureException if the header cannot be read
   */
  static @Nullable Deadline deadline(Exchange exchange) {
    String millis = exchange.header(TIMEOUT);
    if (millis == null) {
      return null;
    }
    if (!TIMEOUT_FORM.matcher(millis).matches()) {
      throw wrong(TIMEOUT, millis, "milliseconds, at most 10 digits");
    }
    return Deadline.after(Long.parseLong(millis), TimeUnit.MILLISECONDS);
  }

  /** Refuses another version of the protocol, and any compression but gzip. */
  static void requireUnderstood(Exchange exchange) {
    String version = exchange.header(VERSION);
    if (version != null && !version.equals("1")) {
      throw wrong(VERSION, version, "1");
    }
    for (String name : List.of(ENCODING, STREAM_ENCODING)) {
      String encoding = exchange.header(name);
      if (encoding != null && !encoding.equalsIgnoreCase("identity") && !Gzip.isNamed(encoding)) {
        throw refusal(ERROR_REASON_NOT_IMPLEMENTED, name, encoding, "gzip or identity");
      }
    }
  }

  static FailureException wrong(String name, String value, String form) {
    return refusal(ERROR_REASON_MALFORMED_REQUEST, name, value, form);
  }

  private static FailureException refusal(
      ErrorReason reason, String name, String value, String form) {
    String shown = Texts.shorten(value, Limits.ERROR_VALUE_CHARS_MAX);
    return Failure.of(reason, "the header " + name + " is \"" + shown + "\", but must be " + form)
        .withField(name)
        .withValue(shown)
        .withLimit(form)
        .toException();
  }
}
