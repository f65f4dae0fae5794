package io.tideline.it.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.Programs;
import io.tideline.it.harness.PythonPackage;
import io.tideline.it.harness.TypeScriptPackage;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each recipe prints exactly what its page shows, in all three languages. Its blocks are put into
 * the set-up of the index page. One process for each language runs all recipes against one node,
 * where each program has a messenger of its own.
 */
@Tag("slow")
class RecipesIT {

  private static final String FOLDER = "docs/recipes/";
  private static final String SET_UP = "README.md";

  private static final List<String> RECIPES =
      List.of(
          "attachments.md",
          "bot.md",
          "direct-chat.md",
          "notifications.md",
          "reactions.md",
          "roles-and-bans.md",
          "threads.md",
          "typing.md");

  private static final String PLACE = " The recipe goes here.\n";

  @TempDir static Path data;
  private static TestNode node;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(data);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void everyRecipeIsRunAndHasEachPartInAllLanguages() throws IOException {
    assertThat(Page.all())
        .filteredOn(page -> page.name().startsWith(FOLDER) && !page.name().equals(FOLDER + SET_UP))
        .containsExactlyElementsOf(RECIPES.stream().map(name -> Page.read(FOLDER + name)).toList())
        .allSatisfy(
            page ->
                assertThat(
                        page.blocks().stream()
                            .map(Block::language)
                            .collect(Collectors.joining(" ")))
                    .matches("( ?java ts python text)+"));
  }

  @Test
  void java() throws Exception {
    List<Path> sources = new ArrayList<>();
    for (String recipe : RECIPES) {
      String source = "package " + nameOf(recipe) + ";" + program(recipe, "java");
      Path folder = Files.createDirectory(directory.resolve(nameOf(recipe)));
      sources.add(Files.writeString(folder.resolve("Main.java"), source));
    }
    String calls =
        forEachRecipe(name -> "System.out.println(\"# %s\"); %<s.Main.main(args);".formatted(name));
    String all = "class All { public static void main(String[] args) throws Exception { %s } }";
    sources.add(Files.writeString(directory.resolve("All.java"), all.formatted(calls)));
    Snippets.compile(sources.toArray(Path[]::new));

    printsTheResults(
        "\"$JAVA\" -XX:TieredStopAtLevel=1 -cp \".:$LIBRARIES\" All",
        Map.of(
            "JAVA", Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "LIBRARIES", System.getProperty("java.class.path")));
  }

  @Test
  void typeScript() throws IOException {
    Path client = TypeScriptPackage.tests().getParent();
    Path scope = Files.createDirectories(directory.resolve("node_modules/@tideline"));
    Files.createSymbolicLink(scope.resolve("client"), client);
    for (String recipe : RECIPES) {
      Files.writeString(directory.resolve(nameOf(recipe) + ".mts"), program(recipe, "ts"));
    }
    Files.writeString(
        directory.resolve("all.mjs"),
        forEachRecipe(name -> "console.log('# %s'); await import('./%<s.mts');".formatted(name)));

    printsTheResults(
        """
        "$TOOLS/.bin/tsc" --noEmit --strict --skipLibCheck --module nodenext --lib esnext \\
          --typeRoots "$TOOLS/@types" --types node *.mts >&2
        node all.mjs
        """,
        Map.of("TOOLS", client.resolve("node_modules").toString()));
  }

  @Test
  void python() throws IOException {
    for (String recipe : RECIPES) {
      Files.writeString(directory.resolve(nameOf(recipe) + ".py"), program(recipe, "python"));
    }
    Files.writeString(
        directory.resolve("all.py"),
        forEachRecipe(name -> "print('# %s'); import %<s".formatted(name)));

    printsTheResults(
        "\"$PYTHON\" all.py", Map.of("PYTHON", PythonPackage.interpreter().toString()));
  }

  private void printsTheResults(String script, Map<String, String> variables) throws IOException {
    Programs.Ran ran = new Programs(directory).run("exec >printed\n" + script, variables);
    String printed = Files.readString(directory.resolve("printed"));
    assertThat(ran.exit()).as("%s%s", printed, ran.output()).isZero();
    assertThat(printed)
        .as(ran.output())
        .isEqualTo(
            RECIPES.stream()
                .map(recipe -> "# " + nameOf(recipe) + "\n" + blocks(page(recipe), "text"))
                .collect(Collectors.joining()));
  }

  private String program(String recipe, String language) {
    String setUp = blocks(page(SET_UP), language);
    assertThat(setUp).containsOnlyOnce(PLACE);
    return setUp
        .replace(PLACE, PLACE + blocks(page(recipe), language))
        .replace("localhost:7420", node.server().info().address().grpcAddress())
        .replaceAll("\"chat(?=[\"_])", "\"" + language + "_" + nameOf(recipe));
  }

  private static String blocks(Page page, String language) {
    return page.blocks().stream()
        .filter(block -> block.language().equals(language))
        .map(Block::text)
        .collect(Collectors.joining());
  }

  private static String forEachRecipe(Function<String, String> line) {
    return RECIPES.stream().map(RecipesIT::nameOf).map(line).collect(Collectors.joining("\n"));
  }

  /** Names a recipe's package, module and stores. The prefix keeps it from hiding Python's own. */
  private static String nameOf(String recipe) {
    return "recipe_" + recipe.replace(".md", "").replace('-', '_');
  }

  private Page page(String recipe) {
    return read(FOLDER + recipe);
  }

  /** By its path in the checkout. */
  Page read(String name) {
    return Page.read(name);
  }
}
