package io.tideline.tools.formats;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.tools.cli.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who is a member after the events of each format. */
class MemberEventsTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Ana added Bo, Cy, and Di         | Ana removed Bo        | Di left
          You added Ana, Bo and Cy         | Bo was removed        | You removed Di
          Ana hat Bo und Cy hinzugefügt.   | Du hast Bo entfernt.  | Di hat die Gruppe verlassen.
          Ana añadió a Bo y a Cy           | Eliminaste a Bo       | Di salió del grupo
          Ana a ajouté Bo et Cy            | Vous avez retiré Bo   | Di est parti(e)
          Ana ha aggiunto Bo e Cy          | Hai rimosso Bo        | Di ha abbandonato
          Ana adicionou Bo e Cy            | Você removeu Bo       | Di saiu
          Ana heeft Bo en Cy toegevoegd    | Je hebt Bo verwijderd | Di heeft de groep verlaten
          """)
  void whatsAppIsReadInEachLanguageAndLayout(String added, String removed, String left)
      throws IOException {
    for (String start :
        List.of(
            "30.06.21, 08:00 - ",
            "[30.06.21, 08:00:00] \u200e",
            "[30.06.21, 08:00:00] Crew: \u200e")) {
      assertThat(chat(start, added, removed, left).isMember)
          .hasToString("{Ana=true, Bo=false, Cy=true, Di=false}");
    }
  }

  @Test
  void whatsAppKeepsNamesWholeAndTakesNoOtherWordsForThem() throws IOException {
    Found found =
        chat(
            "30.06.21, 08:00 - ",
            "Mum and Dad: Ana added Eve",
            "Bo J.: hi",
            "You changed the subject to \"we added Eve\"",
            "You added this group to a community",
            "You removed Mum and Dad and Bo J.",
            "Bo J. poistui",
            "You left");

    assertThat(found.isMember).hasToString("{Bo J.=false, Mum and Dad=false}");
    assertThat(found.unclear.toString()).contains("unknown words", "phone's owner");
  }

  @Test
  void whatsAppKnowsCommasInNamesAndNewNumbers() throws IOException {
    Found found =
        chat(
            "30.06.21, 08:00 - ",
            "You added Al (work, Oslo), Cy and +1 555 0100",
            "Berg, Bo joined using this group's invite link",
            "+1 555 0100 changed to +1 555 0199");

    assertThat(found.isMember)
        .isEqualTo(
            Map.of(
                "Al (work, Oslo)",
                true,
                "Cy",
                true,
                "Berg, Bo",
                true,
                "+1 555 0100",
                false,
                "+1 555 0199",
                true));
  }

  @ParameterizedTest
  @CsvSource({"Zoë, Zoe\u0308", "Zoe\u0308, Zoë", "Zoë, 'Zoë,'"})
  void whatsAppRemovesASenderInAnotherSpelling(String sender, String removed) throws IOException {
    assertThat(chat("30.06.21, 08:00 - ", sender + ": hi", "You removed " + removed).isMember)
        .isEqualTo(Map.of(sender, false));
  }

  @Test
  void telegramFindsTheIdsOfNames() throws IOException {
    Found found =
        json(
            ExportFormat.TELEGRAM,
            """
    {'id':7,'name':'Crew','messages':[
    {'type':'service','date_unixtime':1,'actor':'Ana','actor_id':'user1','action':'create_group','members':['Bo','Cy','user9',null]},
    {'type':'message','date_unixtime':2,'from':'Bo','from_id':'user2','text':'hi'},
    {'type':'service','date_unixtime':3,'actor':'Di','actor_id':'user4','action':'join_group_by_link'},
    {'type':'service','date_unixtime':4,'actor':'Ana','actor_id':'user1','action':'remove_members','members':['Bo']}]}
    """);

    assertThat(found.isMember)
        .hasToString("{Bo=false, Cy=true, user1=true, user2=false, user4=true}");
    assertThat(found.unclear).singleElement().asString().contains("display names");
  }

  @Test
  void discordNamesThemInMentions() throws IOException {
    Found found =
        json(
            ExportFormat.DISCORD,
            """
    {'channel':{'id':'7'},'messages':[
    {'type':'RecipientAdd','timestamp':1,'mentions':[{'name':'cy'}]},
    {'type':'RecipientRemove','timestamp':2,'mentions':[{'name':'bo'}]},
    {'type':'RecipientRemove','timestamp':3}]}
    """);

    assertThat(found.isMember).hasToString("{bo=false, cy=true}");
    assertThat(found.unclear).containsExactly("malformed events");
    assertThat(found.bad).isEmpty();
  }

  @Test
  void rocketChatNamesThemInTheText() throws IOException {
    Found found =
        json(
            ExportFormat.ROCKETCHAT,
            """
    {'rid':'7','ts':1,'t':'au','u':{'username':'ana'},'msg':'cy'}
    {'rid':'7','ts':2,'t':'ru','u':{'username':'ana'},'msg':'bo'}
    {'rid':'7','ts':3,'t':'r','u':{'username':'ana'},'msg':'Crew'}
    """);

    assertThat(found.isMember).hasToString("{bo=false, cy=true}");
    assertThat(found.titles).hasToString("{7=Crew}");
  }

  @Test
  void mattermostNamesThemInProps() throws IOException {
    Found found =
        json(
            ExportFormat.MATTERMOST,
            """
    {'type':'channel','channel':{'team':'t','name':'c','display_name':'Crew'}}
    {'type':'post','post':{'team':'t','channel':'c','create_at':1,'type':'system_add_to_channel','props':{'addedUsername':'cy'}}}
    {'type':'post','post':{'team':'t','channel':'c','create_at':2,'type':'system_remove_from_channel','props':{'removedUsername':'bo'}}}
    """);

    assertThat(found.isMember).hasToString("{bo=false, cy=true}");
    assertThat(found.titles).hasToString("{t/c=Crew}");
  }

  @Test
  void openImNamesThemInNestedJson() throws IOException {
    Found found =
        json(
            ExportFormat.OPENIM,
            notification(1509, "invitedUserList", "cy")
                + notification(1508, "kickedUserList", "bo"));

    assertThat(found.isMember).hasToString("{bo=false, cy=true}");
    assertThat(found.titles).hasToString("{sg_7=Crew}");
  }

  private static String notification(int type, String list, String user) {
    String detail =
        "{'group':{'groupName':'Crew'},'%s':[{'userID':'%s'}]}"
            .formatted(list, user)
            .replace('\'', '"');
    String content = Json.object().put("detail", detail).toString();
    return "{'doc_id':'sg_7:0','msgs':[{'msg':%s}]}\n"
        .formatted(
            Json.object().put("content_type", type).put("send_time", 1).put("content", content));
  }

  private Found chat(String start, String... lines) throws IOException {
    Path file =
        Files.write(
            directory.resolve("WhatsApp Chat with Crew.txt"),
            Stream.of(lines).map(line -> start + line).toList());
    return Found.in(file, ExportFormat.WHATSAPP, TextRows.UTC);
  }

  private Found json(ExportFormat format, String text) throws IOException {
    return Found.in(
        Files.writeString(directory.resolve("export.json"), text.replace('\'', '"')),
        format,
        ReadOptions.NONE);
  }
}
