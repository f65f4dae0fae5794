package io.tideline.lab.bench.peers;

import com.mongodb.ReadConcern;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.ClusteredIndexOptions;
import com.mongodb.client.model.CreateCollectionOptions;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.InsertManyOptions;
import com.mongodb.client.model.Sorts;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.conversions.Bson;

/**
 * MongoDB through its synchronous driver. One collection is clustered by timeline and id, so it
 * needs no index. A write waits until a majority has it in the journal. MongoDB gives no ids, which
 * would take a transaction; it is told them.
 */
final class MongoContender implements Contender {
  private static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(true);

  private static final String COLLECTION = "entries";

  /** The timeline in the upper half, and the id in the lower. */
  private static final String KEY = "_id";

  private static final long ID_MAX = 0xFFFF_FFFFL;
  private static final String VALUE = "v";

  private final MongoClient client;
  private final MongoCollection<BsonDocument> entries;
  private final Rows rows;

  MongoContender(String address, Rows rows) {
    this.rows = rows;
    this.client = MongoClients.create(address);
    try {
      MongoDatabase database =
          client
              .getDatabase("bench")
              .withWriteConcern(WriteConcern.MAJORITY.withJournal(true))
              .withReadConcern(ReadConcern.MAJORITY);
      database.createCollection(
          COLLECTION,
          new CreateCollectionOptions()
              .clusteredIndexOptions(new ClusteredIndexOptions(Indexes.ascending(KEY), true)));
      this.entries = database.getCollection(COLLECTION, BsonDocument.class);
    } catch (RuntimeException e) {
      client.close();
      throw e;
    }
  }

  private static long key(int timeline, long id) {
    return ((long) timeline << Integer.SIZE) | id;
  }

  private static BsonDocument entry(int timeline, long id, byte[] value) {
    return new BsonDocument(KEY, new BsonInt64(key(timeline, id)))
        .append(VALUE, new BsonBinary(value));
  }

  @Override
  public CompletableFuture<?> append(int caller, int[] timelines, long[] ids) {
    return insertAll(timelines, ids, i -> rows.value(timelines[i], ids[i]));
  }

  @Override
  public CompletableFuture<?> fanOut(int caller, int[] timelines, long[] ids, byte[] value) {
    return insertAll(timelines, ids, _ -> value);
  }

  private CompletableFuture<?> insertAll(int[] timelines, long[] ids, IntFunction<byte[]> values) {
    entries.insertMany(
        IntStream.range(0, ids.length)
            .mapToObj(i -> entry(timelines[i], ids[i], values.apply(i)))
            .toList(),
        new InsertManyOptions().ordered(false));
    return DONE;
  }

  @Override
  public CompletableFuture<?> appendOne(int caller, int timeline, long id) {
    entries.insertOne(entry(timeline, id, rows.value(timeline, id)));
    return DONE;
  }

  @Override
  public CompletableFuture<?> newest(int caller, Rows.Expected reply) {
    return read(0, Sorts.descending(KEY), reply);
  }

  @Override
  public CompletableFuture<?> after(int caller, long id, Rows.Expected reply) {
    return read(id, Sorts.ascending(KEY), reply);
  }

  private CompletableFuture<?> read(long afterId, Bson order, Rows.Expected reply) {
    long base = key(reply.timeline(), 0);
    entries
        .find(Filters.and(Filters.gt(KEY, base + afterId), Filters.lte(KEY, base + ID_MAX)))
        .sort(order)
        .limit(Shape.PULL_ENTRIES)
        .forEach(
            entry ->
                reply.take(
                    entry.getInt64(KEY).getValue() - base,
                    ByteBuffer.wrap(entry.getBinary(VALUE).getData())));
    return DONE;
  }

  @Override
  public void close() {
    client.close();
  }
}
