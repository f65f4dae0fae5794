package io.tideline.lsm.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.cache.FileCache;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SystemErrorTest {

  /** Where the C library has no translations, all of these are English. */
  @ParameterizedTest
  @ValueSource(strings = {"en", "de"})
  void errorsAreToldApartInEveryLanguage(String language, @TempDir Path directory)
      throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(
            "sh",
            "-c",
            "ulimit -n 200 && exec \"$0\" \"$@\"",
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "--enable-native-access=ALL-UNNAMED",
            "-cp",
            System.getProperty("java.class.path"),
            Errors.class.getName(),
            directory.toString());
    builder.environment().put("LC_ALL", "C.UTF-8");
    builder.environment().put("LANGUAGE", language);
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes());
    assertThat(process.waitFor()).as(output).isZero();
    assertThat(output)
        .contains("full disk: true", "reader gone: true", "port in use: true")
        .contains("missing file: false", "out of handles: true", "file left behind: false");
  }

  /** A process that runs into them, one after the other. */
  static final class Errors {

    private interface Attempt {
      void run() throws IOException;
    }

    public static void main(String[] args) throws IOException {
      RealFileSystem fs = new RealFileSystem();
      Path fresh = Path.of(args[0], "fresh");
      Path full = Path.of("/dev/full");
      IOException noSpace =
          error(
              () -> {
                try (StorageFile file = fs.open(full, FileSystem.Mode.READ_WRITE)) {
                  file.write(ByteBuffer.allocate(1), 0);
                }
              });
      tell("full disk", noSpace instanceof DiskFullException, noSpace);
      IOException broken =
          error(
              () -> {
                Pipe pipe = Pipe.open();
                pipe.source().close();
                try (Pipe.SinkChannel sink = pipe.sink()) {
                  sink.write(ByteBuffer.allocate(1));
                }
              });
      tell("reader gone", SystemError.EPIPE.isReasonOf(broken), broken);
      InetAddress here = InetAddress.getLoopbackAddress();
      IOException inUse =
          error(
              () -> {
                try (ServerSocket first = new ServerSocket(0, 1, here)) {
                  new ServerSocket(first.getLocalPort(), 1, here).close();
                }
              });
      tell("port in use", SystemError.EADDRINUSE.isReasonOf(inUse), inUse);
      IOException missing = error(() -> fs.open(Path.of("/dev/nothing"), FileSystem.Mode.READ));
      tell("missing file", FileCache.isOutOfHandles(missing), missing);
      List<StorageFile> open = new ArrayList<>();
      IOException noHandle =
          error(
              () -> {
                while (true) {
                  open.add(fs.open(Path.of("/dev/null"), FileSystem.Mode.READ));
                }
              });
      tell("out of handles", FileCache.isOutOfHandles(noHandle), noHandle);
      open.removeLast().close(); // A file that is written takes two.
      IOException oneHandle = error(() -> fs.open(fresh, FileSystem.Mode.CREATE_NEW));
      tell("file left behind", fs.exists(fresh), oneHandle);
    }

    private static IOException error(Attempt attempt) {
      try {
        attempt.run();
      } catch (IOException e) {
        return e;
      }
      throw new AssertionError("no error");
    }

    private static void tell(String question, boolean answer, IOException error) {
      System.out.println(question + ": " + answer + " (" + error + ")");
    }
  }
}
