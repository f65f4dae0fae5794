package io.tideline.client;

import java.util.ArrayList;
import java.util.List;

/** Cuts well-formed JSON into tokens, and writes strings. The client has no JSON library. */
final class JsonTokens {

  private static final String PUNCTUATION = "{}[]:,";
  private static final String ESCAPED = "\"\\\b\f\n\r\t";
  private static final String ESCAPES = "\"\\bfnrt";

  private JsonTokens() {}

  /** Without blanks. Numbers keep every digit, and strings are as {@link #quote} writes them. */
  static List<String> of(String json) {
    List<String> tokens = new ArrayList<>();
    int at = 0;
    while (at < json.length()) {
      int start = at++;
      char first = json.charAt(start);
      if (first == '"') {
        StringBuilder text = new StringBuilder();
        at = readString(json, at, text);
        tokens.add(quote(text));
      } else if (first > ' ') {
        while (!endsWord(first) && at < json.length() && !endsWord(json.charAt(at))) {
          at++;
        }
        tokens.add(json.substring(start, at));
      }
    }
    return tokens;
  }

  private static boolean endsWord(char c) {
    return c <= ' ' || PUNCTUATION.indexOf(c) >= 0;
  }

  /** Returns the index after the closing quote. */
  private static int readString(String json, int start, StringBuilder text) {
    int at = start;
    for (char c = json.charAt(at++); c != '"'; c = json.charAt(at++)) {
      if (c == '\\') {
        c = json.charAt(at++);
        if (c == 'u') {
          c = (char) Integer.parseInt(json, at, at + 4, 16);
          at += 4;
        } else if (c != '/') {
          c = ESCAPED.charAt(ESCAPES.indexOf(c));
        }
      }
      text.append(c);
    }
    return at;
  }

  /** A JSON string, with only the escapes that it must have. */
  static String quote(CharSequence text) {
    StringBuilder json = new StringBuilder(text.length() + 2).append('"');
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      int escape = ESCAPED.indexOf(c);
      if (escape >= 0) {
        json.append('\\').append(ESCAPES.charAt(escape));
      } else if (c < ' ') {
        json.append(String.format("\\u%04x", (int) c));
      } else {
        json.append(c);
      }
    }
    return json.append('"').toString();
  }
}
