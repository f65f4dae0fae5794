package io.tideline.server.http;

import com.google.protobuf.Descriptors.MethodDescriptor;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tideline.server.service.error.Limits;
import java.io.IOException;
import java.util.Objects;
import org.eclipse.jetty.http.HttpFields;
import org.jspecify.annotations.Nullable;

/** Connect's unary calls: the bodies are the messages, and an error has an HTTP status. */
final class UnaryDialect implements Dialect {

  private final Exchange exchange;
  private final MethodDescriptor method;
  private final Codec codec;

  // Kept until the end, which decides the status.
  private Metadata headers = new Metadata();
  private byte @Nullable [] reply;

  UnaryDialect(Exchange exchange, MethodDescriptor method, Codec codec) {
    this.exchange = exchange;
    this.method = method;
    this.codec = codec;
  }

  @Override
  public byte[] request(HttpMemory.Share memory) throws IOException {
    RequestBody body = exchange.body(method, Limits.REQUEST_BYTES_MAX, memory);
    return body.toWire(codec, method.getInputType(), body.read());
  }

  @Override
  public void begin(Metadata given) {
    headers = given;
  }

  @Override
  public void reply(byte[] wire) {
    reply = wire;
  }

  @Override
  public void end(Status status, Metadata trailers) throws IOException {
    if (!status.isOk()) {
      ConnectErrors.respond(exchange, status, trailers);
      return;
    }
    byte[] wire = Objects.requireNonNull(reply, "the call ended well without a reply");
    HttpFields.Mutable fields = exchange.respond(200, codec.unaryType());
    Headers.tell(headers, "", fields::add);
    Headers.tell(trailers, Headers.TRAILER_PREFIX, fields::add);
    codec.write(method.getOutputType(), wire, exchange.out());
    exchange.finish();
  }
}
