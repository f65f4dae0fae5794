package io.tideline.it.guides;

import static io.tideline.it.guides.Reader.CHECKOUT;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A document. The line {@code <!-- Run by NameTest -->} leaves all its blocks to a test of its own,
 * and the mark {@code by=NameTest} one of them. The blocks of a generated page are left to its
 * generator.
 *
 * @param name its path in the checkout
 */
public record Page(String name, String text) {

  private static final Pattern RUN_BY =
      Pattern.compile("(?m)^<!-- (?:Run|generated) by (\\w+) .*-->$");
  private static final Pattern FENCED = Pattern.compile("(?ms)^```.*?^```$");
  private static final Pattern CODE = Pattern.compile("`([^`]+)`");

  /** The one with a name like {@code docs/reference/cli.md}. */
  public static Page read(String name) {
    try {
      return new Page(name, Files.readString(CHECKOUT.resolve(name)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Those at the top of the checkout, the lab's, and all below {@code docs}. */
  static List<Page> all() throws IOException {
    try (Stream<Path> top = Files.list(CHECKOUT);
        Stream<Path> lab = Files.list(CHECKOUT.resolve("tools/lab"));
        Stream<Path> docs = Files.walk(CHECKOUT.resolve("docs"))) {
      return Stream.concat(Stream.concat(top, lab), docs)
          .map(file -> CHECKOUT.relativize(file).toString())
          .filter(name -> name.endsWith(".md"))
          .sorted()
          .map(Page::read)
          .toList();
    }
  }

  public List<Block> blocks() {
    return Block.of(text);
  }

  /** The test that runs this block, unless it is left to {@code PagesIT} and {@code PagesTest}. */
  Optional<String> ownTest(Block block) {
    if (name.startsWith("docs/start/")) {
      return block.ownTest().or(() -> Optional.of(GuidesIT.class.getSimpleName()));
    }
    return block
        .ownTest()
        .or(() -> RUN_BY.matcher(text).results().map(by -> by.group(1)).findFirst());
  }

  /** Those of these kinds that have no test of their own, in the order of the page. */
  List<Block> blocks(Kind... kinds) {
    return blocks().stream()
        .filter(block -> ownTest(block).isEmpty())
        .filter(block -> Kind.of(block).filter(List.of(kinds)::contains).isPresent())
        .toList();
  }

  /** All but the fenced blocks. */
  String prose() {
    return FENCED.matcher(text).replaceAll("");
  }

  /** What stands between backticks in the prose. */
  List<String> inlineCode() {
    return CODE.matcher(prose())
        .results()
        .map(found -> found.group(1).replaceAll("\\s+", " "))
        .toList();
  }

  @Override
  public String toString() {
    return name;
  }
}
