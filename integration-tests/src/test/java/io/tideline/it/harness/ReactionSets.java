package io.tideline.it.harness;

import io.tideline.client.EntryUpdate;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;

/** Writes reactions as stored messages may have them: as a set of users in a field. */
public final class ReactionSets {

  private ReactionSets() {}

  public static void add(
      TidelineClient client, TimelineKey conversation, long id, String user, String kind) {
    EntryUpdate.Builder update =
        EntryUpdate.builder().addToSet(Messenger.REACTION_PREFIX + kind, user);
    var _ = client.update(conversation, id, update.announced().build());
  }
}
