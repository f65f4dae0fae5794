package io.tideline.server.service.call;

import io.tideline.server.replica.WriteOutcome;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the methods of {@link Write} return. */
final class Writes {

  private Writes() {}

  record Done<T>(T result) implements Write<T> {
    @Override
    public CompletableFuture<?> propose() {
      return CompletableFuture.completedFuture(result);
    }

    @Override
    public T finish() {
      return result;
    }
  }

  record Mapped<T, U>(Write<T> write, Write.Step<T, U> step) implements Write<U> {
    @Override
    public CompletableFuture<?> propose() {
      return write.propose();
    }

    @Override
    public boolean goesOn() {
      return write.goesOn();
    }

    @Override
    public U finish() throws Exception {
      return step.of(write.finish());
    }
  }

  record WithEnd<T>(Write<T> write, Runnable end) implements Write<T> {
    @Override
    public CompletableFuture<?> propose() {
      try {
        return write.propose();
      } catch (RuntimeException | Error e) {
        end.run();
        throw e;
      }
    }

    @Override
    public boolean goesOn() {
      return write.goesOn();
    }

    @Override
    public T finish() throws Exception {
      try {
        return write.finish();
      } finally {
        end.run();
      }
    }
  }

  static final class Single<R> implements Write<WriteOutcome.Applied<R>> {
    private final CallContext context;
    private final Supplier<CompletableFuture<WriteOutcome<R>>> command;
    private final Predicate<R> isFinal;
    private @Nullable CompletableFuture<WriteOutcome<R>> outcome;

    Single(
        CallContext context,
        Supplier<CompletableFuture<WriteOutcome<R>>> command,
        Predicate<R> isFinal) {
      this.context = context;
      this.command = command;
      this.isFinal = isFinal;
    }

    @Override
    public CompletableFuture<?> propose() {
      outcome = command.get();
      return outcome;
    }

    @Override
    public boolean goesOn() {
      return !outcome().isCompletedExceptionally()
          && outcome().resultNow() instanceof WriteOutcome.Applied<R> applied
          && !isFinal.test(applied.result());
    }

    @Override
    public WriteOutcome.Applied<R> finish() throws Exception {
      return context.awaitApplied(outcome());
    }

    private CompletableFuture<WriteOutcome<R>> outcome() {
      return Objects.requireNonNull(outcome, "the write is not proposed");
    }
  }
}
