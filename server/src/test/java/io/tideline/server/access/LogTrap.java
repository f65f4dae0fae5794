package io.tideline.server.access;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.tideline.server.node.ServerLogging;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;
import org.slf4j.LoggerFactory;

/**
 * Takes all that is logged in this JVM, as on a node whose operator has set the root logger to
 * TRACE.
 */
final class LogTrap implements AutoCloseable {
  private final LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
  private final Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
  private final Map<Logger, Level> levels = new HashMap<>();
  private final List<Appender<ILoggingEvent>> appenders = new ArrayList<>();
  private final Queue<String> events = new ConcurrentLinkedQueue<>();

  /** Without a lock: the arguments of an event may take theirs when they are printed. */
  private final Appender<ILoggingEvent> appender =
      new UnsynchronizedAppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          events.add(
              "%s %s: %s %s"
                  .formatted(
                      event.getLevel(),
                      event.getLoggerName(),
                      event.getFormattedMessage(),
                      ThrowableProxyUtil.asString(event.getThrowableProxy())));
        }
      };

  /** gRPC's own events. The command line passes them on from INFO, whatever Logback is told. */
  private final Handler handler =
      new Handler() {
        @Override
        public void publish(LogRecord event) {
          events.add(new SimpleFormatter().format(event));
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
      };

  LogTrap() {
    context.getLoggerList().forEach(logger -> levels.put(logger, logger.getLevel()));
    root.iteratorForAppenders().forEachRemaining(appenders::add);
    appenders.forEach(root::detachAppender);
    appender.start();
    root.addAppender(appender);
    root.setLevel(Level.TRACE);
    ServerLogging.keepTrafficOut(context);
    java.util.logging.Logger.getLogger("").addHandler(handler);
  }

  List<String> events() {
    return List.copyOf(events);
  }

  @Override
  public void close() {
    java.util.logging.Logger.getLogger("").removeHandler(handler);
    context.getLoggerList().forEach(logger -> logger.setLevel(levels.get(logger)));
    root.detachAppender(appender);
    appenders.forEach(root::addAppender);
  }
}
