package io.tideline.tools.formats;

import io.tideline.server.text.ImportedReaction;

/** The further fields of imported messages. They mean the same in every format. */
public final class Fields {
  /** String: the id that the message had in the other program. */
  public static final String SOURCE_ID = "source_id";

  /** String: the {@link #SOURCE_ID} of the root of the message's thread. The root has none. */
  public static final String THREAD = "thread";

  /** String: the {@link #SOURCE_ID} of the message that this one answers or quotes. */
  public static final String REPLY_TO = "reply_to";

  /** Number: the time of the last edit, in milliseconds since 1970. */
  public static final String EDITED_MILLIS = "edited_ms";

  /** True: the message was edited, and the export does not say when. */
  public static final String EDITED = "edited";

  /** List of strings: "EMOJI COUNT", then the users that the export names, all between blanks. */
  public static final String REACTIONS = ImportedReaction.FIELD;

  /** List of strings: paths, addresses or names of attached files, which are not imported. */
  public static final String ATTACHMENTS = "attachments";

  /** String: what cards, blocks, polls and the like say beyond the text, for search. */
  public static final String CARD_TEXT = "card_text";

  /** String: the sender's id, where the sender is a name. */
  public static final String SENDER_ID = "sender_id";

  /** String: the sender's display name, where the sender is an id. */
  public static final String SENDER_NAME = "sender_name";

  /** String: the conversation's display name, where the conversation is an id. */
  public static final String CONVERSATION_NAME = "conversation_name";

  private Fields() {}
}
