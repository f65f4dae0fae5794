package io.tideline.server.http;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_IMPLEMENTED;

import io.tideline.server.console.BrowserRules;
import io.tideline.server.console.ConsoleAddress;
import io.tideline.server.console.ConsoleFiles;
import io.tideline.server.service.error.Failure;
import java.io.IOException;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Sends the console's files to whoever asks: they are the same on every node. */
final class ConsolePages {

  static final String PATH = ConsoleAddress.PATH;

  private static final byte[] NOTHING = {};

  private final ConsoleFiles files = new ConsoleFiles(ConsolePages.class.getClassLoader());
  private final Untaken untaken = new Untaken(FrontDoor.UNTAKEN_MAX);

  /** To a relative address, which also holds below a path of a proxy. */
  void redirect(Request request, Response response, Callback done) {
    response.setStatus(HttpStatus.FOUND_302);
    response.getHeaders().put(HttpHeader.LOCATION, PATH.substring(1));
    untaken.send(NOTHING, response, done);
  }

  void send(Request request, Response response, Callback done) throws IOException {
    String path = request.getHttpURI().getPath();
    ConsoleFiles.File file =
        files.find(path.equals(PATH) ? ConsoleFiles.INDEX : path.substring(PATH.length()));
    if (file == null) {
      Failure unknown =
          Failure.of(
                  ERROR_REASON_NOT_IMPLEMENTED,
                  "the console has no " + FrontDoor.shown(path) + "; open " + PATH)
              .withValue(path);
      ConnectErrors.refuse(HttpStatus.NOT_FOUND_404, unknown, response, done, untaken);
      return;
    }
    HttpFields.Mutable headers = response.getHeaders();
    BrowserRules.HEADERS.forEach(headers::put);
    headers
        .put("Content-Security-Policy", file.policy())
        .put(HttpHeader.ETAG, file.etag())
        .put(HttpHeader.CONTENT_LENGTH, file.bytes().length);
    // Also in a list, or as the weak tag that a compressing proxy makes of it.
    String kept = request.getHeaders().get(HttpHeader.IF_NONE_MATCH);
    if (kept != null && kept.contains(file.etag())) {
      response.setStatus(HttpStatus.NOT_MODIFIED_304);
      untaken.send(NOTHING, response, done);
    } else {
      headers.put(HttpHeader.CONTENT_TYPE, file.contentType());
      untaken.send(file.bytes(), response, done);
    }
  }
}
