package io.tideline.tools.access;

import io.tideline.client.TidelineClient;
import io.tideline.client.access.CallerInfo;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.CredentialFlags;
import io.tideline.tools.data.Login;
import io.tideline.tools.data.Logins;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tideline login} and {@code tideline logout}. */
public final class LoginCommands {
  private LoginCommands() {}

  /** Keeps a login. */
  @Command(
      name = "login",
      description = "Keep a cluster's address and your credentials for the commands that follow.",
      footer = {
        "",
        "They are tried first, and kept in ~/.config/tideline/logins, which only you can read: the token",
        "itself, and the paths of certificates. Commands go to the newest login; --endpoint picks another.",
        "Without credentials, an earlier login becomes the newest again.",
        "",
        "Examples:",
        "  tideline login 10.0.0.1,10.0.0.2,10.0.0.3 --certs certs/accounts/admin",
        "  tideline login db1.example.org --ca ca.crt --token-file ana.token",
      })
  public static final class In implements Callable<Integer> {
    private final ToolContext context;

    @Parameters(
        paramLabel = "HOST[:PORT]",
        arity = "1",
        split = ",",
        converter = ConnectionOptions.EndpointConverter.class,
        description = "A node of the cluster, or several with commas.")
    private List<String> endpoints = new ArrayList<>();

    @Mixin private CredentialFlags credentials;
    @Mixin private OutputOptions outputOptions;

    public In(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() throws IOException {
      Logins logins = Logins.of(context.environment());
      Login given = credentials.given(endpoints, context.environment());
      Login login =
          given.hasTls() || !given.token().isEmpty() ? given : logins.find(endpoints).orElse(given);
      CallerInfo caller;
      try (TidelineClient client = CredentialFlags.client(login, login.endpoints()).build()) {
        caller = client.access().caller();
      }
      logins.add(login);
      Output output = outputOptions.output(context);
      output.done(
          "Commands go to " + login + " as " + caller.name() + ", until 'tideline logout'.",
          AccessJson.of(caller).put("endpoint", login.toString()));
      for (String variable : ConnectionOptions.VARIABLES) {
        if (!context.environment().getOrDefault(variable, "").isEmpty()) {
          output.note(variable + " is set, and counts before a login.");
        }
      }
      return ExitCode.OK;
    }
  }

  /** Forgets one. */
  @Command(
      name = "logout",
      description = "Forget a login.",
      footer = {
        "",
        "Its token stays valid: 'token revoke' ends it.",
        "",
        "Examples:",
        "  tideline logout",
        "  tideline logout db1.example.org",
      })
  public static final class Out implements Callable<Integer> {
    private final ToolContext context;

    @Parameters(
        paramLabel = "HOST[:PORT]",
        arity = "0..1",
        split = ",",
        description = "A node of its cluster (default: the newest login).")
    private List<String> endpoints = new ArrayList<>();

    @Mixin private OutputOptions outputOptions;

    public Out(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() throws IOException {
      Logins logins = Logins.of(context.environment());
      Login login =
          logins
              .find(endpoints)
              .orElseThrow(
                  () ->
                      new ToolException(
                          ExitCode.FAILED,
                          "there is no such login",
                          "These are kept: " + logins.all() + "."));
      logins.remove(login);
      String next = logins.all().stream().findFirst().map(Login::toString).orElse("localhost:7420");
      outputOptions
          .output(context)
          .done(
              "Forgot " + login + ". Commands go to " + next + ".",
              Json.object().put("endpoint", login.toString()).put("next_endpoint", next));
      return ExitCode.OK;
    }
  }
}
