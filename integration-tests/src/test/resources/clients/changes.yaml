one update sets, removes, adds and changes sets:
  - append: {timeline: [~room], message: {text: a, draft: true, views: 9007199254740992, score: 0.5, likes: [ana], seen: [ana, bob], owner: ana}}
  - update:
      timeline: [~room]
      id: 1
      set: {text: {parts: [b]}}
      remove: [draft]
      add: {views: 1, score: 0.25, debt: -2}
      addToSet: {likes: [ana, bob]}
      removeFromSet: {seen: [ana]}
      setIfAbsent: {owner: bob, topic: tides}
    gives: {revision: 1, values: {views: 9007199254740993, score: 0.75, debt: -2, likes: [ana, bob], seen: [bob], owner: ana, topic: tides}}
  - get: {timeline: [~room], id: 1}
    by: java
    gives:
      message: {text: {$json: {parts: [b]}}, views: 9007199254740993, score: 0.75, debt: -2, likes: [ana, bob], seen: [bob], owner: ana, topic: tides}

fifty simultaneous reactions take fifty calls:
  - append: {timeline: [~room], message: {text: hi}}
  - parallel: {$each: {op: update, timeline: [~room], id: 1, add: {count: 1}, addToSet: {likes: [user<n>]}}, to: 50}
  - calls: {Update: 50}
  - get: {timeline: [~room], id: 1}
    gives: {revision: 50, message: {text: hi, count: 50, likes: {$anyOrder: {$each: user<n>, to: 50}}}}

reactions whose answers are lost count once:
  - append: {timeline: [~room], message: {text: hi}}
  - loseAnswer: {method: Update, times: 10}
  - parallel: {$each: {op: update, timeline: [~room], id: 1, add: {count: 1}}, to: 10}
    gives: {$anyOrder: {$each: {values: {count: <n>}}, to: 10}}
  - get: {timeline: [~room], id: 1}
    gives: {message: {text: hi, count: 10}}

absent meta is created only on request, and once:
  - updateMeta: {timeline: [~room], add: {members: 1}}
    fails: {reason: META_NOT_FOUND}
  - loseAnswer: {method: UpdateMeta}
  - updateMeta: {timeline: [~room], add: {members: 1}, create: true}
    gives: {values: {members: 1}}
  - updateMeta: {timeline: [~other], set: {title: a}, create: true}
  - getMetas: {timelines: [[~room], [~other]]}
    by: java
    gives: [{members: 1}, {title: a}]

a thousand meta records take one call each way:
  - putMetas: {store: sessions, items: {$each: {timeline: [~group, <n>], fields: {since: <n>}}, to: 1000}}
  - getMetas: {store: sessions, timelines: {$each: [~group, <n>], to: 1000}}
    gives: {$each: {since: <n>}, to: 1000}
  - calls: {BatchPutMeta: 1, BatchGetMeta: 1}

a batch of meta whose answer is lost is written once:
  - loseAnswer: {method: BatchPutMeta}
  - putMetas: {items: [{timeline: [~z], fields: {title: z}}, {timeline: [~a], fields: {title: a}}]}
  - getMetas: {timelines: [[~z], [~none], [~a]]}
    gives: [{title: z}, null, {title: a}]
  - updateMeta: {timeline: [~z], set: {title: again}}
    by: java
    gives: {revision: 2}

a cursor goes back only when it is set:
  - parallel: {$each: {op: append, timeline: [~room], message: {text: hi}}, to: 3}
    by: java
  - loseAnswer: {method: CommitCursors}
  - commit: {timeline: [~room], reader: ana, id: 3}
    gives: 3
  - commit: {timeline: [~room], reader: ana, id: 1}
    gives: 3
  - loseAnswer: {method: SetCursors}
  - setCursor: {timeline: [~room], reader: ana, id: 1}
    gives: 1
  - conversations: {timelines: [[~room]], reader: ana}
    gives: [{unread: 2}]
  - commit: {timeline: [~room], reader: ana, id: 4}
    fails: {reason: OUT_OF_RANGE}

a reader is removed from named timelines, or from all:
  - parallel: {$each: {op: append, timeline: [~room<n>], message: {text: hi}}, to: 130}
    by: java
  - parallel: {$each: {op: commit, timeline: [~room<n>], reader: ~gone, id: 1}, to: 130}
    by: java
  - parallel: {$each: {op: commit, timeline: [~room<n>], reader: ana/phone, id: 1}, to: 2}
    by: java
  - removeCursors: {timelines: [[~room1]], reader: ana}
    gives: 1
  - removeCursors: {reader: ~gone}
    gives: 130

meta that does not fit one reply is read in further calls:
  - parallel: {$each: {op: putMeta, store: sessions, timeline: [~group, <n>], fields: {number: <n>, text: {$letters: 900000}}}, to: 5}
    by: java
  - getMetas: {store: sessions, timelines: {$each: [~group, <n>], to: 5}}
    gives: {$each: {$has: {number: <n>}}, to: 5}
  - calls: {BatchGetMeta: 2}
