package io.tideline.server.node;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.joran.spi.JoranException;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.LiveConfig;
import io.tideline.server.config.NodeConfig;
import java.net.URL;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * Turns on a node's log, whatever program it runs in: the command line is quiet, a node is not. A
 * file given with {@code -Dlogback.configurationFile} stays in force, but see {@link
 * #keepTrafficOut}.
 */
public final class ServerLogging {

  private static final String CONFIGURATION = "logback-node.xml";

  /** Below INFO these libraries log the headers and bytes of calls: tokens and content. */
  private static final List<String> TRAFFIC_LOGGERS =
      List.of("io.grpc", "io.netty", "org.apache.hc", "org.eclipse.jetty");

  private ServerLogging() {}

  static void install(NodeConfig config) {
    if (!(LoggerFactory.getILoggerFactory() instanceof LoggerContext context)) {
      return;
    }
    if (System.getProperty("logback.configurationFile") != null) {
      keepTrafficOut(context);
      return;
    }
    URL configuration = ServerLogging.class.getResource(CONFIGURATION);
    if (configuration == null) {
      throw new IllegalStateException(CONFIGURATION + " is missing from the server's jar");
    }
    context.reset();
    JoranConfigurator configurator = new JoranConfigurator();
    configurator.setContext(context);
    try {
      configurator.doConfigure(configuration);
    } catch (JoranException e) {
      throw new IllegalStateException(CONFIGURATION + " in the server's jar is broken", e);
    }
    if (config.text(ConfigKey.LOGGING_FORMAT).equals("json")) {
      useJson(context, config.text(ConfigKey.NODE_ID));
      // The JVM would print them as text.
      Thread.setDefaultUncaughtExceptionHandler(
          (_, e) ->
              context.getLogger(ServerLogging.class).error("a thread has ended by a defect", e));
    }
  }

  /** Of a context that has the node's own configuration. */
  static void useJson(LoggerContext context, String nodeId) {
    var console =
        (OutputStreamAppender<ILoggingEvent>)
            context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender("console");
    ((LayoutWrappingEncoder<ILoggingEvent>) console.getEncoder())
        .setLayout(new JsonLogLayout(nodeId));
  }

  /** Applies {@code logging.level} to the node's own loggers; those of libraries keep theirs. */
  static void follow(LiveConfig live) {
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      Logger own = context.getLogger("io.tideline");
      Level configured = own.getLevel();
      live.follow(
          config -> own.setLevel(Level.toLevel(config.text(ConfigKey.LOGGING_LEVEL), configured)));
    }
  }

  /**
   * Keeps a root logger at DEBUG or TRACE from writing what callers send. Loggers that were given a
   * level by their names keep it.
   */
  public static void keepTrafficOut(LoggerContext context) {
    for (String name : TRAFFIC_LOGGERS) {
      Logger logger = context.getLogger(name);
      if (logger.getLevel() == null && logger.isDebugEnabled()) {
        logger.setLevel(Level.INFO);
      }
    }
  }
}
