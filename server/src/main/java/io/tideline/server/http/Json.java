package io.tideline.server.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.core.util.JsonRecyclerPools;
import java.io.IOException;
import java.io.OutputStream;

/** How JSON is read and written on this port. */
final class Json {

  /** Sets of buffers that are kept for the next call: more than processors work at once. */
  private static final int POOLED_MAX = 16;

  /**
   * Names are the caller's, so none is remembered. Buffers are not kept by thread, for each tail
   * has one.
   */
  static final JsonFactory FACTORY =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .disable(StreamWriteFeature.AUTO_CLOSE_TARGET)
          .disable(StreamWriteFeature.AUTO_CLOSE_CONTENT)
          .disable(StreamWriteFeature.FLUSH_PASSED_TO_STREAM)
          .recyclerPool(JsonRecyclerPools.newBoundedPool(POOLED_MAX))
          .build();

  /** Writes one value. */
  interface Value {
    void writeTo(JsonGenerator json) throws IOException;
  }

  private Json() {}

  /** On one line, in UTF-8. */
  static void write(Value value, OutputStream out) throws IOException {
    try (JsonGenerator json = FACTORY.createGenerator(out)) {
      value.writeTo(json);
    }
  }
}
