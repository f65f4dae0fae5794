package io.tideline.client;

import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.tideline.proto.pem.PemReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSessionContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS for the connections of one client, each with the files as they are at that moment. A client
 * without TLS does not load this class.
 *
 * <p>Thread-safe.
 */
final class ClientTls extends SslContext {

  private static final Logger LOG = LoggerFactory.getLogger(ClientTls.class);

  private final TlsOptions options;

  // Guarded by this: the last files that could be used, what they make, and the last complaint.
  private List<ByteBuffer> contents;
  private SslContext context;
  private String told = "";

  /**
   * @throws IllegalArgumentException if a file is missing or damaged
   */
  ClientTls(TlsOptions options) {
    this.options = options;
    this.contents = read(options);
    this.context = build(options);
  }

  NettyChannelBuilder secure(NettyChannelBuilder channel) {
    return channel.sslContext(this);
  }

  private static List<ByteBuffer> read(TlsOptions options) {
    List<ByteBuffer> contents = new ArrayList<>();
    for (Path file : new Path[] {options.caFile(), options.certificateFile(), options.keyFile()}) {
      if (file != null) {
        contents.add(read(file, ByteBuffer::wrap));
      }
    }
    return contents;
  }

  private static <T> T read(Path file, Function<byte[], T> parser) {
    try {
      return parser.apply(Files.readAllBytes(file));
    } catch (IOException e) {
      String why = Files.notExists(file) ? "does not exist" : "cannot be read: " + e;
      throw new IllegalArgumentException(file + " " + why, e);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(file + " " + e.getMessage(), e);
    }
  }

  /** With the JDK's TLS: the client for applications has no other. */
  private static SslContext build(TlsOptions options) {
    SslContextBuilder builder =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
    Path ca = options.caFile();
    Path certificate = options.certificateFile();
    Path key = options.keyFile();
    if (ca != null) {
      builder.trustManager(read(ca, PemReader::certificates));
    }
    if (certificate != null && key != null) {
      builder.keyManager(
          read(key, bytes -> PemReader.privateKey(PemReader.text(bytes))),
          read(certificate, PemReader::certificates));
    }
    try {
      return builder.build();
    } catch (SSLException e) {
      throw new IllegalArgumentException("the files for TLS cannot be used: " + e.getMessage(), e);
    }
  }

  private synchronized SslContext present() {
    try {
      List<ByteBuffer> now = read(options);
      if (!now.equals(contents)) {
        context = build(options);
        contents = now;
      }
      told = "";
    } catch (IllegalArgumentException e) {
      String why = String.valueOf(e.getMessage());
      if (!why.equals(told)) {
        LOG.warn("going on with the old files for TLS: {}", why);
      }
      told = why;
    }
    return context;
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator) {
    return present().newEngine(allocator);
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
    return present().newEngine(allocator, host, port);
  }

  @Override
  public boolean isClient() {
    return true;
  }

  @Override
  public synchronized List<String> cipherSuites() {
    return context.cipherSuites();
  }

  @Override
  @SuppressWarnings("deprecation") // The type; gRPC asks for it all the same.
  public synchronized io.netty.handler.ssl.ApplicationProtocolNegotiator
      applicationProtocolNegotiator() {
    return context.applicationProtocolNegotiator();
  }

  @Override
  public synchronized SSLSessionContext sessionContext() {
    return context.sessionContext();
  }
}
