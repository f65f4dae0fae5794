import io.tideline.client.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;

/** Checks that the README's example prints what the page shows. The test {@code Snippets} puts it in here. */
public final class Readme implements Callable<List<String>> {

  interface Block {
    void run() throws Exception;
  }

  /** Hides {@code java.lang.System} from the block. */
  static final class System {
    static final System out = new System();

    final List<String> lines = new ArrayList<>();

    void println(Object line) {
      lines.add(String.valueOf(line));
    }
  }

  /** The block connects by itself. */
  public Readme(String endpoint) {}

  @Override
  public List<String> call() throws Exception {
    // The blocks of the page.
    String printed = "```text\n" + String.join("\n", System.out.lines) + "\n```\n";
    if (!Files.readString(Path.of("../README.md")).contains(printed)) {
      throw new AssertionError("the README lacks this output:\n" + printed);
    }
    return List.of();
  }

  private void run(Block block) throws Exception {
    block.run();
  }
}
