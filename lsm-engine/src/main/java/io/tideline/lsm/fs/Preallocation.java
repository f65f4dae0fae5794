package io.tideline.lsm.fs;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.Arrays;

/** Reserves disk space for a file without writing it, by Linux's {@code fallocate}. */
final class Preallocation {

  /** Elsewhere the flags of {@code open} or the size of an offset differ. */
  private static final boolean IS_AVAILABLE =
      System.getProperty("os.name").equals("Linux")
          && (System.getProperty("os.arch").equals("amd64")
              || System.getProperty("os.arch").equals("aarch64"));

  private Preallocation() {}

  /**
   * Extends a file from {@code from} to {@code to} bytes, which read as zeros.
   *
   * @return false if that failed for whatever reason; the file may have grown in part then
   */
  static boolean tryExtend(Path file, long from, long to) {
    return IS_AVAILABLE && CLibrary.allocate(file, from, to - from);
  }

  @SuppressWarnings("restricted") // C functions; --enable-native-access is set by the launcher.
  private static final class CLibrary {

    private static final int O_WRONLY = 1;
    private static final int O_CLOEXEC = 0x80000;

    private static final MethodHandle OPEN =
        function(
            "open",
            FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.JAVA_INT),
            Linker.Option.firstVariadicArg(2));
    private static final MethodHandle FALLOCATE =
        function(
            "fallocate",
            FunctionDescriptor.of(
                ValueLayout.JAVA_INT,
                ValueLayout.JAVA_INT,
                ValueLayout.JAVA_INT,
                ValueLayout.JAVA_LONG,
                ValueLayout.JAVA_LONG));
    private static final MethodHandle CLOSE =
        function("close", FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));

    private static MethodHandle function(
        String name, FunctionDescriptor type, Linker.Option... options) {
      Linker linker = Linker.nativeLinker();
      return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type, options);
    }

    /** Opens the file once more, because Java does not give out a channel's descriptor. */
    static boolean allocate(Path file, long offset, long bytes) {
      Charset charset =
          Charset.forName(System.getProperty("sun.jnu.encoding"), Charset.defaultCharset());
      byte[] name = file.toString().getBytes(charset);
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment path =
            arena.allocateFrom(ValueLayout.JAVA_BYTE, Arrays.copyOf(name, name.length + 1));
        int descriptor = (int) OPEN.invokeExact(path, O_WRONLY | O_CLOEXEC);
        if (descriptor < 0) {
          return false;
        }
        int allocated = (int) FALLOCATE.invokeExact(descriptor, 0, offset, bytes);
        int closed = (int) CLOSE.invokeExact(descriptor);
        return allocated == 0 && closed == 0;
      } catch (Throwable e) {
        throw new AssertionError("open, fallocate or close failed to run", e);
      }
    }
  }
}
