package io.tideline.server.trace;

import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;

/**
 * Gives a Logback pattern " trace=ID" for an event of a traced call, and nothing for any other. It
 * must run in the thread that logs, so not behind an asynchronous appender.
 */
public final class TraceConverter extends ClassicConverter {
  @Override
  public String convert(ILoggingEvent event) {
    Trace trace = Trace.current();
    return trace == null ? "" : " trace=" + trace.id();
  }
}
