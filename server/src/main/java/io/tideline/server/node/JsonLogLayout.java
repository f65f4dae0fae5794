package io.tideline.server.node;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import io.tideline.server.service.rpc.InboundBudget;
import io.tideline.server.text.Controls;
import io.tideline.server.trace.Trace;
import java.io.IOException;
import java.io.StringWriter;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Writes an event as one line of JSON. Trace and account are those of the call that the thread
 * works for, so it must run in the thread that logs.
 */
final class JsonLogLayout extends LayoutBase<ILoggingEvent> {

  /** ASCII is the same in every locale's encoding. */
  private static final JsonFactory JSON =
      JsonFactory.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /** The placeholders of a message. All code names a partition as "partition {}". */
  private static final Pattern PLACEHOLDER = Pattern.compile("(\\bpartition )?\\{}");

  private final String nodeId;

  JsonLogLayout(String nodeId) {
    this.nodeId = nodeId;
  }

  @Override
  public String doLayout(ILoggingEvent event) {
    StringWriter line = new StringWriter();
    try (JsonGenerator json = JSON.createGenerator(line)) {
      write(event, json);
    } catch (IOException e) {
      throw new AssertionError("writing to memory failed", e);
    }
    return Controls.escape(line.toString()) + "\n";
  }

  private void write(ILoggingEvent event, JsonGenerator json) throws IOException {
    json.writeStartObject();
    json.writeStringField("time", TIME.format(event.getInstant()));
    json.writeStringField("level", event.getLevel().toString());
    json.writeStringField("node", nodeId);
    json.writeStringField("logger", event.getLoggerName());
    json.writeStringField("thread", event.getThreadName());
    json.writeStringField("message", event.getFormattedMessage());
    Trace trace = Trace.current();
    if (trace != null) {
      json.writeStringField("trace_id", trace.id());
    }
    String account = InboundBudget.currentAccount();
    if (account != null) {
      json.writeStringField("account", account);
    }
    Number partition = partitionOf(event);
    if (partition != null) {
      json.writeNumberField("partition", partition.longValue());
    }
    if (event.getThrowableProxy() != null) {
      json.writeStringField("stack_trace", ThrowableProxyUtil.asString(event.getThrowableProxy()));
    }
    json.writeEndObject();
  }

  /** The first that the message names. */
  private static @Nullable Number partitionOf(ILoggingEvent event) {
    Object[] arguments = event.getArgumentArray();
    if (arguments == null || event.getMessage() == null) {
      return null;
    }
    Matcher placeholder = PLACEHOLDER.matcher(event.getMessage());
    for (int i = 0; i < arguments.length && placeholder.find(); i++) {
      if (placeholder.group(1) != null && arguments[i] instanceof Number id) {
        return id;
      }
    }
    return null;
  }
}
