package io.tideline.server;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaConstructor.CONSTRUCTOR_NAME;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import java.time.Clock;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.Timer;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;

/** The predicates of the architecture rules, for the server and for the other modules alike. */
public final class ArchitecturePredicates {

  private static final Set<String> POOLS =
      Set.of(
          "newCachedThreadPool",
          "newFixedThreadPool",
          "newScheduledThreadPool",
          "newSingleThreadExecutor",
          "newSingleThreadScheduledExecutor",
          "newWorkStealingPool");

  private static final Set<String> SLEEPS_AND_TIMERS =
      Set.of(
          "sleep",
          "sleepUninterruptibly",
          "parkNanos",
          "parkUntil",
          "delayedExecutor",
          "newScheduledThreadPool",
          "newSingleThreadScheduledExecutor",
          "scheduleAtFixedRate",
          "scheduleWithFixedDelay");

  private ArchitecturePredicates() {}

  public static DescribedPredicate<JavaClass> areRequestsOrStubs() {
    return resideInAPackage("io.tideline.proto..").and(nameMatching(".*(Request|Response|Grpc)"));
  }

  public static DescribedPredicate<JavaClass> areClocks() {
    return describe(
        "are clocks",
        type -> {
          JavaClass top = type;
          while (top.getEnclosingClass().isPresent()) {
            top = top.getEnclosingClass().get();
          }
          return top.getSimpleName().endsWith("Clock");
        });
  }

  // Accesses, not calls: `System::nanoTime` counts as much as `System.nanoTime()`.

  public static DescribedPredicate<JavaAccess<?>> readTheMachinesClock() {
    return describe(
        "the machine's clock is read",
        access -> {
          JavaClass type = access.getTargetOwner();
          return switch (access.getName()) {
            case "currentTimeMillis", "nanoTime" -> type.isEquivalentTo(System.class);
            // With a clock as its argument, now() is a pure function.
            case "now" -> type.getPackageName().equals("java.time") && takesNo(Clock.class, access);
            default -> type.isEquivalentTo(Clock.class) && access.getName().startsWith("system");
          };
        });
  }

  public static DescribedPredicate<JavaAccess<?>> sleepOrStartATimer() {
    return describe(
        "a thread sleeps, or a timer starts, without the scheduler",
        access -> {
          JavaClass type = access.getTargetOwner();
          return access.getName().equals(CONSTRUCTOR_NAME)
              ? type.isEquivalentTo(Timer.class)
                  || type.isEquivalentTo(ScheduledThreadPoolExecutor.class)
              : SLEEPS_AND_TIMERS.contains(access.getName())
                  && !type.getPackageName().startsWith("io.tideline");
        });
  }

  public static DescribedPredicate<JavaAccess<?>> areSeedless() {
    return describe(
        "randomness comes without a seed",
        access -> {
          JavaClass type = access.getTargetOwner();
          return switch (access.getName()) {
            case CONSTRUCTOR_NAME ->
                (type.isEquivalentTo(Random.class) || type.isEquivalentTo(SplittableRandom.class))
                    && takesNo(long.class, access);
            case "random" -> type.isEquivalentTo(Math.class);
            default -> false;
          };
        });
  }

  public static DescribedPredicate<JavaAccess<?>> areNamelessThreads() {
    return describe(
        "the Thread gets no name",
        access ->
            access.getTargetOwner().isEquivalentTo(Thread.class)
                && access.getName().equals(CONSTRUCTOR_NAME)
                && takesNo(String.class, access));
  }

  public static DescribedPredicate<JavaAccess<?>> areNamelessPools() {
    return describe(
        "the pool gets no ThreadFactory",
        access ->
            access.getTargetOwner().isEquivalentTo(Executors.class)
                && POOLS.contains(access.getName())
                && takesNo(ThreadFactory.class, access));
  }

  private static boolean takesNo(Class<?> parameter, JavaAccess<?> access) {
    return access.getTarget() instanceof CodeUnitAccessTarget target
        && target.getRawParameterTypes().stream().noneMatch(t -> t.isEquivalentTo(parameter));
  }
}
