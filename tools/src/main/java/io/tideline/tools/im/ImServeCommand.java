package io.tideline.tools.im;

import io.tideline.client.TidelineClient;
import io.tideline.client.access.UserTokenSigner;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.IssuerKeyFlags;
import java.io.IOException;
import java.net.BindException;
import java.net.URI;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code tideline im serve}: the chat in a browser. It runs until its thread is interrupted. */
@Command(
    name = "serve",
    description = {
      "Serve the same chat to browsers on this machine. An example: it has no login.",
      "",
      "It is the application server: it hands out a page and the users' tokens, and changes groups."
          + " The page does the rest at a node's HTTP port, so the node must list the"
          + " page's site in http.origins, and the browser must trust the node's certificate."
          + " Where the issuer's policy lacks the action, this server sends, reacts, searches and mutes for the page.",
      "",
      "On a secured cluster its account needs owner:im_* to make the stores, and only editor:im_*"
          + " once they exist.",
    },
    footer = {
      "",
      "Examples:",
      "  tideline dev --set http.origins=http://localhost:7480 &",
      "  tideline im serve --bot robo",
      "  tideline account create chat 'owner:im_*' --service",
      "  tideline token create chat --out chat.token",
      "  tideline issuer create app --preset im --allow receipts,all,fields=text+reply_to",
      "  tideline im serve --token-file chat.token --issuer-key app.1.pem",
    })
public final class ImServeCommand implements Callable<Integer> {

  /** The default of a node's http.port. */
  private static final int NODE_HTTP_PORT = 7422;

  private static final int PORT_MAX = 65_535;

  private final ToolContext context;

  @Spec private CommandSpec spec;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      defaultValue = "7480",
      description = "Of the page, on loopback; 0 for a free one (default: ${DEFAULT-VALUE}).")
  private int port;

  @Option(
      names = "--node-url",
      paramLabel = "URL",
      description =
          "Where the page reads, like https://db.example.org:7422 (default: port 7422 of the"
              + " endpoint's host).")
  private @Nullable URI nodeUrl;

  @Option(
      names = "--bot",
      paramLabel = "USER",
      description = "Also run a scripted bot of this name, whose answers grow on the screen.")
  private @Nullable String botName;

  @Mixin private IssuerKeyFlags issuerKey;
  @Mixin private ConnectionOptions connection;

  public ImServeCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException {
    checkOptions();
    try (TidelineClient client = connection.connect()) {
      Optional<UserTokenSigner> signer = issuerKey.signerIfGiven(context, connection, client);
      if (signer.isEmpty() && !connection.isPlainText()) {
        throw usage("pages need tokens to read from a secured cluster: give --issuer-key");
      }
      Im im = new Im(client);
      im.createStores();
      signer.ifPresent(key -> tryOut(key, client));
      URI node = node();
      ImCalls calls = new ImCalls(im, node, signer, issuerKey.ttl(), Optional.ofNullable(botName));
      try (ImServer server = ImServer.start(port, ImPage.reading(node), calls);
          ImBot _ = botName == null ? null : new ImBot(ImStores.messenger(client), botName)) {
        greet(server.origin(), node);
        new CountDownLatch(1).await();
      } catch (InterruptedException stopped) {
        Thread.currentThread().interrupt();
      } catch (BindException taken) {
        throw new ToolException(
            ExitCode.UNAVAILABLE,
            "port " + port + " cannot be used: " + taken.getMessage(),
            "Give another with --port.",
            taken);
      }
      return ExitCode.OK;
    }
  }

  private void checkOptions() {
    if (botName != null && !botName.matches("[a-zA-Z0-9_.-]{1,40}")) {
      throw usage("--bot '" + botName + "' is not 1 to 40 letters, digits, '_', '.' or '-'");
    }
    if (port < 0 || port > PORT_MAX) {
      throw usage("--port " + port + " is outside 0.." + PORT_MAX);
    }
    if (nodeUrl != null
        && (nodeUrl.getHost() == null || !nodeUrl.toString().matches("https?://[^/?#@]+/?"))) {
      throw usage("--node-url " + nodeUrl + " is not like https://db.example.org:7422");
    }
    spec.parent().commandLine().getParseResult().matchedOptions().stream()
        .filter(option -> !option.inherited())
        .findFirst()
        .ifPresent(
            option -> {
              throw usage(option.longestName() + " before 'serve' is for the chat in the terminal");
            });
  }

  /** A key that the cluster does not know is told here, and not in each browser. */
  private void tryOut(UserTokenSigner signer, TidelineClient client) {
    try {
      var _ = client.withToken(signer.renewing("im-serve", issuerKey.ttl())).access().caller();
    } catch (IllegalArgumentException tooShort) {
      throw usage(String.valueOf(tooShort.getMessage()));
    }
  }

  private URI node() {
    if (nodeUrl != null) {
      return URI.create(nodeUrl.getScheme() + "://" + nodeUrl.getRawAuthority());
    }
    String host = connection.endpoints().getFirst().replaceFirst(":\\d+$", "");
    return URI.create(
        (connection.isPlainText() ? "http://" : "https://") + host + ":" + NODE_HTTP_PORT);
  }

  private void greet(String origin, URI node) {
    context.out().println("The chat is at " + origin + ". There is no login: everybody on this");
    context.out().println("machine can be any user. Pages read from " + node + ",");
    context.out().println("which needs http.origins=" + origin + ". Ctrl-C stops it.");
    context.out().flush();
  }

  private ParameterException usage(String what) {
    return new ParameterException(spec.commandLine(), what);
  }
}
