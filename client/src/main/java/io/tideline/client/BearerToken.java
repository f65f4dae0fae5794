package io.tideline.client;

import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.ForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tideline.client.access.TokenSupplier;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the application's token with every request. A tail that ends because its token did is
 * opened again if the application has another one by then.
 *
 * <p>Thread-safe.
 */
final class BearerToken {

  static final String NEEDS_TLS =
      "a token needs tls(...): in plain text whoever listens could take it";

  private static final String NO_TOKEN = "the supplier gave no token: ";

  private static final Logger LOG = LoggerFactory.getLogger(BearerToken.class);

  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  /** The token of a view of the client. */
  private static final CallOptions.Key<BearerToken> OF_CALL = CallOptions.Key.create("token");

  /** What RFC 6750 allows. */
  private static final Pattern FORM = Pattern.compile("[A-Za-z0-9._~+/=-]+");

  /** So often a tail tries another token. A signer has a new one each time, if its key is wrong. */
  private static final int REPLACEMENTS_MAX = 3;

  /** A token and its header, which is made once; gRPC only reads {@code headers}. */
  private record Known(String token, String header, Metadata headers) {}

  private final Supplier<String> tokens;
  private volatile @Nullable Known last;

  /** How many tokens, one after the other, were refused to tails since one was let in. */
  private final AtomicInteger refusedInTurn = new AtomicInteger();

  BearerToken(Supplier<String> tokens) {
    this.tokens = tokens;
  }

  /**
   * The header's value.
   *
   * @throws IllegalArgumentException if no header can carry it; the message does not repeat it
   */
  static String headerOf(String token) {
    String stripped = token.strip();
    if (!FORM.matcher(stripped).matches()) {
      throw new IllegalArgumentException(
          "the token is empty, or has spaces or other characters that no token has; copy it again");
    }
    return "Bearer " + stripped;
  }

  /**
   * Whether a call has failed because the supplier has. What runs for long waits for the next
   * token.
   */
  static boolean hasFailed(Failure failure) {
    return failure.code() == ErrorCode.UNAUTHENTICATED && failure.message().startsWith(NO_TOKEN);
  }

  private Known present() {
    String token = tokens.get();
    Known known = last;
    if (known == null || !known.token().equals(token)) {
      known = new Known(token, headerOf(token), new Metadata());
      known.headers().put(AUTHORIZATION, known.header());
      last = known;
    }
    return known;
  }

  /** The token that was shown last, if it is an account's: only those of end users have dots. */
  @Nullable String lastOfAnAccount() {
    Known known = last;
    return known != null && known.token().indexOf('.') < 0 ? known.token() : null;
  }

  /** Asks the supplier whether a request would show this token now. */
  boolean isStill(String token) {
    try {
      return present().token().equals(token);
    } catch (RuntimeException e) {
      LOG.debug("the supplier gave no token; a call of its own asks it again", e);
      return false;
    }
  }

  void tellRefused(String token) {
    if (tokens instanceof TokenSupplier supplier) {
      try {
        supplier.refused(token);
      } catch (RuntimeException e) {
        LOG.warn("the supplier failed when it was told that its token was refused", e);
      }
    }
  }

  /** The same options, for a request that shows this token and not the client's own. */
  CallOptions shownWith(CallOptions options) {
    return options.withOption(OF_CALL, this);
  }

  /**
   * Gives each request its token.
   *
   * @param own for those whose options name none; null if they show none
   */
  static ClientInterceptor interceptor(@Nullable BearerToken own) {
    return new ClientInterceptor() {
      @Override
      public <Q, R> ClientCall<Q, R> interceptCall(
          MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        BearerToken named = options.getOption(OF_CALL);
        BearerToken token = named == null ? own : named;
        return token == null ? next.newCall(method, options) : token.newCall(method, options, next);
      }
    };
  }

  private <Q, R> ClientCall<Q, R> newCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    Sent sent = new Sent();
    ClientCall<Q, R> call = next.newCall(method, options.withCallCredentials(sent));
    boolean isTail = method.getType() == MethodDescriptor.MethodType.SERVER_STREAMING;
    if (!isTail && !(tokens instanceof TokenSupplier)) {
      return call;
    }
    return new ForwardingClientCall.SimpleForwardingClientCall<>(call) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        super.start(new Renewing<>(listener, sent, isTail), headers);
      }
    };
  }

  /** The token of one request. */
  private final class Sent extends CallCredentials {

    /** Null until it is sent. */
    private volatile @Nullable Known value;

    /** Noted before, so that a thousand tails that are refused together count as one. */
    private final int refusedBefore = refusedInTurn.get();

    @Override
    public void applyRequestMetadata(RequestInfo info, Executor executor, MetadataApplier applier) {
      Known present;
      try {
        present = present();
      } catch (RuntimeException e) {
        applier.fail(Status.UNAUTHENTICATED.withDescription(NO_TOKEN + e).withCause(e));
        return;
      }
      value = present;
      applier.apply(present.headers());
    }

    void tellRefused() {
      Known shown = value;
      if (shown != null) {
        BearerToken.this.tellRefused(shown.token());
      }
    }

    void noteLetIn() {
      refusedInTurn.set(0);
    }

    boolean mayTryAnother(boolean wasLetIn) {
      if (!wasLetIn) {
        refusedInTurn.accumulateAndGet(refusedBefore + 1, Math::max);
      }
      return (wasLetIn || refusedBefore < REPLACEMENTS_MAX) && isReplaced();
    }

    private boolean isReplaced() {
      Known shown = value;
      try {
        return shown != null && !present().header().equals(shown.header());
      } catch (RuntimeException e) {
        LOG.warn("the supplier gave no token for a tail whose token has ended", e);
        return true; // The tail opens again, and so asks again.
      }
    }
  }

  /**
   * Tells the supplier of a refusal, and a tail the end of a token that has been replaced as a
   * broken connection.
   */
  private static final class Renewing<R>
      extends ForwardingClientCallListener.SimpleForwardingClientCallListener<R> {

    private final Sent sent;
    private final boolean isTail;
    private boolean wasLetIn;

    Renewing(ClientCall.Listener<R> listener, Sent sent, boolean isTail) {
      super(listener);
      this.isTail = isTail;
      this.sent = sent;
    }

    @Override
    public void onHeaders(Metadata headers) {
      wasLetIn = true;
      sent.noteLetIn();
      super.onHeaders(headers);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      boolean isRefused = status.getCode() == Status.Code.UNAUTHENTICATED;
      if (isRefused) {
        sent.tellRefused();
      }
      if (isRefused && isTail && sent.mayTryAnother(wasLetIn)) {
        super.onClose(Status.UNAVAILABLE.withDescription("the token was replaced"), new Metadata());
      } else {
        super.onClose(status, trailers);
      }
    }
  }
}
