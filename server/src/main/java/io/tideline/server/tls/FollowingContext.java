package io.tideline.server.tls;

import java.security.SecureRandom;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * A context that makes each connection with the one that counts at that moment.
 *
 * <p>Exchanging key and trust managers within one context would not do. A handshake could get the
 * old certificate and the new key. And a session that is resumed asks no manager: the holder of a
 * certificate whose CA was dropped would still come in.
 */
final class FollowingContext extends SSLContext {

  FollowingContext(Supplier<SSLContext> present) {
    super(new Spi(present), present.get().getProvider(), "TLS");
  }

  private static final class Spi extends SSLContextSpi {

    private final Supplier<SSLContext> present;

    Spi(Supplier<SSLContext> present) {
      this.present = present;
    }

    @Override
    protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random) {
      throw new IllegalStateException("this context has the node's keys, and takes no others");
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
      return present.get().createSSLEngine();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
      return present.get().createSSLEngine(host, port);
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
      return present.get().getSocketFactory();
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
      return present.get().getServerSocketFactory();
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
      return present.get().getServerSessionContext();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
      return present.get().getClientSessionContext();
    }

    @Override
    protected SSLParameters engineGetDefaultSSLParameters() {
      return present.get().getDefaultSSLParameters();
    }

    @Override
    protected SSLParameters engineGetSupportedSSLParameters() {
      return present.get().getSupportedSSLParameters();
    }
  }
}
