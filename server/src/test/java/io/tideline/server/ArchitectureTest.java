package io.tideline.server;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static io.tideline.server.ArchitecturePredicates.areClocks;
import static io.tideline.server.ArchitecturePredicates.areRequestsOrStubs;
import static io.tideline.server.ArchitecturePredicates.areSeedless;
import static io.tideline.server.ArchitecturePredicates.readTheMachinesClock;
import static io.tideline.server.ArchitecturePredicates.sleepOrStartATimer;
import static io.tideline.server.PackageOrder.PARENT;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.tideline.server.node.TidelineServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The layers of the server, and the libraries and calls that are kept to one place in it. The rules
 * read main code only. The rules between modules are in {@code io.tideline.it.ArchitectureTest}.
 */
final class ArchitectureTest {

  private static final String SERVER = "io.tideline.server";

  private static final JavaClasses MAIN =
      new ClassFileImporter()
          .importUrl(TidelineServer.class.getProtectionDomain().getCodeSource().getLocation());

  private static final PackageOrder LAYERS =
      new PackageOrder(SERVER)
          .layer(PARENT)
          .layer("node")
          .layer("tablestore")
          .layer("http", "host", "config")
          .layer("console")
          .layer("service")
          .layer("courier")
          .layer("backup")
          .layer("erasure")
          .layer("job")
          .layer("controller")
          .layer("heat")
          .layer("recovery")
          .layer("reclaim")
          .layer("catalog")
          .layer("partition")
          .layer("cluster", "raft")
          .layer("replica")
          .layer("prefetch", "reserve", "pacing")
          .layer("transfer")
          .layer("access", "event", "slowlog")
          .layer("tls")
          .layer("metrics")
          .layer("search")
          .layer("cold", "command", "log", "projection")
          .layer("fields", "identifier", "messenger", "receipt")
          .layer("clock", "failpoint", "handoff", "health", "json", "text", "trace");

  private static final PackageOrder SERVICE =
      new PackageOrder(SERVER + ".service")
          .layer(PARENT)
          .layer("messenger")
          .layer("user")
          .layer("monitor")
          .layer("admin")
          .layer("search")
          .layer("tail", "changes", "delivery")
          .layer("conversation")
          .layer("records")
          .layer("multiplex", "local")
          .layer("write")
          .layer("repair")
          .layer("read")
          .layer("routing")
          .layer("validate")
          .layer("rpc")
          .layer("call")
          .layer("error");

  private static final PackageOrder MESSENGER =
      new PackageOrder(SERVER + ".service.messenger")
          .layer("device", "person", "erase", "signal")
          .layer("member")
          .layer("backlog");

  /** The messenger's packages, and those of its classes that need the insides of a shared one. */
  private static final Pattern OF_THE_MESSENGER =
      Pattern.compile(
          String.join(
              "|",
              "(service.messenger|service.repair|courier|command.delivery)[.].*",
              "command.(Conversations|ConversationWrites|ConversationRestore|Deliveries)",
              "command.(Expiries|MemberChanges|OwedNotices|Withdrawals)",
              "command.(Steps|StepEdit|StepGuards|EditRights|RuleChecks|LoadedCounts)",
              "service.read.(MemberReader|MemberStatuses|OriginalEntry)",
              "service.conversation.(Feeds|FeedPlace|Posts|Previews|UserIndexes|UserRows)",
              "service.conversation.(IndexedSelection|InboxSummaries|Undelivered)"));

  private static final Pattern OF_THE_WIRING = Pattern.compile("(service|node)[.][A-Z]\\w*");

  private static final PackageOrder COMMAND =
      new PackageOrder(SERVER + ".command")
          .layer(PARENT)
          .layer("changes")
          .layer("delivery", "ids", "result")
          .layer("format");

  private static final PackageOrder BACKUP =
      new PackageOrder(SERVER + ".backup")
          // Jobs first; then what works without a cluster.
          .layer("create", "restore")
          .layer("archive")
          .layer("replay")
          .layer("repository")
          .layer("storage");

  private static final PackageOrder COURIER =
      new PackageOrder(SERVER + ".courier").layer(PARENT).layer("hint");

  private static final PackageOrder RAFT =
      new PackageOrder(SERVER + ".raft")
          .layer(PARENT)
          .layer("barrier")
          .layer("election")
          .layer("storage")
          .layer("transport")
          .layer("frame")
          .layer("jraft");

  private static final PackageOrder SEARCH =
      new PackageOrder(SERVER + ".search")
          .layer("syntax")
          .layer("query")
          .layer("index")
          .layer("text")
          .layer(PARENT);

  private static final PackageOrder TABLESTORE =
      new PackageOrder(SERVER + ".tablestore")
          .layer(PARENT)
          .layer("http")
          .layer("admin", "write", "read")
          .layer("search", "filter")
          .layer("table")
          .layer("call")
          .layer("wire");

  /** A package with more source files than this is to be divided. */
  private static final int PACKAGE_FILES_MAX = 50;

  // --- Packages ---

  @Test
  void packagesFormNoCycle() {
    slices().matching(SERVER + ".(**)").should().beFreeOfCycles().check(MAIN);
  }

  @Test
  void layersUseOnlyLowerLayers() {
    LAYERS.rule().check(MAIN);
  }

  @Test
  void servicePackagesKeepTheirOrder() {
    SERVICE.rule().check(MAIN);
  }

  @Test
  void messengerPackagesKeepTheirOrder() {
    MESSENGER.rule().check(MAIN);
  }

  @Test
  void onlyListedClassesUseTheMessenger() throws IOException {
    List<String> listed = listedIn("messenger-users.txt");
    Set<String> found =
        MAIN.stream()
            .filter(type -> !usedOfTheMessenger(type).isEmpty())
            .map(ArchitectureTest::outerName)
            .filter(name -> !OF_THE_MESSENGER.matcher(name).matches())
            .filter(name -> !OF_THE_WIRING.matcher(name).matches())
            .collect(toSet());

    assertThat(found)
        .as("classes that use the messenger; put the new code into one of its packages")
        .isSubsetOf(listed);
    assertThat(listed)
        .as("messenger-users.txt; delete the lines that are not needed any more")
        .isSubsetOf(found);
  }

  @Test
  void theCommandsOnTimelinesEnterTheMessengerInOneWay() {
    Set<String> commands =
        Set.of("TimelineStateMachine", "Appends", "Edits", "FieldUpdates", "Retention", "Loader");
    List<String> used =
        MAIN.stream()
            .filter(type -> commands.contains(outerName(type).replaceFirst("^command[.]", "")))
            .flatMap(type -> usedOfTheMessenger(type).stream())
            .distinct()
            .toList();

    assertThat(used)
        .containsExactlyInAnyOrder(
            "command.Conversations",
            "command.delivery.MembershipRecords",
            "command.delivery.UnexpiredView");
  }

  @Test
  void backupPackagesKeepTheirOrder() {
    BACKUP.rule().check(MAIN);
  }

  @Test
  void commandPackagesAreLayered() {
    COMMAND.rule().check(MAIN);
  }

  @Test
  void courierPackagesKeepTheirOrder() {
    COURIER.rule().check(MAIN);
  }

  @Test
  void raftPackagesKeepTheirOrder() {
    RAFT.rule().check(MAIN);
  }

  @Test
  void searchPackagesKeepTheirOrder() {
    SEARCH.rule().check(MAIN);
  }

  @Test
  void tablestorePackagesKeepTheirOrder() {
    TABLESTORE.rule().check(MAIN);
  }

  @Test
  void theGatewayUsesOnlyThePublicApi() {
    noClasses()
        .that()
        .resideInAPackage(SERVER + ".tablestore..")
        .should()
        .dependOnClassesThat(
            resideInAPackage(SERVER + "..")
                .and(
                    resideOutsideOfPackages(
                        SERVER + ".tablestore..",
                        SERVER + ".service.local",
                        SERVER + ".service.error",
                        // For its port.
                        SERVER + ".http",
                        SERVER + ".access",
                        SERVER + ".metrics",
                        // Helpers without state.
                        SERVER + ".clock",
                        SERVER + ".identifier",
                        SERVER + ".json",
                        SERVER + ".text")))
        .because("its requests must pass the checks of every other call")
        .check(MAIN);
  }

  @Test
  void onlyTheNodeUsesTheGateway() {
    noClasses()
        .that()
        .resideOutsideOfPackages(SERVER + ".tablestore..", SERVER + ".node")
        .should()
        .dependOnClassesThat()
        .resideInAPackage(SERVER + ".tablestore..")
        .check(MAIN);
  }

  @Test
  void everyPackageHasAPlaceInAnOrder() {
    Set<String> placed =
        Stream.of(LAYERS, SERVICE, MESSENGER, COMMAND, COURIER, BACKUP, RAFT, SEARCH, TABLESTORE)
            .flatMap(PackageOrder::packages)
            .collect(toSet());

    assertThat(sourceFilesByPackage().keySet())
        .as("the server's packages, each of which needs a layer in ArchitectureTest")
        .containsExactlyInAnyOrderElementsOf(placed);
  }

  @Test
  void noPackageHasTooManySourceFiles() {
    sourceFilesByPackage()
        .forEach(
            (name, files) ->
                assertThat(files.size())
                    .as("source files of %s", name)
                    .isLessThanOrEqualTo(PACKAGE_FILES_MAX));
  }

  @Test
  void onlyAdminCallsAndTheWiringUseTheController() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            SERVER + ".controller..",
            SERVER + ".service.admin",
            SERVER + ".backup..",
            SERVER + ".erasure",
            // The wiring.
            SERVER + ".service",
            SERVER + ".host",
            SERVER + ".node")
        .should()
        .dependOnClassesThat()
        .resideInAPackage(SERVER + ".controller..")
        .because("reads and writes look the metadata up, and never change it")
        .check(MAIN);
  }

  // --- Libraries and calls kept to one place ---

  @Test
  void raftTypesStayInOnePackageTree() {
    noClasses()
        .that()
        .resideOutsideOfPackage(SERVER + ".raft..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("com.alipay.sofa..")
        .check(MAIN);
  }

  @Test
  void jettyStaysInOnePackage() {
    noClasses()
        .that()
        .resideOutsideOfPackage(SERVER + ".http")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.eclipse.jetty..")
        .because("commands that run no node must not pay for loading it")
        .check(MAIN);
  }

  @Test
  void theS3LibraryStaysInItsStore() {
    noClasses()
        .that()
        .haveNameNotMatching(
            SERVER + "\\.backup\\.storage\\.S3(Store|Clients|Credentials|Requests).*")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("software.amazon..")
        .because("only a process that uses a bucket may pay for loading it")
        .check(MAIN);
  }

  @Test
  void commandsKnowNoRequests() {
    noClasses()
        .that()
        .resideInAPackage(SERVER + ".command..")
        .should()
        .dependOnClassesThat(areRequestsOrStubs())
        .because("of the protos they know stores, their options and the catalog's changes only")
        .check(MAIN);
  }

  @Test
  void timeIsReadFromClocksOnly() {
    noClasses()
        .that(not(areClocks()))
        .should()
        .accessTargetWhere(readTheMachinesClock())
        .because("tests and the state machines own the time; take a clock as a parameter")
        .check(MAIN);
  }

  @Test
  void pausesAndTimersComeFromTheScheduler() throws IOException {
    List<String> listed = listedIn("own-timers.txt");
    Set<String> found =
        MAIN.stream()
            .filter(type -> !type.getName().startsWith(SERVER + ".clock.RealScheduler"))
            .filter(type -> type.getAccessesFromSelf().stream().anyMatch(sleepOrStartATimer()))
            .map(ArchitectureTest::outerName)
            .collect(toSet());

    assertThat(found)
        .as("classes that sleep or start a timer; use clock.Scheduler, which tests can advance")
        .isSubsetOf(listed);
    assertThat(listed)
        .as("own-timers.txt; delete the lines that are not needed any more")
        .isSubsetOf(found);
  }

  @Test
  void randomnessHasASeed() {
    noClasses()
        .should()
        .accessTargetWhere(areSeedless())
        .because("a failing run must be repeatable from its seed")
        .check(MAIN);
  }

  private static List<String> listedIn(String resource) throws IOException {
    return Files.readAllLines(Path.of("src/test/resources", resource)).stream()
        .filter(line -> !line.startsWith("#"))
        .toList();
  }

  /** The name below the server's package; a nested class has that of its outer class. */
  private static String outerName(JavaClass type) {
    return type.getName().substring(SERVER.length() + 1).replaceFirst("\\$.*", "");
  }

  private static Set<String> usedOfTheMessenger(JavaClass type) {
    return type.getDirectDependenciesFromSelf().stream()
        .map(dependency -> dependency.getTargetClass().getBaseComponentType())
        .filter(target -> target.getName().startsWith(SERVER + "."))
        .map(ArchitectureTest::outerName)
        .filter(name -> OF_THE_MESSENGER.matcher(name).matches())
        .collect(toSet());
  }

  private static Map<String, Set<String>> sourceFilesByPackage() {
    return MAIN.stream()
        .collect(
            groupingBy(
                JavaClass::getPackageName,
                mapping(type -> type.getSourceCodeLocation().getSourceFileName(), toSet())));
  }
}
