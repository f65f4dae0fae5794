package io.tideline.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.tideline.server.backup.storage.ObjectStore;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Holds back the requests of one kind until so many wait together, and counts those in flight. */
public final class RequestsInFlight {
  private final String verb;
  private final String prefix;
  private final CountDownLatch awaited;
  private final AtomicInteger now = new AtomicInteger();
  private final AtomicInteger most = new AtomicInteger();

  /**
   * @param verb a method of {@link ObjectStore}
   * @param prefix of the objects' names
   */
  public RequestsInFlight(String verb, String prefix, int count) {
    this.verb = verb;
    this.prefix = prefix;
    this.awaited = new CountDownLatch(count);
  }

  /** The same plain repository, with its requests counted. */
  public Repository of(Repository repository) throws IOException {
    ObjectStore counted =
        Reflection.newProxy(
            ObjectStore.class,
            (_, method, arguments) -> call(repository.store(), method, arguments));
    return Repository.open(counted, null, null);
  }

  public int most() {
    return most.get();
  }

  private Object call(ObjectStore store, Method method, Object[] arguments) throws Throwable {
    boolean counts = method.getName().equals(verb) && arguments[0].toString().startsWith(prefix);
    try {
      if (counts) {
        most.accumulateAndGet(now.incrementAndGet(), Math::max);
        awaited.countDown();
        assertThat(awaited.await(1, TimeUnit.MINUTES)).as("only %s in flight", most).isTrue();
      }
      return method.invoke(store, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    } finally {
      now.addAndGet(counts ? -1 : 0);
    }
  }
}
