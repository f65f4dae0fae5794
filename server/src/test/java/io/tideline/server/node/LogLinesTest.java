package io.tideline.server.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.joran.spi.JoranException;
import io.grpc.Context;
import io.tideline.server.trace.Trace;
import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class LogLinesTest {

  private static final String TRACE_ID = "5c1e0f7a9b3d42e68a0c7d19f2b4e653";

  private final LoggerContext context = new LoggerContext();
  private final Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);

  @BeforeEach
  void configure() throws JoranException {
    JoranConfigurator configurator = new JoranConfigurator();
    configurator.setContext(context);
    configurator.doConfigure(ServerLogging.class.getResource("logback-node.xml"));
  }

  private String encode(ILoggingEvent event) {
    var console = (OutputStreamAppender<ILoggingEvent>) root.getAppender("console");
    return new String(console.getEncoder().encode(event), UTF_8);
  }

  private String encodeTraced(ILoggingEvent event) throws Exception {
    return Trace.parse("00-" + TRACE_ID + "-1d7e3a90c4b2f658-01")
        .addedTo(Context.ROOT)
        .call(() -> encode(event));
  }

  @Test
  void textNamesTheTrace() throws Exception {
    assertThat(encodeTraced(new LoggingEvent("", root, Level.INFO, "done", null, null)))
        .endsWith("done trace=" + TRACE_ID + "\n");
  }

  @Test
  void jsonIsOneLineWithAllThatIsKnown() throws Exception {
    ServerLogging.useJson(context, "n1");
    Object[] arguments = {"\"天\"\n\u001b", 7L};
    LoggingEvent event =
        new LoggingEvent(
            "", root, Level.WARN, "{} is in partition {}", new IOException("full"), arguments);
    event.setInstant(Instant.EPOCH);
    event.setThreadName("t");

    assertThat(encodeTraced(event))
        .hasLineCount(1)
        .startsWith(
            """
            {"time":"1970-01-01T00:00:00.000Z","level":"WARN","node":"n1","logger":"ROOT","thread":"t",\
            "message":"\\"\\u5929\\"\\n\\u001B is in partition 7","trace_id":"%s","partition":7,\
            "stack_trace":"java.io.IOException: full\\n\\tat\
            """
                .formatted(TRACE_ID))
        .endsWith("\"}\n");
  }

  @Test
  void quotedTextCannotSteerATerminalOrForgeAnEvent() {
    String name = "a\u001b[2J\u202e\nforged";
    Exception failure = new IOException("no " + name, new IOException("cause\nforged"));
    ILoggingEvent event =
        new LoggingEvent("", root, Level.WARN, "timeline {} is hot", failure, new Object[] {name});

    String logged = encode(event);

    assertThat(logged)
        .contains("timeline a\\u001b[2J\\u202e\\nforged is hot\n", "\n\tat ")
        .doesNotContain("\u001b", "\u202e", "\nforged");
  }
}
