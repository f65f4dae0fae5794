package io.tideline.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.Launcher;
import io.tideline.it.harness.Programs;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the types of the Python client's adapters, and runs {@code client/python/frameworks/tests}
 * on them. Each framework is installed from conda-forge, and kept for the next run.
 */
@Tag("slow")
@Tag("long")
class PythonAgentsIT {

  /** Builds a copy of the client, so that the checkout stays as it is. */
  private static final String CHECK =
      """
      frameworks=$CHECKOUT/client/python/frameworks
      prefix=${XDG_CACHE_HOME:-$HOME/.cache}/tideline-ci/python-$MODULE
      if ! cmp -s "$frameworks/$MODULE.yml" "$prefix/environment.yml"; then
        rm -rf "$prefix"
        micromamba create -q -y -p "$prefix" -f "$frameworks/$MODULE.yml"
        cp "$frameworks/$MODULE.yml" "$prefix/environment.yml"
      fi
      tar -cf - -C "$CHECKOUT" --exclude=__pycache__ --exclude='.*_cache' \\
        client/python proto/src/main/proto LICENSE | tar -xf -
      "$prefix/bin/python" -m venv --system-site-packages --without-pip venv
      python=$PWD/venv/bin/python
      cd client/python
      "$python" -m pip install -q --no-index --no-deps --no-build-isolation --no-cache-dir .
      "$python" -m mypy --python-version 3.12 "src/tideline/$MODULE.py"
      exec "$python" -m pytest -q --basetemp ../../pytest "frameworks/tests/test_$MODULE.py"
      """;

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"langgraph", "openai_agents"})
  void theAdapterWorksWithItsFramework(String module) throws IOException {
    Programs programs = new Programs(directory, Duration.ofMinutes(10));
    var _ = programs.require("micromamba", "command -v micromamba");
    Map<String, String> environment =
        Map.ofEntries(
            Map.entry("MODULE", module),
            Map.entry("CHECKOUT", Path.of("..").toRealPath().toString()),
            Map.entry("TIDELINE_COMMAND", Launcher.ofThisCheckout(directory).script().toString()),
            Map.entry("TIDELINE_NO_BUILD", "1"));

    Programs.Ran check = programs.run(CHECK, environment);

    assertThat(check.exit()).as(check.output()).isZero();
    assertThat(check.output()).containsPattern("(?m)^\\d+ passed(, \\d+ warnings?)? in ");
  }
}
