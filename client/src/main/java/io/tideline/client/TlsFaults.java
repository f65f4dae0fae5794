package io.tideline.client;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds why TLS has failed in what gRPC tells of a call that got no connection. There the cause is
 * only text, amid a thousand characters about handlers.
 */
final class TlsFaults {

  private TlsFaults() {}

  /** Whether the two sides are set up differently, as opposed to a connection that broke. */
  static boolean isMismatch(String description) {
    return Pattern.compile(
            "NotSslRecordException|CertificateException|PKIX path|trust anchors|No subject alternative|No name matching|Received fatal alert")
        .matcher(description)
        .find();
  }

  /** For people; empty if the description has no fault of TLS. */
  static Optional<String> in(String description) {
    if (description.contains("NotSslRecordException")) {
      return Optional.of("the node answers in plain text; it is open, or this is another port");
    }
    if (description.contains("PKIX path building failed")
        || description.contains("does not chain with any of the trust anchors")) {
      return Optional.of("the node's certificate is not signed by a CA that is trusted here");
    }
    Matcher fault =
        Pattern.compile("SSL\\w*Exception: (.*?)(?= Caused by:| ?}|$)").matcher(description);
    if (!fault.find()) {
      return Optional.empty();
    }
    String text = fault.group(1);
    return Optional.of(
        text.contains("Received fatal alert")
            ? "the node refuses this client's certificate, or wants one; its log may say why: "
                + text
            : text);
  }
}
