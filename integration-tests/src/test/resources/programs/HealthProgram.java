import io.tideline.spring.TidelineAutoConfiguration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;

/** Says for each pair of switches whether there is a health indicator of the given type. */
public final class HealthProgram {
  private HealthProgram() {}

  public static void main(String[] args) throws ClassNotFoundException {
    List<String> values = List.of("unset", "true", "false");
    for (String all : values) {
      for (String own : values) {
        Map<String, Object> properties = new HashMap<>();
        properties.put("tideline.addresses", args[0]);
        properties.put("management.health.defaults.enabled", all);
        properties.put("management.health.tideline.enabled", own);
        properties.values().removeIf("unset"::equals);
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
          context
              .getEnvironment()
              .getPropertySources()
              .addFirst(new MapPropertySource("test", properties));
          context.register(TidelineAutoConfiguration.class);
          context.refresh();
          int indicators = context.getBeansOfType(Class.forName(args[1])).size();
          System.out.println("all " + all + ", own " + own + ": " + indicators);
        }
      }
    }
  }
}
