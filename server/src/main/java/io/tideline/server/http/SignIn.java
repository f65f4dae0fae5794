package io.tideline.server.http;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_IMPLEMENTED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.hash.Hashing;
import io.grpc.Attributes;
import io.tideline.server.access.Caller;
import io.tideline.server.access.Session;
import io.tideline.server.access.Sessions;
import io.tideline.server.service.error.Failure;
import java.util.List;
import java.util.Objects;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * {@link Sessions} in HTTP. A POST with a token begins one: the answer sets the cookie, and has the
 * proof that the page then sends as a header. A DELETE ends it. Only the node's own pages may do
 * either.
 */
final class SignIn {

  /** At the root: the cookie holds for the directory of this path, wherever a proxy puts that. */
  static final String PATH = "/session";

  private static final String PROOF = "Tideline-Session";

  private final Origins origins;
  private final Untaken untaken;

  SignIn(Origins origins, Untaken untaken) {
    this.origins = origins;
    this.untaken = untaken;
  }

  /**
   * Who calls from a page, unless the call has a token. Null if the connection's certificate is to
   * tell.
   */
  @Nullable Caller callerOf(Request request, Sessions sessions) {
    String origin = request.getHeaders().get(HttpHeader.ORIGIN);
    if (origin == null || !origins.isOwn(origin, request)) {
      return null;
    }
    String proof = request.getHeaders().get(PROOF);
    return proof == null ? null : sessions.identify(proof, cookies(request, origin), origin);
  }

  void answer(Sessions sessions, Request request, Response response, Callback done) {
    String origin = request.getHeaders().get(HttpHeader.ORIGIN);
    if (origin == null || !origins.isOwn(origin, request)) {
      throw Failure.of(
              ERROR_REASON_PERMISSION_DENIED,
              "only this node's console has sessions; send a token with each call instead")
          .withField("Origin")
          .toException();
    }
    if (!sessions.areOffered()) {
      throw Failure.of(ERROR_REASON_NOT_IMPLEMENTED, "this node is open, so nobody signs in")
          .toException();
    }
    Attributes connection = Exchange.attributes(request, null);
    String body;
    if (request.getMethod().equals("POST")) {
      String token = request.getHeaders().get(HttpHeader.AUTHORIZATION);
      Session session = sessions.signIn(Objects.requireNonNullElse(token, ""), origin, connection);
      setCookie(origin, session.cookie(), Sessions.LIFETIME.toSeconds(), response);
      body = "{\"proof\":\"" + session.proof() + "\"}";
    } else {
      if (callerOf(request, sessions) instanceof Caller.SignedIn(Session session)) {
        sessions.signOut(session, connection);
      }
      setCookie(origin, "", 0, response);
      body = "{}";
    }
    response.setStatus(HttpStatus.OK_200);
    response
        .getHeaders()
        .put(HttpHeader.CONTENT_TYPE, Codec.JSON.unaryType())
        .put(HttpHeader.CACHE_CONTROL, "no-store");
    untaken.send(body.getBytes(UTF_8), response, done);
  }

  private static void setCookie(String origin, String value, long seconds, Response response) {
    response
        .getHeaders()
        .put(
            HttpHeader.SET_COOKIE,
            cookieName(origin)
                + "="
                + value
                + "; Max-Age="
                + seconds
                + "; Secure; HttpOnly; SameSite=Strict");
  }

  /**
   * Not by Jetty's parser, which refuses a request for what other programs of the host have set.
   */
  private static List<String> cookies(Request request, String origin) {
    String start = cookieName(origin) + "=";
    return request.getHeaders().getValuesList(HttpHeader.COOKIE).stream()
        .flatMap(Splitter.on(';').trimResults()::splitToStream)
        .filter(cookie -> cookie.startsWith(start))
        .map(cookie -> cookie.substring(start.length()))
        .toList();
  }

  /** Nodes on several ports of one host share the browser's cookies, so each has its own name. */
  private static String cookieName(String origin) {
    return "__Secure-tideline-"
        + Hashing.sha256().hashString(origin, UTF_8).toString().substring(0, 12);
  }
}
