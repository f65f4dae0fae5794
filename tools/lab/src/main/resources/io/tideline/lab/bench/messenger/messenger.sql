-- A messenger on PostgreSQL. Each "name:" line begins a part that PostgresBackend runs by that name.

-- name: schema
-- There are no foreign keys: send() makes the one check that is needed.
-- The low fill factors leave room for updates that touch no index.
CREATE TABLE users (
  id            integer PRIMARY KEY,
  last_position bigint NOT NULL DEFAULT 0
) WITH (fillfactor = 50);

CREATE TABLE conversations (
  id      integer PRIMARY KEY,
  last_id bigint NOT NULL DEFAULT 0
) WITH (fillfactor = 50);

CREATE TABLE members (
  conversation integer,
  member       integer,
  joined_after bigint NOT NULL DEFAULT 0,
  read_through bigint NOT NULL DEFAULT 0,
  PRIMARY KEY (conversation, member)
) WITH (fillfactor = 70);
CREATE INDEX ON members (member);

CREATE TABLE messages (
  conversation integer,
  sender       integer NOT NULL,
  id           bigint,
  sent_at      timestamptz NOT NULL DEFAULT clock_timestamp(),
  message_key  uuid NOT NULL UNIQUE,
  recalled     boolean NOT NULL DEFAULT false,
  body         text NOT NULL,
  words        tsvector GENERATED ALWAYS AS (to_tsvector('simple', body)) STORED,
  -- Unread messages are counted from this index alone.
  PRIMARY KEY (conversation, id) INCLUDE (sender, recalled)
);

-- Positions come from the user's row. With a sequence, a device could pass a row that commits late.
CREATE TABLE inbox (
  member       integer,
  conversation integer NOT NULL,
  position     bigint,
  id           bigint NOT NULL,
  PRIMARY KEY (member, position)
);

CREATE FUNCTION send(target integer, author integer, content text, key uuid) RETURNS bigint
LANGUAGE plpgsql AS $$
DECLARE
  new_id     bigint;
  recipients integer[];
BEGIN
  -- A repetition that races with its first attempt fails on the unique key, and can be repeated.
  SELECT id INTO new_id FROM messages WHERE message_key = key;
  IF FOUND THEN
    RETURN new_id;
  END IF;

  UPDATE conversations SET last_id = last_id + 1 WHERE id = target RETURNING last_id INTO new_id;
  recipients := ARRAY(SELECT member FROM members WHERE conversation = target);
  IF author <> ALL (recipients) THEN
    RAISE 'user % is no member of conversation %', author, target;
  END IF;
  INSERT INTO messages (conversation, id, sender, message_key, body)
  VALUES (target, new_id, author, key, content);

  -- Locking in one order rules out deadlocks.
  PERFORM FROM users WHERE id = ANY (recipients) ORDER BY id FOR NO KEY UPDATE;
  WITH advanced AS (
    UPDATE users SET last_position = last_position + 1 WHERE id = ANY (recipients)
    RETURNING id, last_position
  )
  INSERT INTO inbox (member, position, conversation, id)
  SELECT id, last_position, target, new_id FROM advanced;
  RETURN new_id;
END $$;

-- name: load-members
INSERT INTO members (member, conversation) SELECT * FROM unnest(?, ?)

-- name: after-members
INSERT INTO users (id) SELECT DISTINCT member FROM members ORDER BY 1

-- name: load-messages
INSERT INTO messages (conversation, id, sender, message_key, body)
SELECT * FROM unnest(?, ?, ?, ?::uuid[], ?)

-- name: after-messages
INSERT INTO conversations SELECT conversation, max(id) FROM messages GROUP BY 1 ORDER BY 1;
INSERT INTO inbox (member, position, conversation, id)
SELECT member, row_number() OVER (PARTITION BY member ORDER BY message_key), conversation, id
FROM messages JOIN members USING (conversation);
UPDATE users SET last_position = (SELECT max(position) FROM inbox WHERE member = users.id);
CREATE EXTENSION IF NOT EXISTS btree_gin;
-- Every search reads the whole pending list, so that is kept short.
CREATE INDEX messages_words ON messages USING gin (conversation, words) WITH (gin_pending_list_limit = 64);

-- name: inbox-by-day
-- Expiry then drops a table, and leaves nothing to vacuum. The history fills the days 0 to 13, and 14 is today.
ALTER TABLE inbox RENAME TO whole_inbox;
CREATE TABLE inbox (
  member       integer,
  conversation integer NOT NULL,
  position     bigint,
  id           bigint NOT NULL,
  day          smallint DEFAULT 14
) PARTITION BY LIST (day);
DO $$ BEGIN
  FOR day IN 0..14 LOOP
    EXECUTE format('CREATE TABLE inbox_%s PARTITION OF inbox FOR VALUES IN (%s)', day, day);
  END LOOP;
END $$;
INSERT INTO inbox
SELECT member, conversation, position, id, day
FROM whole_inbox
JOIN (SELECT conversation, id, ntile(14) OVER (ORDER BY message_key) - 1 AS day FROM messages) dated USING (conversation, id);
DROP TABLE whole_inbox;
ALTER TABLE inbox ADD PRIMARY KEY (member, position, day);
CREATE FUNCTION drop_day(day integer) RETURNS void
LANGUAGE plpgsql AS $$ BEGIN EXECUTE format('DROP TABLE inbox_%s', day); END $$;

-- name: drop-day
SELECT drop_day(?)

-- name: vacuum
VACUUM ANALYZE users, conversations, members, messages, inbox

-- name: send
SELECT send(?, ?, ?, ?)

-- name: position
SELECT last_position FROM users WHERE id = ?

-- name: pull
SELECT conversation, id, sender, body, sent_at, position
FROM (SELECT * FROM inbox WHERE member = ? AND position > ? ORDER BY position LIMIT 20) page
JOIN messages USING (conversation, id)
ORDER BY position

-- name: sync
-- Here and in tails, the subqueries let the planner reuse its plan.
SELECT conversation, id, sender, body, sent_at, position
FROM (SELECT * FROM inbox WHERE member = ? AND position > (SELECT ?::bigint) ORDER BY position LIMIT 100) page
JOIN messages USING (conversation, id)
ORDER BY position

-- name: tails
SELECT page.*, device.number
FROM unnest((SELECT ?::integer[]), (SELECT ?::bigint[])) WITH ORDINALITY AS device (member, after, number),
LATERAL (
  SELECT conversation, id, sender, body, sent_at, position
  FROM inbox JOIN messages USING (conversation, id)
  WHERE member = device.member AND position > device.after
  ORDER BY position LIMIT 100) page
ORDER BY device.number, position

-- name: sync-today
-- A device's position would name its day, so that older tables are not searched.
SELECT conversation, id, sender, body, sent_at, position
FROM (SELECT * FROM inbox WHERE member = ? AND position > (SELECT ?::bigint) AND day >= 14 ORDER BY position LIMIT 100) page
JOIN messages USING (conversation, id)
ORDER BY position

-- name: tails-today
SELECT page.*, device.number
FROM unnest((SELECT ?::integer[]), (SELECT ?::bigint[])) WITH ORDINALITY AS device (member, after, number),
LATERAL (
  SELECT conversation, id, sender, body, sent_at, position
  FROM inbox JOIN messages USING (conversation, id)
  WHERE member = device.member AND position > device.after AND day >= 14
  ORDER BY position LIMIT 100) page
ORDER BY device.number, position

-- name: mark-read
UPDATE members SET read_through = greatest(read_through, ?) WHERE conversation = ? AND member = ?
RETURNING read_through

-- name: history
SELECT conversation, id, sender, body, sent_at FROM messages
WHERE conversation = ? AND id > (SELECT joined_after FROM members WHERE conversation = ? AND member = ?)
ORDER BY id DESC LIMIT 20

-- name: list
SELECT m.conversation, newest.id, newest.sender, newest.body, newest.sent_at, m.read_through,
  (SELECT count(*) FROM (
    SELECT FROM messages
    WHERE conversation = m.conversation AND id > greatest(m.read_through, m.joined_after)
      AND sender <> m.member AND NOT recalled
    LIMIT 1000) unread)
FROM members m
LEFT JOIN LATERAL (
  SELECT id, sender, body, sent_at FROM messages
  WHERE conversation = m.conversation AND id > m.joined_after AND NOT recalled
  ORDER BY id DESC LIMIT 1) newest ON true
WHERE m.member = ?
ORDER BY newest.sent_at DESC NULLS LAST

-- name: search
-- The subtraction keeps the planner from reading whole conversations by the primary key, and the
-- subquery lets it reuse its plan. Together they halve the cost.
SELECT conversation, id, sender, body, sent_at
FROM members JOIN messages USING (conversation)
WHERE member = ? AND id - joined_after > 0 AND NOT recalled
  AND words @@ (SELECT websearch_to_tsquery('simple', ?))
ORDER BY sent_at DESC LIMIT 20

-- name: settle
SELECT gin_clean_pending_list('messages_words')

-- name: checkpoint
CHECKPOINT

-- name: size
SELECT sum(pg_total_relation_size(oid))::bigint FROM pg_class
WHERE relkind = 'r' AND relnamespace = current_schema()::regnamespace

-- name: feed_schema
-- Posts of ordinary authors are fanned out into homes, as references. Those of celebrities are merged at the read.
CREATE TABLE follows (
  author    integer,
  follower  integer,
  celebrity boolean NOT NULL,
  PRIMARY KEY (author, follower) INCLUDE (celebrity)
);
CREATE INDEX ON follows (follower, author) WHERE celebrity;

CREATE TABLE posts (
  id     bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  author integer NOT NULL,
  body   text NOT NULL
);
CREATE INDEX ON posts (author, id);

CREATE TABLE homes (
  reader integer,
  post   bigint,
  PRIMARY KEY (reader, post)
);

-- name: feed_follow
INSERT INTO follows
SELECT author, follower, count(*) OVER (PARTITION BY author) > bound
FROM unnest(?::integer[], ?::integer[]) AS given (author, follower), (SELECT ?::integer AS bound) AS setting

-- name: feed_vacuum
VACUUM ANALYZE follows, posts, homes

-- name: feed_post
WITH post AS (INSERT INTO posts (author, body) VALUES (?, ?) RETURNING id, author)
INSERT INTO homes
SELECT f.follower, post.id
FROM post
JOIN follows own ON (own.author, own.follower) = (post.author, post.author) AND NOT own.celebrity
JOIN follows f ON f.author = own.author

-- name: feed_home
SELECT (SELECT body FROM posts WHERE posts.id = page.id)
FROM (
  (SELECT post AS id FROM homes WHERE reader = ? ORDER BY post DESC LIMIT 20)
  UNION ALL
  SELECT newest.id
  FROM follows f, LATERAL (SELECT id FROM posts WHERE author = f.author ORDER BY id DESC LIMIT 20) newest
  WHERE f.follower = ? AND f.celebrity
  ORDER BY id DESC
  LIMIT 20
) page
ORDER BY page.id DESC
