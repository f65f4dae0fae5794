package io.tideline.server.http;

import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.internal.HttpConnection;

/**
 * HTTP/1.1 with a limit on the number of headers. Jetty limits only their bytes, and a header of
 * three bytes takes seventy of heap: a stranger who never ends them would hold 200 KiB with each
 * connection. In HTTP/2 each counts as 32 bytes at least.
 */
final class FewHeaders extends HttpConnectionFactory {

  /** A browser behind two proxies sends thirty. */
  static final int HEADERS_MAX = 64;

  FewHeaders(HttpConfiguration configuration) {
    super(configuration);
  }

  @Override
  public Connection newConnection(Connector connector, EndPoint endPoint) {
    return configure(
        new Counting(getHttpConfiguration(), connector, endPoint), connector, endPoint);
  }

  private static final class Counting extends HttpConnection {

    Counting(HttpConfiguration configuration, Connector connector, EndPoint endPoint) {
      super(configuration, connector, endPoint);
    }

    @Override
    protected RequestHandler newRequestHandler() {
      return new RequestHandler() {
        private int count;

        @Override
        public void messageBegin() {
          count = 0;
          super.messageBegin();
        }

        @Override
        public void parsedHeader(HttpField field) {
          countOne();
          super.parsedHeader(field);
        }

        @Override
        public void parsedTrailer(HttpField field) {
          countOne();
          super.parsedTrailer(field);
        }

        private void countOne() {
          if (++count > HEADERS_MAX) {
            throw new HttpException.RuntimeException(
                HttpStatus.REQUEST_HEADER_FIELDS_TOO_LARGE_431,
                "more than " + HEADERS_MAX + " headers");
          }
        }
      };
    }
  }
}
