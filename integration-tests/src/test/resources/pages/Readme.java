import io.tideline.client.*;
import java.util.*;
import java.util.concurrent.*;

/** Checks what the README's messenger prints. The test {@code Snippets} puts it in here. */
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
    List<String> expected = List.of("lunch?", "1", "0");
    if (!System.out.lines.equals(expected)) {
      throw new AssertionError(System.out.lines + " instead of " + expected);
    }
    return List.of();
  }

  private void run(Block block) throws Exception {
    block.run();
  }
}
