-- Timelines on PostgreSQL. Each "name:" line begins a part that PostgresContender runs by that name.

-- name: schema
-- Ids come from the timeline's row. With a sequence, a reader could pass an entry that commits late.
-- The low fill factor leaves room for updates that touch no index.
CREATE TABLE timelines (
  timeline integer PRIMARY KEY,
  last_id  bigint NOT NULL DEFAULT 0
) WITH (fillfactor = 50);

CREATE TABLE entries (
  id       bigint,
  timeline integer,
  v        bytea NOT NULL,
  PRIMARY KEY (timeline, id)
);

-- name: create-timelines
INSERT INTO timelines SELECT generate_series(0, ? - 1)

-- name: vacuum
VACUUM ANALYZE timelines, entries

-- name: append-one
WITH head AS (UPDATE timelines SET last_id = last_id + 1 WHERE timeline = ? RETURNING timeline, last_id)
INSERT INTO entries (timeline, id, v) SELECT timeline, last_id, ? FROM head
RETURNING id

-- name: fan-out
-- No two callers share a timeline, so the rows need not be locked in one order.
WITH heads AS (UPDATE timelines SET last_id = last_id + 1 WHERE timeline = ANY (?) RETURNING timeline, last_id)
INSERT INTO entries (timeline, id, v) SELECT timeline, last_id, ? FROM heads
RETURNING timeline, id

-- name: append
WITH given AS (SELECT * FROM unnest(?::integer[], ?::bytea[]) WITH ORDINALITY AS item (timeline, v, place)),
heads AS (
  UPDATE timelines SET last_id = last_id + added.count
  FROM (SELECT timeline, count(*) FROM given GROUP BY 1) added
  WHERE timelines.timeline = added.timeline
  RETURNING timelines.timeline, last_id - added.count AS previous_id),
numbered AS (
  SELECT given.*, previous_id + row_number() OVER (PARTITION BY timeline ORDER BY place) AS id
  FROM given JOIN heads USING (timeline)),
inserted AS (INSERT INTO entries (timeline, id, v) SELECT timeline, id, v FROM numbered)
SELECT id FROM numbered ORDER BY place

-- name: newest
SELECT id, v FROM entries WHERE timeline = ? ORDER BY id DESC LIMIT 20

-- name: after
-- The subquery lets the planner reuse its plan.
SELECT id, v FROM entries WHERE timeline = ? AND id > (SELECT ?::bigint) ORDER BY id LIMIT 20
