package io.tideline.server;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Ends the JVM of a test that hangs, and leaves a thread dump in {@code target/hung-PID.txt}. An
 * interrupt would not free a deadlock, and JUnit's own dump lacks virtual threads. JUnit finds this
 * class through its service file.
 */
public final class HangWatchdog implements InvocationInterceptor {

  /**
   * Several times the longest test of the small size, unless the command line has another limit.
   * Zero is none.
   */
  private static final Duration LIMIT =
      Duration.ofSeconds(
          Long.getLong(
              "tideline.test.timeoutSeconds",
              "full".equals(System.getProperty("tideline.scale")) ? 0 : 1200));

  @Override
  public void interceptBeforeAllMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext test)
      throws Throwable {
    watch(call, test);
  }

  @Override
  public void interceptBeforeEachMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext test)
      throws Throwable {
    watch(call, test);
  }

  @Override
  public void interceptTestMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext test)
      throws Throwable {
    watch(call, test);
  }

  @Override
  public void interceptTestTemplateMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext test)
      throws Throwable {
    watch(call, test);
  }

  @Override
  public void interceptDynamicTest(
      Invocation<Void> call, DynamicTestInvocationContext dynamic, ExtensionContext test)
      throws Throwable {
    watch(call, test);
  }

  @Override
  public void interceptAfterEachMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext test)
      throws Throwable {
    watch(call, test);
  }

  @Override
  public void interceptAfterAllMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext test)
      throws Throwable {
    watch(call, test);
  }

  private static void watch(Invocation<Void> call, ExtensionContext test) throws Throwable {
    if (LIMIT.isZero()) {
      call.proceed();
      return;
    }
    // A platform thread: the carriers of virtual threads may be what is stuck.
    Thread watchdog =
        Thread.ofPlatform().name("hang-watchdog").daemon().start(() -> endUnlessInterrupted(test));
    try {
      call.proceed();
    } finally {
      watchdog.interrupt();
    }
  }

  private static void endUnlessInterrupted(ExtensionContext test) {
    try {
      Thread.sleep(LIMIT);
    } catch (InterruptedException inTime) {
      return;
    }
    try {
      String failure = test.getExecutionException().map(e -> "It had failed: " + e).orElse("");
      Files.writeString(
          Path.of("target", "hung-" + ProcessHandle.current().pid() + ".txt"),
          ThreadDump.condensed()
              + "%n%s hung for %s. %s%n".formatted(test.getUniqueId(), LIMIT, failure));
    } catch (IOException | RuntimeException e) {
      System.err.println(test.getUniqueId() + " hung, and its thread dump failed: " + e);
    }
    ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
    Runtime.getRuntime().halt(1);
  }
}
