package io.tideline.tools.query;

import static io.tideline.client.search.Query.all;
import static io.tideline.client.search.Query.and;
import static io.tideline.client.search.Query.exists;
import static io.tideline.client.search.Query.inBox;
import static io.tideline.client.search.Query.match;
import static io.tideline.client.search.Query.near;
import static io.tideline.client.search.Query.not;
import static io.tideline.client.search.Query.or;
import static io.tideline.client.search.Query.phrase;
import static io.tideline.client.search.Query.prefix;
import static io.tideline.client.search.Query.range;
import static io.tideline.client.search.Query.searchBox;
import static io.tideline.client.search.Query.suffix;
import static io.tideline.client.search.Query.term;
import static io.tideline.client.search.Query.wildcard;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.tideline.client.GeoPoint;
import io.tideline.client.search.IndexKind;
import io.tideline.client.search.Query;
import io.tideline.server.search.syntax.QueryFields;
import io.tideline.server.search.syntax.QuerySyntaxException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class QueryParserTest {
  private static final ZonedDateTime NOW = ZonedDateTime.parse("2026-03-10T12:00+08:00");

  private static final QueryFields FIELDS =
      fields("sender:keyword,text:text,file:keyword:suffixes,n:long,x:double,ok:bool,place:geo");

  private static final Query ANA = term("sender", "ana");
  private static final Query A = box("a");
  private static final Query B = box("b");

  private static QueryFields fields(String schema) {
    return QueryText.fields(SchemaText.parse(List.of(schema.split(","))), IndexKind.MESSAGES);
  }

  private static Query box(String text) {
    return searchBox("text", text);
  }

  private static Instant at(String localTime) {
    return OffsetDateTime.parse(localTime + "+08:00").toInstant();
  }

  private static Query during(String start, String end) {
    return range("_time").from(at(start)).below(at(end));
  }

  static Stream<Arguments> queries() {
    return Stream.of(
        arguments(" ", all()),
        arguments("*", all()),
        arguments(
            "sender:ana AND text:\"天气 不错\" AND time:[2026-01-01 TO *]",
            and(ANA, phrase("text", "天气 不错"), range("_time").from(at("2026-01-01T00:00")))),
        arguments("a sender:ana OR b", or(and(A, ANA), B)),
        arguments("sender:ana (a OR b)", and(ANA, or(A, B))),
        arguments("a -b NOT sender:ana", and(A, not(B), not(ANA))),
        arguments("-(a OR b) -\"c d\"", and(not(or(A, B)), not(phrase("text", "c d")))),
        arguments("a or - ORDER\u3000why?", box("a or ORDER why?")),
        arguments("\"a \\\"b\\\" c*\"~2", phrase("text", "a \"b\" c*").slop(2)),
        arguments("a lun*", box("a lun*")),
        arguments("lu?ch", wildcard("text", "lu?ch")),
        arguments("20*6", wildcard("text", "20*6")),
        arguments("really?!", box("really?!")),
        arguments("example.com/watch?v=1", box("example.com/watch?v=1")),
        arguments("watch?v=1*", box("watch?v=1*")),
        arguments("吃饭吗?好", box("吃饭吗?好")),
        arguments("\"a b\" - \"c d\"", and(phrase("text", "a b"), phrase("text", "c d"))),
        arguments("sender:ana && 👍 !!!", and(ANA, box("👍"))),
        arguments("&", box("&")),
        arguments("text:(a AND 12:30)", box("a 12:30")),
        arguments("#tag @ana C++ 北京天气", box("#tag @ana C++ 北京天气")),
        arguments("-北京天气 -#tag", and(not(box("\"北京天气\"")), not(box("#tag")))),
        arguments("\\-a \\#b c\\*d*", and(match("text", "-a #b"), match("text", "c*d").prefix())),
        arguments("fatal: at 12:30 sender:ana", and(box("fatal: at 12:30"), ANA)),
        arguments("http://a.io/b?c*d OR D:\\logs", or(box("http://a.io/b?c*d"), box("D:\\logs"))),
        arguments("error -110", box("error -110")),
        arguments("login -2fa", and(box("login"), not(box("2fa")))),
        arguments("text:(a -1.5x)", and(box("a"), not(box("1.5x")))),
        arguments("a -5°C -5度 -1e5 -5%", box("a -5°C -5度 -1e5 -5%")),
        arguments("sender:(-2fa)", term("sender", "-2fa")),
        arguments("text:-5", box("-5")),
        arguments("a -\"5\"", and(box("a"), not(phrase("text", "5")))),
        arguments("x:(-.5)", term("x", -0.5)),
        arguments("time:>=0", range("_time").from(0)),
        arguments("sender:(ana OR user:7)", or(ANA, term("sender", "user:7"))),
        arguments("sender:\"a b*\"", term("sender", "a b*")),
        arguments("\"sender\":a\\ b\\*", term("sender", "a b*")),
        arguments("sender:an*", prefix("sender", "an")),
        arguments("sender:an\\**a", wildcard("sender", "an\\**a")),
        arguments("file:?a*\\?b", wildcard("file", "?a*\\?b")),
        arguments("n:[1 TO 1]", range("n").from(1).through(1)),
        arguments("sender:[ｚ TO 😀]", range("sender").from("ｚ").through("😀")),
        arguments("file:*.png", suffix("file", ".png")),
        arguments("(file:*) place:*", and(exists("file"), exists("place"))),
        arguments("n:-5 n:(-1 OR NOT 2)", and(term("n", -5), or(term("n", -1), not(term("n", 2))))),
        arguments("x:1 ok:true", and(term("x", 1.0), term("ok", true))),
        arguments("n:[1 TO 5}", range("n").from(1).below(5)),
        arguments("sender:{ ! TO \"*\" ]", range("sender").above("!").through("*")),
        arguments("id:(>3 <=9)", and(range("_id").above(3), range("_id").through(9))),
        arguments("id:1,234", term("_id", 1_234)),
        arguments("x:>=-1e3", range("x").from(-1000.0)),
        arguments("time:2026", during("2026-01-01T00:00", "2027-01-01T00:00")),
        arguments("_time:2026-02", during("2026-02-01T00:00", "2026-03-01T00:00")),
        arguments("time:2026-02-01T08:00Z", during("2026-02-01T16:00", "2026-02-01T16:01")),
        arguments(
            "time:[2026-02-01 TO 2026-02-03]", during("2026-02-01T00:00", "2026-02-04T00:00")),
        arguments(
            "time:{2026-02-01 TO 2026-02-03}", during("2026-02-02T00:00", "2026-02-03T00:00")),
        arguments("time:>=now-2d", range("_time").from(at("2026-03-08T12:00"))),
        arguments("time:<1767603600000", range("_time").below(1767603600000L)),
        arguments("dirty:n", term("_dirty", "n")),
        arguments(
            "place:near(31.2, -121.5, 2.5km)", near("place", new GeoPoint(31.2, -121.5), 2500)),
        arguments("place:box(1,2,3,4)", inBox("place", new GeoPoint(1, 2), new GeoPoint(3, 4))));
  }

  @ParameterizedTest
  @MethodSource("queries")
  void readsWhatWasMeant(String text, Query expected) {
    assertThat(QueryText.parse(text, FIELDS, NOW))
        .isEqualTo(new QueryText.Parsed(expected, List.of()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          sender:ana AND        | 15 | is missing
          (sender:ana b         |  1 | not closed
          `n:1 || n:2`          |  5 | write OR
          a) n:x                |  6 | no 64-bit integer
          timeline:x            |  1 | use --timeline
          sender:"a"~1          | 11 | for phrases
          sender:*na            |  8 | sender:keyword:suffixes
          sender:a*b            |  8 | two fixed characters
          file:*a*b             |  6 | two fixed characters
          a n:[5 TO 1]          |  5 | runs backwards
          x:{-1 TO -1.5}        |  3 | runs backwards
          sender:[b TO a]       |  8 | runs backwards
          time:[2026 TO 2025]   |  6 | no time
          time:{2025 TO 2026}   |  6 | no time
          sender:"Ana L"*       | 15 | without quotes
          file:*".png"          |  6 | without quotes
          `sender:(a | b)`      | 11 | write OR
          text:-spam            |  6 | write NOT
          text:-"a b"           |  6 | write NOT
          time:>20260131        |  7 | not a time
          time:>1767603600      |  7 | not a time
          text:(a AND sender:b) | 13 | close them first
          text:>a               |  6 | no ranges
          n:1.5                 |  3 | no 64-bit integer
          x:NaN                 |  3 | not a number
          ok:yes                |  4 | true or false
          n:[1 5]               |  6 | TO is missing
          n:[1 TO 5             | 10 | ']' or '}'
          time:>now-3M          |  7 | minutes or months?
          time:>2026-02-30      |  7 | not a time
          place:here            |  7 | write near(
          place:near(1,200,5km) | 14 | longitude 200
          place:near(1,2,5)     | 16 | not a distance
          place:box(1,2,3)      | 16 | it takes 4 values
          """)
  void saysWhatIsWrongAndWhere(String text, int column, String problem) {
    QuerySyntaxException wrong = refusal(text, FIELDS);
    assertThat(wrong).hasMessageContaining(problem);
    assertThat(wrong.column()).isEqualTo(column);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          a AND                 |  6 | is missing
          a OR OR b             |  6 | is missing
          ()                    |  2 | is missing
          a (b                  |  3 | not closed
          a) b                  |  2 | closes nothing
          😀 "b                 |  3 | quote is not closed
          a\\                   |  2 | backslash
          sender: ana           |  8 | a value is missing
          "a b"~x               |  7 | like ~2
          *unch                 |  1 | cannot begin with a wildcard
          a g?ub                |  3 | two fixed characters
          "a b"~51              |  7 | at most 50
          example.c*m           |  1 | within one word
          a iphone1*pro         |  3 | within one word
          吃饭*好               |  1 | within one word
          `a || b`              |  3 | write OR
          a !spam               |  3 | write NOT
          !(a b)                |  1 | write NOT
          """)
  void textThatIsNoQueryIsSearchedWithAWarning(String text, int column, String problem) {
    QueryText.Parsed parsed = QueryText.parse(text, FIELDS, NOW);
    assertThat(parsed.query()).isEqualTo(box(text.replace("|| ", "")));
    assertThat(parsed.warnings()).singleElement().asString().contains("column " + column, problem);
  }

  @Test
  void conditionsAndExclusionsCountBesidePlainText() {
    assertThat(QueryText.parse("run() :) -sender:ana -b \"n:1 c", FIELDS, NOW).query())
        .isEqualTo(and(box("run()"), not(ANA), not(B), box("\"n:1 c")));
  }

  @Test
  void aMisspeltFieldIsSearchedAsTextWithAWarning() {
    QueryText.Parsed parsed = QueryText.parse("a sendr:ana", FIELDS, NOW);
    assertThat(parsed.query()).isEqualTo(box("a sendr:ana"));
    assertThat(parsed.warnings())
        .singleElement()
        .asString()
        .contains("'sendr' is not indexed; the index has sender, text, file, n,");
    assertThat(refusal("sendr:ana", fields("id:keyword"))).hasMessageContaining("not indexed");
  }

  @Test
  void aMisspeltFieldIsAlsoNamedInTextThatIsNoQuery() {
    assertThat(QueryText.parse("run() sendr:ana http://x 12:30", FIELDS, NOW).warnings())
        .satisfiesExactly(
            field -> assertThat(field).contains("'sendr' is not indexed"),
            syntax -> assertThat(syntax).contains("plain text"));
  }

  @Test
  void noTextWithoutAFieldIsRefused() {
    long seed = Long.getLong("seed", 1);
    Random random = new Random(seed);
    String[] keys = "a,bc,7,天,😀, , ,AND,OR,NOT,-,!,*,?,\",\\,(,),:,~,|,[,#".split(",");
    for (int i = 0; i < 5_000; i++) {
      String text =
          random
              .ints(1 + random.nextInt(8), 0, keys.length)
              .mapToObj(k -> keys[k])
              .collect(joining());
      assertThatCode(() -> QueryText.parse(text, FIELDS, NOW))
          .as("%s, of seed %d", text, seed)
          .doesNotThrowAnyException();
    }
  }

  @Test
  void theCaretCountsWideCharactersTwice() {
    assertThat(QueryText.picture("天气\tn:x", refusal("天气\tn:x", FIELDS)).lines())
        .containsExactly("    天气 n:x", " ".repeat(4 + 7) + "^");
  }

  @Test
  void theSchemaDecidesWhatNamesAndBareWordsMean() {
    assertThat(QueryText.parse("a id:7", fields("title:text,text:text,id:keyword"), NOW).query())
        .isEqualTo(and(or(searchBox("title", "a"), A), term("id", "7")));
    assertThat(refusal("a", fields("id:keyword"))).hasMessageContaining("no text field");
  }

  @Test
  void punctuationIsNoConditionInAnyTextField() {
    assertThat(QueryText.parse("a & b", fields("title:text,text:text"), NOW).query())
        .isEqualTo(and(or(searchBox("title", "a"), A), or(searchBox("title", "b"), B)));
  }

  @Test
  void theAnalyzerDecidesWhatAWordIs() {
    QueryFields fields = fields("w:text:whitespace,s:text:standard,g:text:ngram");
    assertThat(QueryText.parse("w:(a/b*1 &) s:ip1.c*m", fields, NOW).query())
        .isEqualTo(and(and(wildcard("w", "a/b*1"), match("w", "&")), wildcard("s", "ip1.c*m")));
    assertThat(refusal("g:lu?ch", fields)).hasMessageContaining("needs no wildcards");
  }

  @Test
  void aLongPatternIsPointedAt() {
    String longest = "a".repeat(30) + "?b";
    assertThat(QueryText.parse(longest, FIELDS, NOW).query()).isEqualTo(wildcard("text", longest));
    assertThat(refusal("text:" + longest + "c", FIELDS)).hasMessageContaining("at most 32");
  }

  @Test
  void noQueryOverflowsTheStack() {
    assertThat(refusal("(".repeat(100_000) + "n:1", FIELDS)).hasMessageContaining("levels deep");
  }

  @Test
  void aSchemaIsWrittenAsItWasTyped() {
    String schema = "a:keyword:suffixes,b:text:ngram,c:text,f:text:en:fold=case,d:date,e:geo";
    assertThat(SchemaText.write(SchemaText.parse(List.of(schema.split(","))))).isEqualTo(schema);
    assertThatThrownBy(() -> fields("a:string")).hasMessageContaining("must be keyword, text");
    assertThatThrownBy(() -> fields("a:long:ngram")).hasMessageContaining("option 'ngram'");
    assertThatThrownBy(() -> fields("a:text:en:de")).hasMessageContaining("option 'de'");
    assertThatThrownBy(() -> fields("a:long,a:text")).hasMessageContaining("twice");
  }

  private static QuerySyntaxException refusal(String text, QueryFields fields) {
    return catchThrowableOfType(
        QuerySyntaxException.class, () -> QueryText.parse(text, fields, NOW));
  }
}
