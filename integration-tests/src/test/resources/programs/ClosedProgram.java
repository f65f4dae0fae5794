import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.Grant;
import io.tideline.client.access.Role;
import io.tideline.spring.TidelineAutoConfiguration;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;

/** Closes a node, and calls it with a certificate, with a token, and through Spring's properties. */
public final class ClosedProgram {
  private ClosedProgram() {}

  public static void main(String[] args) {
    String address = args[0];
    Path certificates = Path.of(args[1]);
    Path admin = certificates.resolve("accounts/admin");
    String token;
    try (TidelineClient client =
        TidelineClient.builder().addresses(address).tls(TlsOptions.folder(admin)).build()) {
      client.access().enforce(true);
      client
          .access()
          .createAccount("chat", AccountKind.SERVICE, List.of(Grant.on("chats", Role.WRITER)));
      token = client.access().createToken("chat", "", Duration.ofHours(1)).token();
    }
    TimelineKey room = TimelineKey.of("chats", "closed");
    TlsOptions trusting = TlsOptions.trusting(certificates.resolve("ca.crt"));
    try (TidelineClient client =
        TidelineClient.builder().addresses(address).tls(trusting).token(token).build()) {
      long id = client.append(room, Message.of("text", "x")).sequenceId();
      System.out.println("with a token " + id);
    }
    try (TidelineClient client = TidelineClient.builder().addresses(address).tls(trusting).build()) {
      client.head(room);
    } catch (TidelineException refused) {
      System.out.println("without " + refused.code());
    }
    spring(Map.of("tideline.addresses", address, "tideline.certs", admin.toString()));
    spring(
        Map.of("tideline.addresses", address, "tideline.certs", args[1], "tideline.token", token));
  }

  private static void spring(Map<String, Object> properties) {
    try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
      context
          .getEnvironment()
          .getPropertySources()
          .addFirst(new MapPropertySource("test", properties));
      context.register(TidelineAutoConfiguration.class);
      context.refresh();
      System.out.println("spring " + context.getBean(TidelineClient.class).access().caller().name());
    }
  }
}
