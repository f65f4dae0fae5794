package io.tideline.server.http;

import io.tideline.server.tls.NodeTls;
import org.eclipse.jetty.alpn.server.ALPNServerConnectionFactory;
import org.eclipse.jetty.http2.server.AbstractHTTP2ServerConnectionFactory;
import org.eclipse.jetty.http2.server.HTTP2CServerConnectionFactory;
import org.eclipse.jetty.http2.server.HTTP2ServerConnectionFactory;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.DetectorConnectionFactory;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.SslConnectionFactory;

/** HTTP/1.1 and HTTP/2, in plain text or in TLS, with what a connection may hold. */
final class Protocols {

  /** Calls at once on a connection of HTTP/2: a proxy in front has many, a browser few. */
  private static final int STREAMS_MAX = 128;

  /** What a connection of HTTP/2 may send before it is read: the protocol's own default. */
  private static final int WINDOW_BYTES = 65_535;

  private Protocols() {}

  /** The first is what a connection begins with. */
  static ConnectionFactory[] of(HttpPort.Settings settings) {
    NodeTls tls = settings.tls();
    HttpConfiguration http = configuration();
    HttpConnectionFactory first = new FewHeaders(http);
    if (tls == null) {
      return new ConnectionFactory[] {first, bounded(new HTTP2CServerConnectionFactory(http))};
    }
    ALPNServerConnectionFactory choice = new ALPNServerConnectionFactory("h2", "http/1.1");
    choice.setDefaultProtocol(first.getProtocol());
    SslConnectionFactory secure = new TlsConnections(tls, choice.getProtocol());
    ConnectionFactory second = bounded(new HTTP2ServerConnectionFactory(http));
    // What is not TLS goes on to the next in the list.
    return settings.takesPlainText()
        ? new ConnectionFactory[] {new DetectorConnectionFactory(secure), first, choice, second}
        : new ConnectionFactory[] {secure, choice, second, first};
  }

  /** As {@link #of}, without HTTP/2 and TLS 1.3. */
  static ConnectionFactory[] firstOnly(HttpPort.Settings settings) {
    NodeTls tls = settings.tls();
    HttpConnectionFactory first = new FewHeaders(configuration());
    if (tls == null) {
      return new ConnectionFactory[] {first};
    }
    SslConnectionFactory secure = new TlsConnections(tls, first.getProtocol());
    // In 1.3 a session ticket follows the handshake. The Apache HttpCore 4.3 in adapters' clients
    // overlooks a reply that arrives together with it, and waits until its timeout.
    secure.getSslContextFactory().setIncludeProtocols("TLSv1.2");
    return new ConnectionFactory[] {
      settings.takesPlainText() ? new DetectorConnectionFactory(secure) : secure, first
    };
  }

  private static HttpConfiguration configuration() {
    HttpConfiguration http = new HttpConfiguration();
    http.setSendServerVersion(false);
    http.setRequestHeaderSize(HttpPort.HEADER_BYTES_MAX);
    // A cache of headers would be most of a connection's memory.
    http.setHeaderCacheSize(0);
    // Direct buffers are Netty's: it counts on having all that the JVM allows.
    http.setUseInputDirectByteBuffers(false);
    http.setUseOutputDirectByteBuffers(false);
    return http;
  }

  private static ConnectionFactory bounded(AbstractHTTP2ServerConnectionFactory second) {
    second.setMaxConcurrentStreams(STREAMS_MAX);
    second.setInitialSessionRecvWindow(WINDOW_BYTES);
    second.setInitialStreamRecvWindow(WINDOW_BYTES);
    second.setConnectProtocolEnabled(false);
    return second;
  }
}
