package io.tideline.it;

import static org.awaitility.Awaitility.await;

import io.tideline.client.Identifier;
import io.tideline.client.TidelineClient;
import io.tideline.client.access.UserTokenSigner;
import io.tideline.it.harness.ClosedNode;
import io.tideline.it.harness.Programs;
import io.tideline.server.FreePorts;
import io.tideline.tools.im.Im;
import io.tideline.tools.im.ImDevice;
import io.tideline.tools.im.ImDeviceState;
import io.tideline.tools.im.ImMessage;
import io.tideline.tools.im.ImReader;
import io.tideline.tools.im.ImUpdate;
import java.io.InputStream;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The page of {@code tideline im serve} in headless Chromium, against a node that enforces rights.
 * Ana's part is in {@code src/test/browser}; bob's is here, on the Java client.
 */
@Tag("slow")
class BrowserChatIT {

  private static final Path PROGRAM = Path.of("src", "test", "browser");
  private static final int TESTS_MIN = 24;
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String CHAT = "single:ana:bob";

  @TempDir Path directory;

  /**
   * Of the node and of who signs, not of the browser: so a token ends before the page expects it.
   */
  private volatile Duration ahead = Duration.ZERO;

  private final InstantSource clock = () -> Instant.now().plus(ahead);

  /** Set when ana is done. */
  private volatile boolean isOver;

  /** The id of bob's last answer. */
  private long said;

  @Test
  void s13s16h3APageOfAnotherSiteChatsWithItsUsersToken() throws Exception {
    Programs programs = new Programs(directory);
    programs.requireNodeJs();
    String chromium = programs.requireChromium();
    programs.install(PROGRAM);
    int sitePort = FreePorts.take();
    int nodePort = FreePorts.take();
    int relayPort = FreePorts.take();
    String site = "http://localhost:" + sitePort;

    try (ClosedNode node =
            new ClosedNode(directory, clock, "http.port=" + nodePort, "http.origins=" + site);
        ExecutorService threads = Executors.newCachedThreadPool()) {
      node.tideline(
          "issuer create app --preset im --dir ./ --allow receipts,all,fields=text+reply_to");
      node.tideline("issuer limit app --tails 12");
      node.tideline("account create chat owner:im_* --service");
      String token = node.tideline("token create chat");
      Files.writeString(directory.resolve("chat.token"), token);
      StringWriter greeting = new StringWriter();
      String serve =
          "im serve --bot robo --token-file ./chat.token --ca ./certs/ca.crt --issuer-key ./app.1.pem"
              + (" --port " + sitePort + " --node-url https://localhost:" + relayPort);
      Future<?> serving = threads.submit(() -> node.tideline(serve, greeting));
      Future<?> bob = serving;
      try {
        await()
            .atMost(PATIENCE)
            .until(
                () ->
                    serving.isDone() ? serving.get() == null : greeting.toString().contains(site));
        bob = threads.submit(() -> playBob(node, token));
        programs.passNodeTests(
            Map.of(
                "CHROMIUM", chromium,
                "NODE_KEY_SHA256", keyHash(node.certificates().node("node-1").resolve("tls.crt")),
                "NODE_EXTRA_CA_CERTS", directory.resolve("certs/ca.crt").toString(),
                "NODE_PORT", Integer.toString(nodePort),
                "RELAY_PORT", Integer.toString(relayPort),
                "SITE", site),
            TESTS_MIN,
            "chat.test.mjs");
      } finally {
        isOver = true;
        serving.cancel(true);
        if (bob != serving) {
          bob.get(); // If he has failed, that is why she has.
        }
      }
    }
  }

  private Void playBob(ClosedNode node, String accountToken) throws Exception {
    UserTokenSigner signer =
        UserTokenSigner.of(
                node.certificates().clusterId(),
                "app.1",
                Files.readString(directory.resolve("app.1.pem")))
            .withClock(clock);
    try (TidelineClient application = node.client().token(accountToken).build();
        TidelineClient phone =
            node.client().token(signer.renewing("bob", Duration.ofHours(2))).build();
        ImDevice device = new ImReader(phone, "bob").device(ImDeviceState.ofNewDevice())) {
      while (!isOver) {
        ImDevice.Pulled pulled = device.pull();
        for (ImUpdate update : pulled.updates()) {
          if (update instanceof ImUpdate.Received(String in, ImMessage message)
              && in.equals(CHAT)
              && message.sender().equals("ana")) {
            obey(message, application, node);
          }
        }
        if (!pulled.hasMore()) {
          device.awaitNews(Duration.ofMillis(200));
        }
      }
    }
    return null;
  }

  private void obey(ImMessage order, TidelineClient application, ClosedNode node) {
    Im im = new Im(application);
    switch (order.text()) {
      case "edit" -> im.edit(CHAT, said, "second thoughts");
      case "recall" -> im.recall(CHAT, said);
      case "read" -> new ImReader(application, "bob").markRead(CHAT, order.id());
      case "wait until I have read this" -> {
        List<Identifier> chat = List.of(Identifier.of(CHAT));
        await("her cursor")
            .atMost(PATIENCE)
            .until(
                () ->
                    application
                            .cursors()
                            .get("im_conversations", "ana", chat)
                            .getFirst()
                            .orThrow()
                            .sequenceId()
                        == order.id());
        say(im, "you have");
      }
      case "let me only read" -> {
        node.tideline("issuer policy app --preset im --allow receipts");
        say(im, "as you wish");
      }
      case "let an hour pass" -> {
        ahead = Duration.ofHours(1);
        say(im, "it is late");
      }
      default -> {
        if (order.text().startsWith("say ")) {
          say(im, order.text().substring("say ".length()));
        }
      }
    }
  }

  private void say(Im im, String text) {
    said = im.send(CHAT, "bob", text, Im.newKey());
  }

  /** By which Chromium is told to trust a certificate. */
  private static String keyHash(Path certificate) throws Exception {
    try (InputStream file = Files.newInputStream(certificate)) {
      byte[] key =
          CertificateFactory.getInstance("X.509")
              .generateCertificate(file)
              .getPublicKey()
              .getEncoded();
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("SHA-256").digest(key));
    }
  }
}
