package io.tideline.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.Programs;
import io.tideline.it.harness.ServerProcess;
import io.tideline.it.harness.TypeScriptPackage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Installs the TypeScript client into an application outside the checkout, as its README says. */
@Tag("long")
class TypeScriptInstallIT {

  private static final String PROGRAM =
      """
      import { Tideline } from "@tideline/client";

      const tideline = new Tideline(process.argv[2], { timeoutMs: 120_000 });
      const rooms = await tideline.createStore("rooms", { id: { name: "string" } });
      const { id } = await rooms.append("team", { text: "hello" });
      console.log((await rooms.get("team", id)).message.text);
      """;

  @RegisterExtension final Nodes nodes = new Nodes();

  @TempDir Path application;
  @TempDir Path fresh;

  @Test
  void itInstallsFromItsPackage() throws IOException {
    installAndRun(TypeScriptPackage.checkout(), "npm install \"$CHECKOUT\"/tideline-client-*.tgz");
  }

  /** The application's options of npm must not reach the client's build. */
  @Test
  void itInstallsFromItsFolder() throws IOException {
    TypeScriptPackage.copySources(fresh);

    installAndRun(fresh, "npm install --prefix . --omit dev \"$CHECKOUT\"/client/typescript");
  }

  /** With pnpm, because npm forgets the subfolder once it has found the commit. */
  @Test
  void itInstallsFromGit() throws IOException {
    TypeScriptPackage.copySources(fresh);

    installAndRun(
        fresh,
        """
        git -C "$CHECKOUT" init --quiet
        git -C "$CHECKOUT" add .
        git -C "$CHECKOUT" -c user.name=test -c user.email=test@localhost commit --quiet -m sources
        source="git+file://$CHECKOUT#$(git -C "$CHECKOUT" rev-parse HEAD)&path:client/typescript"
        npx --yes pnpm@10.34.11 add "$source" --allow-build="@tideline/client@$source" --store-dir store
        """);
  }

  private void installAndRun(Path checkout, String commands) throws IOException {
    Files.writeString(application.resolve("package.json"), "{}");
    Files.writeString(application.resolve("main.mjs"), PROGRAM);
    Programs programs = new Programs(application, Duration.ofMinutes(10));
    programs.requireNodeJs();

    Programs.Ran installed =
        programs.run(
            commands, Map.of("CHECKOUT", checkout.toString(), "npm_config_audit", "false"));

    assertThat(installed.exit()).as(installed.output()).isZero();
    assertThat(application.resolve("node_modules/@tideline/client/dist/index.d.ts")).exists();
    ServerProcess node = nodes.start(NodeConfig.shortLived());
    assertThat(programs.run("node main.mjs " + node.endpoint(), Map.of()))
        .isEqualTo(new Programs.Ran(0, "hello\n"));
    node.stop();
  }
}
