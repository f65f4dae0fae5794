package io.tideline.server.service.conversation;

import com.google.common.collect.Lists;
import io.tideline.proto.internal.v1.OwnIds;
import io.tideline.proto.internal.v1.TimelineSummary;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.routing.DeliveryStores;
import java.util.ArrayList;
import java.util.List;

/** Takes the summaries of a user's list from their inbox, and the rest from the conversations. */
record InboxSummaries(
    Previews previews, DeliveryStores all, List<OwnIds> own, Summaries.Reader conversations)
    implements Summaries.Reader {

  @Override
  public Summaries.Result read(
      Query query, Summaries.Batch batch, ReadOptions read, CallContext context) throws Exception {
    List<Candidate> candidates = batch.candidates();
    List<TimelineSummary> summaries =
        new ArrayList<>(
            previews.read(
                all, query.member(), Lists.transform(candidates, Candidate::key), own, context));
    List<Integer> lacking = new ArrayList<>();
    for (int place = 0; place < candidates.size(); place++) {
      TimelineSummary summary = summaries.get(place);
      // A membership record tells of a removal before the inbox hears of it.
      if (summary.getContent().isEmpty()
          || !candidates.get(place).sight().isMember()
          || summary.getTimeMs() > query.token().orderMillis()) {
        lacking.add(place);
      }
    }
    if (lacking.isEmpty()) {
      return new Summaries.Result(summaries, read.getSessionToken());
    }
    Summaries.Result rest =
        conversations.read(
            query,
            new Summaries.Batch(
                lacking.stream().map(candidates::get).toList(),
                batch.orderSinceMillis(),
                place -> batch.bytesMax().applyAsInt(lacking.get(place))),
            read,
            context);
    for (int i = 0; i < lacking.size(); i++) {
      summaries.set(lacking.get(i), rest.summaries().get(i));
    }
    return new Summaries.Result(summaries, rest.sessionToken());
  }
}
