package io.tideline.server.slowlog;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.tideline.lsm.fs.OwnerOnly;
import io.tideline.proto.v1.SlowCall;
import io.tideline.server.trace.Trace;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Once a second, appends the new calls of a {@link SlowLog} to a file as JSON lines, and tells the
 * node's log of the slowest. Neither gets identifiers, so an erasure need not rewrite them.
 *
 * <p>It never syncs, and writes a bounded number of lines: the disk may be why calls are slow.
 *
 * <p>Threading: has one thread of its own.
 */
public final class SlowLogWriter implements AutoCloseable {

  public static final String DIRECTORY = "slow";

  static final String FILE = "calls.jsonl";
  static final String PREVIOUS_FILE = "calls.1.jsonl";

  /** Some twenty thousand calls. */
  private static final long FILE_BYTES_MAX = 8 << 20;

  /** The slowest of a round; they take a few milliseconds to print. */
  static final int ROUND_LINES_MAX = 100;

  private static final Comparator<SlowCall> BY_DURATION =
      Comparator.comparingDouble(SlowCall::getDurationMs);

  private static final Logger log = LoggerFactory.getLogger(SlowLogWriter.class);

  private final SlowLog calls;
  private final Path directory;
  private final long fileBytesMax;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("slow-log").factory());

  // Guarded by this.
  private long lastNumber;
  private boolean isFailing;

  SlowLogWriter(SlowLog calls, Path directory, long fileBytesMax) {
    this.calls = calls;
    this.directory = directory;
    this.fileBytesMax = fileBytesMax;
  }

  /** The directory is made with the first slow call. */
  public static SlowLogWriter start(SlowLog calls, Path directory) {
    SlowLogWriter writer = new SlowLogWriter(calls, directory, FILE_BYTES_MAX);
    var _ = writer.thread.scheduleWithFixedDelay(writer::writeNew, 1, 1, TimeUnit.SECONDS);
    return writer;
  }

  synchronized void writeNew() {
    if (calls.count() == lastNumber) {
      return;
    }
    List<SlowCall> fresh =
        calls.entries().stream()
            .map(SlowLog.Entry::call)
            .filter(call -> call.getNumber() > lastNumber)
            .toList();
    SlowCall slowest = Collections.max(fresh, BY_DURATION);
    long others = fresh.getLast().getNumber() - lastNumber - 1;
    Trace.logFor(slowest.getTraceId(), () -> tell(slowest, others));
    lastNumber = fresh.getLast().getNumber();
    try {
      append(lines(fresh));
      isFailing = false;
    } catch (IOException e) {
      if (!isFailing) {
        log.warn("slow calls cannot be written to {}: {}", directory, e.toString());
      }
      isFailing = true;
    }
  }

  private static void tell(SlowCall slowest, long others) {
    log.info(
        "slow call: {} took {} ms, {}{}{}",
        slowest.getMethod(),
        Math.round(slowest.getDurationMs()),
        slowest.getStatus(),
        slowest.getStore().isEmpty() ? "" : ", store " + slowest.getStore(),
        others == 0 ? "" : "; " + others + " more were slow, see `tideline slow`");
  }

  private static String lines(List<SlowCall> fresh) throws IOException {
    List<SlowCall> slowest =
        fresh.stream()
            .sorted(BY_DURATION.reversed())
            .limit(ROUND_LINES_MAX)
            .sorted(Comparator.comparingLong(SlowCall::getNumber))
            .toList();
    JsonFactory factory = JsonFactory.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();
    StringWriter lines = new StringWriter();
    for (SlowCall call : slowest) {
      try (JsonGenerator json = factory.createGenerator(lines)) {
        write(call, json);
      }
      lines.append('\n');
    }
    return lines.toString();
  }

  /** With the names of the proto; fields that are 0 or empty are left out. */
  private static void write(Message message, JsonGenerator json) throws IOException {
    json.writeStartObject();
    for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
      json.writeFieldName(field.getKey().getName());
      switch (field.getValue()) {
        case Message nested -> write(nested, json);
        case Number number -> json.writeNumber(number.toString());
        case Object text -> json.writeString(text.toString());
      }
    }
    json.writeEndObject();
  }

  private void append(String lines) throws IOException {
    if (!Files.isDirectory(directory)) {
      Files.createDirectory(directory, OwnerOnly.DIRECTORY);
    }
    Path path = directory.resolve(FILE);
    if (Files.exists(path) && Files.size(path) + lines.length() >= fileBytesMax) {
      Files.move(path, directory.resolve(PREVIOUS_FILE), REPLACE_EXISTING);
    }
    try (FileChannel file = FileChannel.open(path, CREATE, READ, WRITE)) {
      ByteBuffer bytes = UTF_8.encode(endsInALine(file) ? "\n" + lines : lines);
      file.position(file.size());
      while (bytes.hasRemaining()) {
        file.write(bytes);
      }
    }
  }

  /** As after a crash or a full disk. */
  private static boolean endsInALine(FileChannel file) throws IOException {
    ByteBuffer last = ByteBuffer.allocate(1);
    return file.size() > 0 && file.read(last, file.size() - 1) == 1 && last.get(0) != '\n';
  }

  /** Writes the calls that are left. */
  @Override
  public void close() {
    thread.shutdown();
    writeNew();
  }
}
