package io.tideline.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.AccessClient;
import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.Tail;
import io.tideline.client.TailEvent;
import io.tideline.client.TailSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TidelineException;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.AccountLimits;
import io.tideline.client.access.Grant;
import io.tideline.client.access.IssuerKeyPair;
import io.tideline.client.access.NewToken;
import io.tideline.client.access.Role;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TidelineServer;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Accounts, tokens and logins by the command line and the Java client, against a closed node. */
@Tag("slow")
class AccessCommandsTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  @TempDir static Path directory;
  private static Path certs;
  private static TidelineServer server;
  private static String address;

  @BeforeAll
  static void start() throws Exception {
    certs = directory.resolve("certs");
    admin(ExitCode.OK, "certs create node-1=localhost --dir " + certs);
    server =
        TidelineServer.start(
            NodeConfig.defaults()
                .with(
                    "node.data_directory=" + directory.resolve("data"),
                    "tls.directory=" + certs.resolve("nodes/node-1"),
                    "security.mode=observe",
                    "grpc.port=0",
                    "raft.port=0",
                    "http.port=0",
                    "log.segment_bytes=1MiB",
                    "memory.off_heap_bytes=128MiB"));
    address = server.info().address().grpcAddress();
    admin(ExitCode.OK, "login " + address + " --certs " + certs.resolve("accounts/admin"));
    admin(ExitCode.OK, "store create im_inbox --id user");
    admin(ExitCode.OK, "access enforce");
  }

  @AfterAll
  static void stop() {
    server.stop();
  }

  @Test
  void whatAFailedSecureDevLeavesIsNeitherOpenedNorInTheWay() throws Exception {
    Path dev = directory.resolve("dev");
    String taken = " --set grpc.port=" + address.substring(address.indexOf(':') + 1);
    admin(ExitCode.CONFIG, "dev --secure --set http.port=0 --data " + dev + taken);

    assertThat(admin(ExitCode.CONFIG, "dev --nodes 3 --data " + dev)).contains("with --secure");
    admin(
        ExitCode.CONFIG,
        "dev --secure --set http.port=0 --set node.id=node-2 --data " + dev + taken);
    assertThat(dev.resolve("certs/nodes/node-2/tls.crt")).exists();
    String doctor = "doctor --quick --set grpc.port=0 --set raft.port=0 --set http.port=0 --data ";
    assertThat(admin(ExitCode.OK, doctor + dev)).contains(dev.resolve("data").toString());
    Files.writeString(dev.resolve("ports"), "1\n2\n3\n");
    assertThat(admin(ExitCode.USAGE, doctor + dev)).contains("node-1");
  }

  @Test
  void erasingAUserLeavesTheirNameInNoLineOfTheAuditLog() throws Exception {
    admin(ExitCode.OK, "messenger create harbor");
    admin(ExitCode.OK, "messenger join harbor deck zebulon");
    admin(ExitCode.OK, "messenger list harbor zebulon");
    await().atMost(PATIENCE).until(() -> auditLog().contains("zebulon"));

    assertThat(admin(ExitCode.OK, "messenger erase-user harbor zebulon --with-messages --yes"))
        .contains("with their messages");

    admin(ExitCode.OK, "messenger join harbor ysolde fan");
    assertThat(admin(ExitCode.OK, "messenger export-user harbor ysolde --as-author"))
        .containsPattern("follower .*fan");
    assertThat(admin(ExitCode.OK, "messenger erase-user harbor ysolde --as-author --yes -o json"))
        .contains("\"as_author\":true");
    assertThat(admin(ExitCode.OK, "messenger list harbor fan")).contains("has no conversations");

    admin(ExitCode.OK, "timeline scan harbor_conversations afterwards");
    await().atMost(PATIENCE).until(() -> auditLog().contains("afterwards"));
    assertThat(auditLog()).doesNotContain("zebulon", "ysolde");
    for (String store : List.of("conversations", "inboxes", "memberships")) {
      admin(ExitCode.OK, "store drop harbor_" + store + " --yes");
    }
  }

  private static String auditLog() throws IOException {
    StringBuilder lines = new StringBuilder();
    try (var files = Files.newDirectoryStream(directory.resolve("data/audit"), "*.jsonl")) {
      for (Path file : files) {
        lines.append(Files.readString(file));
      }
    }
    return lines.toString();
  }

  @Test
  void doctorCallsANodeWithItsLogin() {
    String doctor = "doctor --quick --set grpc.port=0 --set raft.port=0 --set http.port=0 --data ";
    assertThat(admin(ExitCode.OK, doctor + directory.resolve("none") + " -e " + address))
        .contains("answers at " + address + "; up for");
  }

  @Test
  void anAccountThatMayReadOnlyOneStoreOfAMessengerMovesNoMembersWithoutTheirBans()
      throws Exception {
    admin(ExitCode.OK, "messenger create quay");
    admin(
        ExitCode.OK, "messenger step quay deck --by ana --if-new --join ana --ban eve -f text=hi");
    Path dump = directory.resolve("quay.dump");
    Path log = directory.resolve("quay.jsonl");

    assertThat(readerOf("quay_memberships", ExitCode.FAILED, "store dump quay_memberships " + dump))
        .contains("bans");
    assertThat(
            readerOf("quay_conversations", ExitCode.OK, "export --store quay_conversations " + log))
        .contains("names no members");

    assertThat(dump).doesNotExist();
    assertThat(log).content().contains("\"tideline\":\"conversation\"").doesNotContain("\"user\"");
    for (String store : List.of("conversations", "inboxes", "memberships")) {
      admin(ExitCode.OK, "store drop quay_" + store + " --yes");
    }
  }

  private static String readerOf(String store, int exitCode, String line) {
    Path token = directory.resolve(store + ".token");
    admin(ExitCode.OK, "account create " + store + " read:" + store);
    admin(ExitCode.OK, "token create " + store + " --out " + token);
    String flags = " -e " + address + " --ca " + certs.resolve("ca.crt") + " --token-file " + token;
    String printed = run(store, exitCode, line + flags);
    admin(ExitCode.OK, "account drop " + store);
    return printed;
  }

  @Test
  void anAccountThatMayOnlyAppendImportsByKeysAndIsToldSo() throws Exception {
    admin(ExitCode.OK, "store create moved --id name");
    admin(ExitCode.OK, "account create mover append:moved viewer");
    Path token = directory.resolve("mover.token");
    admin(ExitCode.OK, "token create mover --out " + token);
    String line = "{\"conversation\":\"%s\",\"sender\":\"ana\",\"ts_ms\":1,\"text\":\"hi\"}\n";
    Path first = Files.writeString(directory.resolve("first.jsonl"), line.formatted("b"));
    Path later =
        Files.writeString(
            directory.resolve("later.jsonl"), line.formatted("a") + line.formatted("b"));
    String options =
        " --conversations moved --no-inbox -o json -e %s --token-file %s --ca %s"
            .formatted(address, token, certs.resolve("ca.crt"));

    run("mover", ExitCode.OK, "import " + first + options);

    assertThat(run("mover", ExitCode.OK, "import " + later + options))
        .contains("may not read store moved", "\"duplicates\":1", "\"new_messages\":1")
        .contains("time of the import", "append and manage on store moved", "\"own_times\":false");

    // Release 0.4 gave a message with an id the key that "b" has by now.
    String withId = line.replace("}", ",\"source_id\":\"%s\"}");
    Path ids =
        Files.writeString(
            directory.resolve("ids.jsonl"), withId.formatted("b", 1) + withId.formatted("c", 2));
    assertThat(run("mover", ExitCode.OK, "import " + ids + options))
        .contains("\"duplicates\":1", "\"new_messages\":1");
    Path twin = Files.writeString(directory.resolve("twin.jsonl"), withId.formatted("c", 3));
    assertThat(run("mover", ExitCode.OK, "import " + twin + options))
        .contains("\"duplicates\":0", "\"new_messages\":1");
    admin(ExitCode.OK, "account drop mover");
    admin(ExitCode.OK, "store drop moved --yes");
  }

  @Test
  void anAccessKeyIsShownOnceListedAndRevoked() {
    admin(ExitCode.OK, "account create signer reader:im_* --service");
    String line =
        admin(ExitCode.OK, "access-key create signer --ttl 1d --note staging")
            .lines()
            .findFirst()
            .orElseThrow();
    assertThat(line).matches("tlk[0-9a-f]{16} tlsk_[0-9a-f]{64}");
    String id = line.substring(0, line.indexOf(' '));

    assertThat(admin(ExitCode.OK, "access-key list signer -o json"))
        .contains(id, "staging", "end_time_ms", "master_key_fingerprint")
        .doesNotContain("tlsk_");
    assertThat(admin(ExitCode.OK, "access-key revoke " + id)).contains(id + " of signer");
    assertThat(admin(ExitCode.FAILED, "access-key revoke " + id))
        .contains("'tideline access-key list'");
    assertThat(admin(ExitCode.OK, "access-key list")).contains("There are no access keys");
    admin(ExitCode.OK, "account drop signer");
  }

  @Test
  void storesSayWhoIsAudited() {
    admin(ExitCode.OK, "store create watched --id user --audit all");
    assertThat(admin(ExitCode.OK, "store describe watched -o json")).contains("\"audit\":\"all\"");
    admin(ExitCode.OK, "store alter watched --audit people");
    assertThat(admin(ExitCode.OK, "store describe watched -o json")).doesNotContain("audit");
    admin(ExitCode.OK, "store drop watched --yes");
  }

  @Test
  void accountGetsATokenLogsInAndLosesItsRights() throws Exception {
    assertThat(admin(ExitCode.OK, "account create ana writer:im_* edit:log"))
        .contains("ana has writer:im_* edit:log.");
    Path file = directory.resolve("ana.token");
    admin(ExitCode.FAILED, "token create nobody --out " + file);
    String said = admin(ExitCode.OK, "token create ana --ttl 1d --out " + file);
    admin(ExitCode.CANNOT_CREATE, "token create ana --out " + file);
    String token = Files.readString(file).strip();
    assertThat(token).matches("tl_[0-9a-f]{84}");
    assertThat(said).doesNotContain(token);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    String login = "login " + address + " --token-file " + file;

    assertThat(run("ana", ExitCode.USAGE, login)).contains("no TLS");
    assertThat(run("ana", ExitCode.OK, login + " --ca " + certs.resolve("ca.crt")))
        .contains("as ana");

    Path kept = directory.resolve("ana/.config/tideline/logins");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(kept)))
        .isEqualTo("rw-------");
    run("ana", ExitCode.OK, "timeline append im_inbox ana --field text=hello");
    assertThat(run("ana", ExitCode.FAILED, "store drop im_inbox --yes"))
        .contains("permission manage");
    assertThat(run("ana", ExitCode.OK, "access whoami -e " + address)).contains("writer:im_*");
    String otherName = "access whoami -e " + address.replace("127.0.0.1", "localhost");
    assertThat(run("ana", ExitCode.FAILED, otherName))
        .as("gets no token")
        .contains("not encrypted");

    assertThat(admin(ExitCode.FAILED, "account revoke ana append:im_inbox")).contains("on im_*");
    admin(ExitCode.OK, "account revoke ana writer:im_* --keep reader:im_inbox");
    run("ana", ExitCode.FAILED, "timeline append im_inbox ana --field text=again");
    assertThat(run("ana", ExitCode.OK, "timeline scan im_inbox ana")).contains("hello");

    String id = token.substring(3, 15);
    assertThat(admin(ExitCode.OK, "token list ana")).contains(id).doesNotContain(token);
    admin(ExitCode.OK, "token revoke " + id);
    assertThat(run("ana", ExitCode.FAILED, "store list")).contains("revoked");
    run("ana", ExitCode.OK, "logout");
    assertThat(kept).doesNotExist();
  }

  @Test
  void issuerIsMadeItsUserReadsHisOwnAndKeysAreReplaced() throws Exception {
    Path keys = Files.createDirectory(directory.resolve("keys"));
    assertThat(admin(ExitCode.OK, "issuer create shop im_inbox:own --dir " + keys))
        .contains("kid shop.1", "shop.1.pem")
        .doesNotContain("PRIVATE");
    Path first = keys.resolve("shop.1.pem");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(first)))
        .isEqualTo("rw-------");
    admin(ExitCode.OK, "timeline append im_inbox kim --field text=yours");
    String kim = asUser("kim", "--issuer-key " + first);
    String commit = "cursor commit im_inbox kim 1 --reader kim";

    assertThat(run("kim", ExitCode.OK, "timeline scan im_inbox kim" + kim)).contains("yours");
    run("kim", ExitCode.FAILED, "timeline scan im_inbox ana" + kim);
    run("kim", ExitCode.FAILED, commit + kim);
    admin(ExitCode.OK, "issuer policy shop im_inbox:own,cursors");
    run("kim", ExitCode.OK, commit + kim);
    String narrow = asUser("kim", "--issuer-key " + first + " --only other");
    run("kim", ExitCode.FAILED, "timeline scan im_inbox kim" + narrow);

    assertThat(admin(ExitCode.OK, "issuer key add shop --dir " + keys)).contains("kid shop.2");
    String next = asUser("kim", "--issuer-key " + keys.resolve("shop.2.pem"));
    admin(ExitCode.FAILED, "issuer key add shop --dir " + keys);
    assertThat(keys.resolve("shop.3.pem")).as("a key that was refused").doesNotExist();
    assertThat(admin(ExitCode.FAILED, "issuer key remove shop.7")).contains("no key shop.7");
    assertThat(admin(ExitCode.OK, "issuer key remove shop.1")).contains("shop has shop.2.");
    run("kim", ExitCode.FAILED, "access whoami" + kim);
    assertThat(run("kim", ExitCode.OK, "access whoami" + next)).contains("user:shop/kim");

    admin(ExitCode.OK, "token revoke --issuer shop --user kim");
    assertThat(run("kim", ExitCode.FAILED, "access whoami" + next)).contains("revoked");
    admin(ExitCode.OK, "issuer key remove shop.2");
    assertThat(admin(ExitCode.OK, "issuer key add shop --dir " + keys)).contains("kid shop.3");
    admin(ExitCode.OK, "issuer drop shop");
    assertThat(admin(ExitCode.FAILED, "issuer show shop")).contains("tideline issuer list");
  }

  @Test
  void issuerIsShownAsItWasWrittenAndNoPrivateKeyIsSentOrWrittenOver() throws Exception {
    IssuerKeyPair pair = IssuerKeyPair.generate();
    Path secret = Files.writeString(directory.resolve("news.1.pem"), pair.privatePem());
    Path half = Files.writeString(directory.resolve("news.pub"), pair.publicPem());
    String create = "issuer create news --preset im feeds:own --calls 7 ";

    assertThat(admin(ExitCode.DATA, create + "--public-key " + secret)).contains("private key");
    admin(ExitCode.CANNOT_CREATE, create + "--dir " + directory);
    admin(ExitCode.USAGE, create + "--key-id ../x --dir " + directory);
    admin(ExitCode.OK, create + "--public-key " + half);
    admin(ExitCode.OK, "issuer limit news --tails 9 --bytes 2MiB --ttl-max 1h");

    assertThat(secret).hasContent(pair.privatePem());
    assertThat(admin(ExitCode.OK, "issuer show news"))
        .contains(
            "im_inboxes:own im_memberships:own im_conversations:member=im_memberships,cursors"
                + " feeds:own");
    admin(ExitCode.OK, "issuer policy news --preset im im_inboxes:own,cursors,receipts");
    assertThat(admin(ExitCode.OK, "issuer show news"))
        .contains("im_conversations:member=im_memberships,cursors im_inboxes:own,cursors,receipts");
    assertThat(admin(ExitCode.OK, "issuer list"))
        .containsPattern("news +news.1 +1 h 00 min +7 +100 +9 ");
    assertThat(admin(ExitCode.OK, "issuer show news -o json"))
        .contains("\"ttl_max_ms\":3600000", "\"bytes_per_second\":2097152");
    assertThat(admin(ExitCode.USAGE, "issuer policy news feeds:all")).contains("STORE:own");
    admin(ExitCode.USAGE, "issuer policy news");
    assertThat(admin(ExitCode.OK, "issuer policy news --nothing")).contains("read nothing");
    admin(ExitCode.USAGE, "token revoke --issuer news");
    assertThat(run("offline", ExitCode.OK, "token sign kim --cluster-id c --issuer-key " + secret))
        .startsWith("eyJ");
  }

  @Test
  void presetTakesAnyMessengerWithFurtherWords() throws Exception {
    String create = "issuer create web --dir " + directory + " --preset ";

    assertThat(admin(ExitCode.USAGE, create + "talk")).contains("no store talk_conversations");
    admin(ExitCode.OK, "messenger create talk");
    assertThat(admin(ExitCode.USAGE, create + "talk --allow sned")).contains("sned");
    admin(ExitCode.OK, create + "talk --allow signal,send");

    assertThat(admin(ExitCode.OK, "issuer show web"))
        .contains(
            "talk_inboxes:own", "talk_conversations:member=talk_memberships,cursors,signal,send");
    assertThat(admin(ExitCode.USAGE, "issuer policy web feeds:own --allow send"))
        .contains("--preset");
    admin(ExitCode.OK, "issuer drop web");
  }

  /** The options that show a new token of an end user. */
  private static String asUser(String user, String options) throws Exception {
    Path file = Files.createTempFile(directory, user, ".token");
    Files.writeString(file, admin(ExitCode.OK, "token sign " + user + " " + options));
    return " -e " + address + " --ca " + certs.resolve("ca.crt") + " --token-file " + file;
  }

  @Test
  void limitsAndGrantsAreListedAsTheyWereWritten() {
    admin(ExitCode.OK, "account create root admin --service");
    admin(ExitCode.OK, "account limit root --calls 500 --tails 3");
    admin(ExitCode.OK, "account limit root --bytes 1MiB --tails 0");

    assertThat(admin(ExitCode.OK, "account list -o json"))
        .containsPattern(
            "\"root\",\"kind\":\"service\",\"grants_text\":\"admin\".*"
                + "\"calls_per_second\":500,\"bytes_per_second\":1048576}");
    assertThat(admin(ExitCode.USAGE, "account grant root writer")).contains("names no stores");
    assertThat(admin(ExitCode.USAGE, "account grant root viewer:x")).contains("on the cluster");
    assertThat(admin(ExitCode.USAGE, "account grant root boss")).contains("none of reader");
    admin(ExitCode.OK, "account drop root");
    admin(ExitCode.FAILED, "account grant root viewer");
  }

  @Test
  void s19EnforcingWaitsUntilNobodyWouldBeLockedOut() {
    String asBefore = "timeline scan im_inbox bob -e " + address;
    admin(ExitCode.OK, "access observe");
    try {
      run("old", ExitCode.OK, asBefore);

      assertThat(admin(ExitCode.FAILED, "access check"))
          .containsPattern("anonymous +127.0.0.1 +TLS");
      assertThat(admin(ExitCode.FAILED, "access enforce")).contains("would be locked out");
      run("old", ExitCode.OK, asBefore);
    } finally {
      admin(ExitCode.OK, "access enforce --force");
    }
    run("old", ExitCode.FAILED, asBefore);
  }

  /** An application that only tails makes one call, and may have made it long ago. */
  @Test
  @Tag("long")
  void aTailThatIsStillOpenWouldBeLockedOutToo() throws Exception {
    admin(ExitCode.OK, "access observe");
    TailSpec spec = TailSpec.builder("im_inbox").fromFirst(Identifier.of("quiet")).build();
    try (TidelineClient stranger = TidelineClient.builder().addresses(address).build();
        Tail tail = stranger.tail(spec)) {
      assertThat(tail.next(PATIENCE)).containsInstanceOf(TailEvent.Heartbeat.class);
      for (int exitCode : List.of(ExitCode.OK, ExitCode.FAILED)) {
        await().atMost(PATIENCE).untilAsserted(() -> admin(exitCode, "access check --since 2s"));
      }
    } finally {
      admin(ExitCode.OK, "access enforce --force");
    }
  }

  /** Anybody may have made it while the cluster was open. */
  @Test
  void whoClosesAClusterIsToldOfItsIssuers() {
    admin(ExitCode.OK, "issuer create planted im_inbox:own --dir " + directory);
    try {
      for (String closing : List.of("access check --since 1ms", "access enforce --force")) {
        assertThat(admin(ExitCode.OK, closing)).contains("planted", "tideline issuer list");
      }
    } finally {
      admin(ExitCode.OK, "issuer drop planted");
    }
  }

  @Test
  void tailGoesOnWithTheSuppliersNextTokenAndEndsWithTheLast() throws Exception {
    try (TidelineClient admin = client("accounts/admin").build()) {
      AccessClient access = admin.access();
      access.createAccount("app", AccountKind.SERVICE, List.of(Grant.on("im_*", Role.READER)));
      NewToken first = access.createToken("app", "", Duration.ZERO);
      NewToken second = access.createToken("app", "", Duration.ZERO);
      AtomicReference<String> present = new AtomicReference<>(first.token());
      TailSpec spec = TailSpec.builder("im_inbox").fromFirst(Identifier.of("eve")).build();
      try (TidelineClient app = client("").token(present::get).build();
          Tail tail = app.tail(spec)) {
        assertThat(tail.next(PATIENCE)).containsInstanceOf(TailEvent.Heartbeat.class);

        present.set(second.token());
        access.revokeToken(first.info().id());
        admin(ExitCode.OK, "timeline append im_inbox eve --field text=news");

        assertThat(nextEntries(tail).result().entries()).hasSize(1);
        access.revokeToken(second.info().id());
        assertThatThrownBy(() -> nextEntries(tail))
            .isInstanceOfSatisfying(
                TidelineException.class,
                e -> assertThat(e.code()).isEqualTo(ErrorCode.UNAUTHENTICATED));
      }
    }
  }

  private static TailEvent.Entries nextEntries(Tail tail) throws InterruptedException {
    while (true) {
      if (tail.next(PATIENCE).orElseThrow() instanceof TailEvent.Entries entries) {
        return entries;
      }
    }
  }

  @Test
  void s18ClientWaitsOutItsLimit() {
    try (TidelineClient admin = client("accounts/admin").build()) {
      admin.access().createAccount("slow", AccountKind.SERVICE, List.of());
      admin.access().limit("slow", new AccountLimits(10, 0, 0));
      String token = admin.access().createToken("slow", "", Duration.ZERO).token();
      try (TidelineClient slow = client("").token(token).build()) {
        long began = System.nanoTime();

        for (int i = 0; i < 15; i++) {
          assertThat(slow.access().caller().name()).isEqualTo("slow");
        }

        assertThat(Duration.ofNanos(System.nanoTime() - began).toMillis()).isGreaterThan(450);
      }
    }
  }

  @Test
  void clientSendsNoTokenInPlainTextAndTellsOfASupplierThatFails() {
    assertThatThrownBy(() -> TidelineClient.builder().addresses(address).token("tl_x").build())
        .hasMessageContaining("needs tls");
    try (TidelineClient plain = TidelineClient.connect(address)) {
      assertThatThrownBy(() -> plain.withToken(() -> "tl_x")).hasMessageContaining("needs tls");
    }
    try (TidelineClient client = client("").token(() -> "two words").build()) {
      assertThatThrownBy(() -> client.access().caller())
          .hasMessageContaining("the supplier gave no token")
          .hasMessageNotContaining("two words");
    }
  }

  /** The folder of all certificates has the CA alone. */
  private static TidelineClientBuilder client(String folder) {
    return TidelineClient.builder()
        .addresses(address)
        .tls(TlsOptions.folder(certs.resolve(folder)));
  }

  private static String admin(int exitCode, String line) {
    return run("admin", exitCode, line);
  }

  /** Both streams, of a user with a home of his own. */
  private static String run(String user, int exitCode, String line) {
    StringWriter text = new StringWriter();
    PrintWriter both = new PrintWriter(text, true);
    ToolContext context =
        new ToolContext(
            InputStream.nullInputStream(),
            OutputStream.nullOutputStream(),
            both,
            both,
            false,
            100,
            Map.of("HOME", directory.resolve(user).toString()),
            InstantSource.system(),
            System::nanoTime);
    List<String> words = List.of(line.split(" "));
    int ended = Main.commandLine(context, List.of(), words).execute(words.toArray(String[]::new));
    assertThat(ended).as("%s: %s", line, text).isEqualTo(exitCode);
    return text.toString();
  }
}
