package io.tideline.server.trace;

import io.grpc.Context;
import io.grpc.Metadata;
import java.util.Iterator;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A valid {@code traceparent} of W3C Trace Context. Its texts are safe to log. */
public final class Trace {

  public static final Metadata.Key<String> HEADER =
      Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER);

  private static final Context.Key<Trace> CURRENT = Context.key("tideline-trace");

  /** Version, trace id, parent id, flags, and what a later version adds. */
  private static final Pattern TRACEPARENT =
      Pattern.compile(
          "[ \\t]*+(?!ff)([0-9a-f]{2})-(?!0{32})([0-9a-f]{32})-(?!0{16})([0-9a-f]{16})-([0-9a-f]{2})"
              + "(-.*+)?[ \\t]*+");

  private static final String VERSION = "00";

  private final String id;
  private final String traceparent;

  private Trace(String id, String traceparent) {
    this.id = id;
    this.traceparent = traceparent;
  }

  /** Null if it is invalid. Of a later version, only the fields of version 00 are kept. */
  public static @Nullable Trace parse(String traceparent) {
    Matcher fields = TRACEPARENT.matcher(traceparent);
    if (!fields.matches() || (fields.group(1).equals(VERSION) && fields.group(5) != null)) {
      return null;
    }
    String id = fields.group(2);
    return new Trace(id, String.join("-", VERSION, id, fields.group(3), fields.group(4)));
  }

  /** Null unless the headers have exactly one {@code traceparent}, and it is valid. */
  public static @Nullable Trace of(Metadata headers) {
    Iterable<String> all = headers.getAll(HEADER);
    if (all == null) {
      return null;
    }
    Iterator<String> given = all.iterator();
    String first = given.next();
    return given.hasNext() ? null : parse(first);
  }

  /** Null if the context's call has no trace. */
  public static @Nullable Trace of(Context context) {
    return CURRENT.get(context);
  }

  /** That of the call which this thread works for; null if there is none. */
  public static @Nullable Trace current() {
    return CURRENT.get();
  }

  /** The id of the {@link #current} trace; empty if there is none. */
  public static String currentId() {
    Trace trace = current();
    return trace == null ? "" : trace.id;
  }

  /** Has a task for another thread keep the current trace, but not the call's deadline or end. */
  public static Runnable carried(Runnable task) {
    Trace trace = current();
    return trace == null ? task : trace.addedTo(Context.ROOT).wrap(task);
  }

  /** As above. */
  public static <T> Callable<T> carriedCall(Callable<T> task) {
    Trace trace = current();
    return trace == null ? task : trace.addedTo(Context.ROOT).wrap(task);
  }

  /**
   * Has log lines name the trace of a call that is over.
   *
   * @param id empty for none
   * @param logging makes no calls
   */
  public static void logFor(String id, Runnable logging) {
    Context.ROOT.withValue(CURRENT, id.isEmpty() ? null : new Trace(id, "")).run(logging);
  }

  /** The context with this trace. */
  public Context addedTo(Context context) {
    return context.withValue(CURRENT, this);
  }

  /** 32 hexadecimal digits. */
  public String id() {
    return id;
  }

  /** The header for a call that is passed on. */
  public String traceparent() {
    return traceparent;
  }
}
