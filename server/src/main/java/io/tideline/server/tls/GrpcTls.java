package io.tideline.server.tls;

import io.netty.handler.codec.http2.Http2SecurityUtil;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import javax.net.ssl.SSLContext;

/** A node's contexts as gRPC takes them. */
public final class GrpcTls {

  private GrpcTls() {}

  /** For the gRPC port. TLS 1.2 is for older phones, with the ciphers that HTTP/2 allows. */
  public static SslContext server(NodeTls tls) {
    return http2(tls.serverContext(), false, ClientAuth.OPTIONAL, "TLSv1.3", "TLSv1.2");
  }

  /** For a call to another node. */
  static SslContext client(SSLContext context) {
    return http2(context, true, ClientAuth.NONE, "TLSv1.3");
  }

  private static SslContext http2(
      SSLContext context, boolean isClient, ClientAuth certificates, String... protocols) {
    return new JdkSslContext(
        context,
        isClient,
        Http2SecurityUtil.CIPHERS,
        SupportedCipherSuiteFilter.INSTANCE,
        new ApplicationProtocolConfig(
            ApplicationProtocolConfig.Protocol.ALPN,
            ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
            ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
            ApplicationProtocolNames.HTTP_2),
        certificates,
        protocols,
        false);
  }
}
