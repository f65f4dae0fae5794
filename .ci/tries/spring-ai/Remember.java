import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;

/** Gives the starter's chat memory a message, and prints what it remembers. */
@NullMarked
@EnableAutoConfiguration
public class Remember {
  public static void main(String[] arguments) {
    Map<String, Object> settings =
        Map.of(
            "tideline.chat-memory.store", "memory",
            "tideline.deadline", "2m",
            "spring.main.banner-mode", "off",
            "logging.level.root", "error");
    try (var context =
        new SpringApplicationBuilder(Remember.class).properties(settings).run(arguments)) {
      ChatMemory memory = context.getBean(ChatMemory.class);
      memory.add("ana", new UserMessage("hello"));
      memory.get("ana").forEach(message -> System.out.println(message.getText()));
    }
  }
}
