package io.tideline.server.http;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.Any;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** A gRPC status as the Connect protocol tells it (connectrpc.com/docs/protocol#error-codes). */
final class ConnectErrors {

  static final String CONTENT_TYPE = "application/json";

  private static final long MILLIS_PER_SECOND = 1_000;

  private ConnectErrors() {}

  /** Makes the error the whole response. */
  static void respond(Exchange exchange, Status status, Metadata trailers) throws IOException {
    HttpFields.Mutable headers = exchange.respond(httpStatus(status.getCode()), CONTENT_TYPE);
    Headers.tell(trailers, Headers.TRAILER_PREFIX, headers::add);
    addHints(status, trailers, headers);
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    Json.write(json(status, trailers), body);
    exchange.refuse(body.toByteArray());
  }

  /** What HTTP has headers of its own for. */
  static void addHints(Status status, Metadata trailers, HttpFields.Mutable headers) {
    if (status.getCode() == Status.Code.UNAUTHENTICATED) {
      headers.put("WWW-Authenticate", "Bearer");
    }
    String millis = trailers.get(ErrorMapper.PUSHBACK);
    if (millis != null) {
      headers.put("Retry-After", Math.ceilDiv(Long.parseLong(millis), MILLIS_PER_SECOND));
    }
  }

  static Json.Value json(Status status, Metadata trailers) {
    List<Any> details = StatusProto.fromStatusAndTrailers(status, trailers).getDetailsList();
    return json -> {
      json.writeStartObject();
      json.writeStringField("code", name(status.getCode()));
      json.writeStringField("message", Objects.requireNonNullElse(status.getDescription(), ""));
      if (!details.isEmpty()) {
        json.writeArrayFieldStart("details");
        for (Any detail : details) {
          write(detail, json);
        }
        json.writeEndArray();
      }
      json.writeEndObject();
    };
  }

  private static void write(Any detail, JsonGenerator json) throws IOException {
    String url = detail.getTypeUrl();
    byte[] value = detail.getValue().toByteArray();
    json.writeStartObject();
    json.writeStringField("type", url.substring(url.lastIndexOf('/') + 1));
    json.writeStringField("value", Base64.getEncoder().withoutPadding().encodeToString(value));
    if (detail.is(ErrorDetail.class)) {
      json.writeFieldName("debug");
      JsonReply.of(ErrorDetail.getDescriptor(), value).writeTo(json);
    }
    json.writeEndObject();
  }

  private static String name(Status.Code code) {
    return code == Status.Code.CANCELLED ? "canceled" : code.name().toLowerCase(Locale.ROOT);
  }

  static int httpStatus(Status.Code code) {
    return switch (code) {
      case OK -> 200;
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
      case UNAUTHENTICATED -> 401;
      case PERMISSION_DENIED -> 403;
      case NOT_FOUND -> 404;
      case ALREADY_EXISTS, ABORTED -> 409;
      case RESOURCE_EXHAUSTED -> 429;
      case CANCELLED -> 499;
      case UNKNOWN, INTERNAL, DATA_LOSS -> 500;
      case UNIMPLEMENTED -> 501;
      case UNAVAILABLE -> 503;
      case DEADLINE_EXCEEDED -> 504;
    };
  }

  /** Answers a request that has not become a call. */
  static void refuse(int status, Failure why, Response response, Callback done, Untaken untaken)
      throws IOException {
    HttpCall.End end = HttpCall.End.of(why);
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    Json.write(json(end.status(), end.trailers()), body);
    response.setStatus(status);
    response.getHeaders().put("Content-Type", CONTENT_TYPE);
    addHints(end.status(), end.trailers(), response.getHeaders());
    untaken.send(body.toByteArray(), response, done);
  }
}
