package io.tideline.server.tablestore.http;

import io.tideline.server.http.AdapterRequest;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import io.tideline.server.tablestore.wire.OtsCode;
import io.tideline.server.tablestore.wire.OtsException;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The headers of a request that its signature covers, and the signature. */
final class OtsHeaders {

  static final String ACCESS_KEY_ID = "x-ots-accesskeyid";
  static final String API_VERSION = "x-ots-apiversion";
  static final String CONTENT_MD5 = "x-ots-contentmd5";
  static final String CONTENT_TYPE = "x-ots-contenttype";
  static final String DATE = "x-ots-date";
  static final String INSTANCE = "x-ots-instancename";
  static final String REQUEST_COMPRESSION = "x-ots-request-compress-type";
  static final String REQUEST_ID = "x-ots-requestid";
  static final String REQUEST_SIZE = "x-ots-request-compress-size";
  static final String RESPONSE_COMPRESSION = "x-ots-response-compress-type";
  static final String RESPONSE_SIZE = "x-ots-response-compress-size";
  static final String SIGNATURE = "x-ots-signature";
  static final String SIGNATURE_V4 = "x-ots-signaturev4";
  static final String SIGN_DATE = "x-ots-signdate";
  static final String SIGN_REGION = "x-ots-signregion";
  static final String STS_TOKEN = "x-ots-ststoken";
  static final String TRACE_ID = "x-ots-sdk-traceid";

  static final String PREFIX = "x-ots-";

  private final SortedMap<String, String> values = new TreeMap<>();
  private @Nullable String repeated;

  OtsHeaders(AdapterRequest request) {
    request.forEachHeader(
        (name, value) -> {
          if (name.startsWith(PREFIX) && values.put(name, value.strip()) != null) {
            repeated = name;
          }
        });
  }

  SortedMap<String, String> all() {
    return values;
  }

  @Nullable String get(String name) {
    return values.get(name);
  }

  String require(String name) {
    String value = values.get(name);
    if (value == null) {
      throw new OtsException(OtsCode.MISSING_HEADER, "Missing header: '" + name + "'.");
    }
    return value;
  }

  void requireNoneTwice() {
    if (repeated != null) {
      throw OtsException.invalid("Duplicated header: '" + shown(repeated) + "'.");
    }
  }

  static OtsException wrong(String name, String value, String form) {
    return OtsException.invalid(
        "Invalid " + name + ": '" + shown(value) + "'. It must be " + form + ".");
  }

  /** A caller's text, short enough for an error. */
  static String shown(String text) {
    return Texts.shorten(text, Limits.ERROR_VALUE_CHARS_MAX);
  }
}
