package io.tideline.lab.bench.messenger;

import static io.tideline.lab.bench.messenger.Conversations.name;
import static io.tideline.lab.bench.messenger.Conversations.userName;
import static io.tideline.lab.bench.messenger.Partitioning.CONVERSATION;
import static io.tideline.lab.bench.messenger.Partitioning.USER;

import io.tideline.client.AppendItem;
import io.tideline.client.ConversationListSpec;
import io.tideline.client.Entry;
import io.tideline.client.FanOut;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.Meta;
import io.tideline.client.MetaBatch;
import io.tideline.client.MetaListSpec;
import io.tideline.client.MetaPutResult;
import io.tideline.client.SyncSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchScope;
import io.tideline.client.search.SearchSpec;
import io.tideline.lab.bench.peers.Callers;
import io.tideline.lab.bench.peers.Leaders;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Tideline without delivery: the application lists the members, appends, and fans out. */
final class ThreeCallsBackend implements Backend {
  private static final String CONVERSATIONS = "three_conversations";
  private static final String INBOXES = "three_inboxes";
  private static final String MEMBERS = "three_members";
  private static final String MEMBERSHIPS = "three_memberships";
  private static final String ID = "conversation_sequence_id";

  private final TidelineClient client;
  private final Conversations conversations;
  private final int partitions;

  ThreeCallsBackend(TidelineClient client, int partitions) {
    this.partitions = partitions;
    this.client = client;
    this.conversations = new Conversations(client, CONVERSATIONS);
  }

  @Override
  public void create(Population people, Callers callers) throws InterruptedException {
    Partitioning split = new Partitioning(people, partitions);
    client
        .stores()
        .create(split.store(CONVERSATIONS, CONVERSATION).messageIndex(Conversations.INDEX).build());
    client.stores().create(split.store(INBOXES, USER).ttl(Conversations.INBOX_TTL).build());
    client.stores().create(split.store(MEMBERS, CONVERSATION, USER).build());
    client.stores().create(split.store(MEMBERSHIPS, USER, CONVERSATION).build());
    Leaders.spread(client);
    callers.forEach(people.users(), user -> join(userName(user), people.conversationsOf(user)));
  }

  private void join(String user, int[] joined) {
    Message record = Message.builder().put("after", 0L).build();
    MetaBatch.Builder members = MetaBatch.builder(MEMBERS);
    MetaBatch.Builder memberships = MetaBatch.builder(MEMBERSHIPS);
    for (int conversation : joined) {
      members.put(Identifier.of(name(conversation), user), record);
      memberships.put(Identifier.of(user, name(conversation)), record);
    }
    client.meta().putAll(members.build()).forEach(MetaPutResult::orThrow);
    client.meta().putAll(memberships.build()).forEach(MetaPutResult::orThrow);
  }

  @Override
  public void load(Population people) {
    conversations.load(people.history());
    conversations.appendAll(
        people.history().stream()
            .flatMap(line -> copies(line, people.members(line.conversation()))));
  }

  private static Stream<AppendItem> copies(Line line, int[] members) {
    Message copy = copy(line);
    return Arrays.stream(members)
        .mapToObj(user -> AppendItem.of(TimelineKey.of(INBOXES, userName(user)), copy));
  }

  private static Message copy(Line line) {
    return Conversations.message(line.sender(), line.text())
        .put(CONVERSATION, name(line.conversation()))
        .put(ID, line.id())
        .build();
  }

  @Override
  public long send(int conversation, int sender, String text) {
    List<Identifier> members = namesUnder(MEMBERS, name(conversation));
    if (!members.contains(Identifier.of(userName(sender)))) {
      throw new WrongAnswerException("user %d is not among %s", sender, members);
    }
    Message message = Conversations.message(sender, text).build();
    long id = client.append(conversations.timeline(conversation), message).sequenceId();
    Message copy = copy(new Line(conversation, id, sender, text));
    var _ = client.fanOut(FanOut.builder(copy).inboxes(INBOXES, members).build()).orThrow();
    return id;
  }

  private List<Identifier> namesUnder(String store, String prefix) {
    List<Identifier> names = new ArrayList<>();
    for (Meta record : client.meta().list(MetaListSpec.of(store).withPrefix(prefix))) {
      names.add(Identifier.of(Conversations.lastField(record.timeline())));
    }
    return names;
  }

  /** The fan-outs of two senders can overtake each other. */
  @Override
  public boolean keepsOrder() {
    return false;
  }

  @Override
  public Position endOfInbox(int user) {
    TimelineKey inbox = TimelineKey.of(INBOXES, userName(user));
    return at(inbox.identifier(), client.head(inbox).lastSequenceId());
  }

  private Position at(Identifier inbox, long position) {
    return limit -> {
      SyncSpec spec = SyncSpec.builder(INBOXES).after(inbox, position).limit(limit).build();
      List<Line> lines = new ArrayList<>();
      long last = position;
      for (Entry entry : client.sync(spec).getFirst().orThrow().entries()) {
        Message copy = entry.message();
        lines.add(
            Conversations.line(
                copy.getString(CONVERSATION).orElseThrow(), copy.getLong(ID).orElseThrow(), copy));
        last = entry.sequenceId();
      }
      return new Pulled(lines, at(inbox, last), lines.size() == limit);
    };
  }

  @Override
  public long markRead(int conversation, int user, long id) {
    return client
        .cursors()
        .commit(conversations.timeline(conversation), userName(user), id)
        .sequenceId();
  }

  @Override
  public List<Listed> list(int user) {
    String reader = userName(user);
    return Conversations.listed(
        client.conversations(
            ConversationListSpec.memberships(CONVERSATIONS, MEMBERSHIPS, reader)
                .withReader(reader)
                .withUnreadLimit(UNREAD_MAX)
                .withUnreadNotFrom(Conversations.SENDER, reader)));
  }

  @Override
  public List<Line> search(int user, String word) {
    SearchSpec spec =
        SearchSpec.builder(CONVERSATIONS, Query.searchBox(Conversations.TEXT, word))
            .scope(SearchScope.timelines(namesUnder(MEMBERSHIPS, userName(user))))
            .build();
    return Conversations.lines(client.search().messages(spec));
  }

  @Override
  public void settle() {
    conversations.awaitIndex();
  }
}
