package io.tideline.it.restore;

import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import java.io.InterruptedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;

/** Disks on which some files and folders are opened or made only when the test allows it. */
final class HeldFiles {

  private record Hold(String part, CountDownLatch released) {}

  private volatile Hold hold = new Hold("", new CountDownLatch(0));

  /** Holds the paths that contain this text. */
  void hold(String part) {
    hold = new Hold(part, new CountDownLatch(1));
  }

  void release() {
    hold.released().countDown();
  }

  FileSystem disk() {
    FileSystem real = new RealFileSystem();
    return (FileSystem)
        Proxy.newProxyInstance(
            FileSystem.class.getClassLoader(),
            new Class<?>[] {FileSystem.class},
            (_, method, arguments) -> {
              if (method.getName().matches("open|createDirectories")) {
                awaitRelease((Path) arguments[0]);
              }
              try {
                return method.invoke(real, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  private void awaitRelease(Path file) throws InterruptedIOException {
    Hold now = hold;
    if (now.released().getCount() > 0 && file.toString().contains(now.part())) {
      try {
        now.released().await();
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while " + file + " was held");
      }
    }
  }
}
