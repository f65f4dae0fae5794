package io.tideline.lab.torture;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ThreadDumpsTest {

  @Test
  void platformAndVirtualThreadsAreSaved(@TempDir Path directory) throws Exception {
    Semaphore end = new Semaphore(0);
    Thread.ofVirtual().name("a-waiting-call").start(end::acquireUninterruptibly);
    try {
      ThreadDumps.save(ProcessHandle.current().pid(), directory.resolve("node 1"));
    } finally {
      end.release();
    }

    assertThat(directory.resolve("node 1.threads.txt")).content().contains("ThreadDumps.save");
    assertThat(directory.resolve("node 1.virtual-threads.txt"))
        .content()
        .contains("a-waiting-call");
  }
}
