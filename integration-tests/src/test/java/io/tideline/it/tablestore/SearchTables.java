package io.tideline.it.tablestore;

import com.alicloud.openservices.tablestore.SyncClient;
import com.alicloud.openservices.tablestore.model.CreateTableRequest;
import com.alicloud.openservices.tablestore.model.PrimaryKeyBuilder;
import com.alicloud.openservices.tablestore.model.PrimaryKeyType;
import com.alicloud.openservices.tablestore.model.PrimaryKeyValue;
import com.alicloud.openservices.tablestore.model.PutRowRequest;
import com.alicloud.openservices.tablestore.model.RowPutChange;
import com.alicloud.openservices.tablestore.model.TableMeta;
import com.alicloud.openservices.tablestore.model.TableOptions;
import com.alicloud.openservices.tablestore.model.search.CreateSearchIndexRequest;
import com.alicloud.openservices.tablestore.model.search.DeleteSearchIndexRequest;
import com.alicloud.openservices.tablestore.model.search.DescribeSearchIndexRequest;
import com.alicloud.openservices.tablestore.model.search.DescribeSearchIndexResponse;
import com.alicloud.openservices.tablestore.model.search.FieldSchema;
import com.alicloud.openservices.tablestore.model.search.IndexSchema;
import com.alicloud.openservices.tablestore.model.search.ListSearchIndexRequest;
import com.alicloud.openservices.tablestore.model.search.SearchIndexInfo;
import com.alicloud.openservices.tablestore.model.search.SearchQuery;
import com.alicloud.openservices.tablestore.model.search.SearchRequest;
import com.alicloud.openservices.tablestore.model.search.SearchResponse;
import com.alicloud.openservices.tablestore.model.search.query.QueryBuilder;
import java.util.List;

/** A table with the key (shelf, id), and the calls about its search indexes. */
record SearchTables(SyncClient client, String table) {

  static SearchTables create(SyncClient client, String table) {
    TableMeta meta = new TableMeta(table);
    meta.addPrimaryKeyColumn("shelf", PrimaryKeyType.STRING);
    meta.addPrimaryKeyColumn("id", PrimaryKeyType.INTEGER);
    client.createTable(new CreateTableRequest(meta, new TableOptions(-1, 1)));
    return new SearchTables(client, table);
  }

  static IndexSchema schema(FieldSchema... fields) {
    IndexSchema schema = new IndexSchema();
    schema.setFieldSchemas(List.of(fields));
    return schema;
  }

  static List<Long> ids(SearchResponse response) {
    return response.getRows().stream()
        .map(row -> row.getPrimaryKey().getPrimaryKeyColumn(1).getValue().asLong())
        .toList();
  }

  RowPutChange row(String shelf, long id) {
    return new RowPutChange(
        table,
        PrimaryKeyBuilder.createPrimaryKeyBuilder()
            .addPrimaryKeyColumn("shelf", PrimaryKeyValue.fromString(shelf))
            .addPrimaryKeyColumn("id", PrimaryKeyValue.fromLong(id))
            .build());
  }

  void put(RowPutChange row) {
    client.putRow(new PutRowRequest(row));
  }

  void createIndex(String index, FieldSchema... fields) {
    createIndex(index, schema(fields));
  }

  void createIndex(String index, IndexSchema schema) {
    CreateSearchIndexRequest request = new CreateSearchIndexRequest(table, index);
    request.setIndexSchema(schema);
    client.createSearchIndex(request);
  }

  void deleteIndex(String index) {
    DeleteSearchIndexRequest request = new DeleteSearchIndexRequest();
    request.setTableName(table);
    request.setIndexName(index);
    client.deleteSearchIndex(request);
  }

  DescribeSearchIndexResponse describeIndex(String index) {
    DescribeSearchIndexRequest request = new DescribeSearchIndexRequest();
    request.setTableName(table);
    request.setIndexName(index);
    return client.describeSearchIndex(request);
  }

  List<String> indexes() {
    ListSearchIndexRequest request = new ListSearchIndexRequest();
    request.setTableName(table);
    return client.listSearchIndex(request).getIndexInfos().stream()
        .map(SearchIndexInfo::getIndexName)
        .toList();
  }

  SearchRequest.Builder request(String index, SearchQuery.Builder query) {
    return SearchRequest.newBuilder().tableName(table).indexName(index).searchQuery(query.build());
  }

  SearchResponse search(String index, SearchQuery.Builder query) {
    return client.search(request(index, query).build());
  }

  List<Long> ids(String index, QueryBuilder query) {
    return ids(search(index, SearchQuery.newBuilder().query(query).limit(1_000)));
  }
}
