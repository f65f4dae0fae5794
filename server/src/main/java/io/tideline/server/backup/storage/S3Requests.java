package io.tideline.server.backup.storage;

import com.google.common.base.Throwables;
import io.tideline.server.backup.storage.TargetException.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import javax.net.ssl.SSLHandshakeException;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.core.exception.AbortedException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Sends the requests for one target, repeats those whose failure may pass, and explains the others.
 *
 * <p>Threading: safe for many threads.
 */
final class S3Requests {
  private static final int FORBIDDEN = 403;
  private static final int INSUFFICIENT_STORAGE = 507;
  private static final Set<Integer> BUSY_STATUSES = Set.of(408, 429, 500, 502, 503, 504);

  /** These also come with other statuses; at the end of an upload in parts, even with 200. */
  private static final Set<String> BUSY =
      Set.of("InternalError", "OperationAborted", "RequestTimeout", "ServiceUnavailable");

  /** The next attempt may have new credentials, and has the server's time. */
  private static final Set<String> OUTDATED =
      Set.of("ExpiredToken", "RequestExpired", "RequestTimeTooSkewed", "TokenRefreshRequired");

  private static final Set<String> WRONG_REGION =
      Set.of("AuthorizationHeaderMalformed", "PermanentRedirect", "TemporaryRedirect");

  /** Of Alibaba OSS and Tencent COS. */
  private static final Set<String> WRONG_STYLE =
      Set.of("SecondLevelDomainForbidden", "PathStyleDomainForbidden");

  private final TargetName.Bucket target;
  private final String endpoint;
  private final S3Credentials credentials;
  private final Retries retries;

  S3Requests(
      TargetName.Bucket target, String endpoint, S3Credentials credentials, Retries retries) {
    this.target = target;
    this.endpoint = endpoint;
    this.credentials = credentials;
    this.retries = retries;
  }

  /**
   * @param name of the object or folder; empty for the whole target
   * @param request must be safe to repeat
   */
  <T> T call(String verb, String name, Supplier<T> request) throws IOException {
    Retries.Attempts attempts = retries.begin();
    while (true) {
      try {
        T answer = request.get();
        retries.noteReached();
        return answer;
      } catch (S3Exception refusal) {
        TargetException failure = refused(verb, name, refusal);
        if (failure.kind() != Kind.FULL && isBusy(refusal)) {
          retries.noteReached();
        } else if (!OUTDATED.contains(codeOf(refusal))) {
          throw failure;
        }
        attempts.awaitNext(failure);
      } catch (SdkException | UncheckedIOException e) {
        if (e.getCause() instanceof TargetException ofCredentials) {
          if (ofCredentials.kind() == Kind.UNAVAILABLE) {
            retries.noteReached();
          }
          attempts.awaitNext(ofCredentials);
        } else {
          attempts.awaitNext(failure(verb, name, e));
        }
      }
    }
  }

  /**
   * As {@link #call}, on a virtual thread. The timeout's interrupt then closes the socket, which
   * the library's abort fails to do for TLS within a proxy's TLS.
   */
  <T> T upload(String name, Supplier<T> request) throws IOException {
    return call("write", name, () -> onVirtualThread(request));
  }

  private static <T> T onVirtualThread(Supplier<T> request) {
    FutureTask<T> task = new FutureTask<>(request::get);
    Thread.ofVirtual().name("s3-upload").start(task);
    try {
      return task.get();
    } catch (InterruptedException e) {
      task.cancel(true);
      Thread.currentThread().interrupt();
      throw AbortedException.create("the upload was interrupted", e);
    } catch (ExecutionException e) {
      Throwables.throwIfUnchecked(Objects.requireNonNull(e.getCause()));
      throw new IllegalStateException(e);
    }
  }

  /** Of a request that got no usable answer. */
  TargetException failure(String verb, String name, Exception cause) {
    String reason = credentials.quote(Throwables.getRootCause(cause).toString());
    return new TargetException(
        Kind.UNAVAILABLE,
        attempt(verb, name)
            + " fails with "
            + reason
            + (Throwables.getCausalChain(cause).stream()
                    .anyMatch(SSLHandshakeException.class::isInstance)
                ? "; a private CA needs backup.s3_ca_file"
                : "; check backup.s3_endpoint"),
        cause);
  }

  static boolean isBusy(SdkServiceException refusal) {
    return BUSY_STATUSES.contains(refusal.statusCode())
        || refusal.isThrottlingException()
        || (refusal instanceof S3Exception ofS3 && BUSY.contains(codeOf(ofS3)));
  }

  static String codeOf(S3Exception refusal) {
    return Optional.ofNullable(refusal.awsErrorDetails())
        .map(AwsErrorDetails::errorCode)
        .orElse("HTTP " + refusal.statusCode());
  }

  /** Without a cause, whose text may quote the request with its token. */
  private TargetException refused(String verb, String name, S3Exception refusal) {
    String code = codeOf(refusal);
    String reason =
        Optional.ofNullable(refusal.awsErrorDetails())
            .map(AwsErrorDetails::errorMessage)
            .filter(text -> !text.isBlank())
            .map(text -> " (" + credentials.quote(text) + ")")
            .orElse("");
    String answer = attempt(verb, name) + " answers " + credentials.quote(code) + reason;
    if (code.equals("NoSuchKey")) {
      return new TargetException(Kind.MISSING, object(name) + " is missing");
    } else if (code.equals("NoSuchBucket")) {
      return new TargetException(
          Kind.MISSING,
          endpoint + " has no bucket " + target.name() + "; create it, or check the name");
    } else if (WRONG_REGION.contains(code)) {
      return new TargetException(
          Kind.INVALID,
          answer + "; set backup.s3_region and backup.s3_endpoint to the bucket's region");
    } else if (WRONG_STYLE.contains(code)) {
      return new TargetException(Kind.INVALID, answer + "; set backup.s3_addressing to virtual");
    } else if (refusal.statusCode() == INSUFFICIENT_STORAGE || code.contains("Quota")) {
      return new TargetException(
          Kind.FULL, answer + ", so it is full; raise its quota, or run `tideline backup prune`");
    } else if (refusal.statusCode() == FORBIDDEN || code.contains("Token")) {
      return new TargetException(
          Kind.DENIED, answer + "; check the credentials, their rights and this machine's clock");
    }
    return new TargetException(Kind.UNAVAILABLE, answer);
  }

  private String attempt(String verb, String name) {
    return "cannot " + verb + " " + object(name) + ": " + endpoint;
  }

  private String object(String name) {
    return name.isEmpty() ? target.toString() : target + "/" + name;
  }
}
