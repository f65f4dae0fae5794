package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.ClosedNode;
import io.tideline.it.harness.Programs;
import io.tideline.it.harness.PythonPackage;
import io.tideline.server.node.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code client/python/tests} on the installed wheel, against a real node. */
@Tag("slow")
class PythonClientIT {

  private static final Path DEPLOYED = PythonPackage.TESTS.resolve("deployed");

  /** The repository has what a commit of the checkout would have, and is gone before the call. */
  private static final String FROM_GIT =
      """
      git init -q repository
      git -C repository --work-tree="$CHECKOUT" add :/client/python :/proto/src :/LICENSE
      git -C repository -c user.name=test -c user.email=test@localhost -c commit.gpgsign=false \\
        commit -qm sources
      %s venv
      venv/bin/python -m pip install -q --no-index --no-build-isolation --no-cache-dir \\
        "git+file://$PWD/repository#subdirectory=client/python"
      rm -rf repository
      venv/bin/python -I -c '
      import sys, tideline
      rooms = tideline.Client(sys.argv[1], timeout=120).create_store("rooms", {"name": str})
      print("appended", rooms.append("team", {"text": "a"}).id, "with", tideline.__file__)
      ' "$TIDELINE_ENDPOINT"
      """
          .formatted(PythonPackage.newVenv());

  @TempDir Path directory;

  @Test
  void theTestsOfThePackagePass(@TempDir Path ofSecured) throws Exception {
    try (TestCluster node = TestCluster.start(directory, 1);
        ClosedNode secured = new ClosedNode(ofSecured, InstantSource.system())) {
      Map<String, String> environment = new HashMap<>(secured.admitEndUser());
      environment.put("TIDELINE_ENDPOINT", node.grpcAddress(0));
      passes("'%s' --ignore '%s'".formatted(PythonPackage.TESTS, DEPLOYED), environment);
    }
  }

  @Test
  @Tag("long")
  void theGuideRunsUnderGunicornAndUvicorn(@TempDir Path ofSecured) throws Exception {
    try (TestCluster node = TestCluster.start(directory, 1);
        ClosedNode secured = new ClosedNode(ofSecured, InstantSource.system())) {
      passes(
          "'" + DEPLOYED + "'",
          Map.of(
              "TIDELINE_ENDPOINT", node.grpcAddress(0),
              "TIDELINE_SECURED_ENDPOINT", secured.endpoint(),
              "TIDELINE_SECURED_CERTS", ofSecured.resolve("certs/accounts/admin").toString()));
    }
  }

  @Test
  @Tag("long")
  void theClientInstallsFromAGitUrl() throws Exception {
    var _ = PythonPackage.wheel(); // Skips the test without Python's tools.
    try (TestCluster node = TestCluster.start(directory, 1)) {
      String checkout = Path.of("..").toRealPath().toString();
      Programs.Ran use =
          new Programs(directory)
              .run(
                  FROM_GIT, Map.of("CHECKOUT", checkout, "TIDELINE_ENDPOINT", node.grpcAddress(0)));

      assertThat(use.exit()).as(use.output()).isZero();
      assertThat(use.output())
          .contains("appended 1 with " + directory.toRealPath().resolve("venv"));
    }
  }

  private void passes(String arguments, Map<String, String> environment) {
    String pytest =
        "exec '%s' -B -m pytest -q -p no:cacheprovider %s"
            .formatted(PythonPackage.interpreter(), arguments);
    Programs.Ran tests = new Programs(directory, Duration.ofMinutes(5)).run(pytest, environment);

    assertThat(tests.exit()).as(tests.output()).isZero();
    assertThat(tests.output()).containsPattern("(?m)^\\d+ passed in ");
  }
}
