a tail gives the backlog, then what is new:
  - parallel: {$each: {op: append, timeline: [~a], message: {text: old}}, to: 3}
    by: java
  - tail: {timelines: [{timeline: [~a], after: 1}, {timeline: [~z], after: 0}]}
  - next: {count: 2}
    gives: [{timeline: [~a], id: 2, message: {text: old}}, {timeline: [~a], id: 3}]
  - append: {timeline: [~z], message: {text: new}}
  - next: {count: 1}
    gives: [{timeline: [~z], id: 1, message: {text: new}}]

a tail that accepts gaps goes on behind trimmed entries:
  - parallel: {$each: {op: append, timeline: [~room], message: {text: hi}}, to: 3}
    by: java
  - trim: {timeline: [~room], id: 2}
    by: java
  - tail: {timelines: [{timeline: [~room], after: 0}], skipGaps: true}
  - next: {count: 1}
    gives: [{id: 3}]

a tail whose position is of an earlier store begins with the first entry:
  - parallel: {$each: {op: append, timeline: [~room], message: {text: hi}}, to: 2}
    by: java
  - tail: {timelines: [{timeline: [~room], after: 3}]}
  - next: {count: 2}
    gives: [{id: 1}, {id: 2}]

a tail hears of an edit of an entry that it has passed:
  - append: {timeline: [~room], message: {text: hi}}
  - tail: {timelines: [{timeline: [~room], after: 1}]}
  - recall: {timeline: [~room], id: 1}
  - next: {count: 1}
    gives: [{id: 2, target: 1}]

a broken tail resumes with nothing lost or doubled:
  - append: {timeline: [~a], message: {text: one}}
  - append: {timeline: [~z], message: {text: one}}
  - tail: {timelines: [{timeline: [~a], after: 0}, {timeline: [~z], after: 0}]}
  - next: {count: 2}
    gives: {$anyOrder: [{timeline: [~a], id: 1}, {timeline: [~z], id: 1}]}
  - refuse: {method: Tail, status: RESOURCE_EXHAUSTED, reason: TOO_MANY_TAILS}
  - breakStreams: true
  - append: {timeline: [~a], message: {text: two}}
  - append: {timeline: [~z], message: {text: two}}
  - next: {count: 2}
    gives: {$anyOrder: [{timeline: [~a], id: 2}, {timeline: [~z], id: 2}]}

a tail moves on when its address dies:
  - connect: {addresses: [<first>, <second>]}
  - append: {timeline: [~room], message: {text: one}}
    by: java
  - tail: {timelines: [{timeline: [~room], after: 0}]}
  - next: {count: 1}
    gives: [{id: 1}]
  - stopLastAddress: true
  - append: {timeline: [~room], message: {text: two}}
    by: java
  - next: {count: 1}
    gives: [{id: 2}]

a refusal ends a tail:
  - tail: {store: missing, timelines: [{timeline: [~room], after: 0}]}
  - next: {count: 1}
    fails: {reason: STORE_NOT_FOUND}

a tail of cursors tells where they stand and move, also after a break:
  - parallel: {$each: {op: append, timeline: [~room], message: {text: hi}}, to: 3}
    by: java
  - commit: {timeline: [~room], reader: ana, id: 1}
  - tailCursors: {timelines: [[~room]]}
  - nextCursor: {reader: ana, id: 1}
    gives: {timeline: [~room]}
  - commit: {timeline: [~room], reader: bob, id: 2}
  - nextCursor: {reader: bob, id: 2}
  - breakStreams: true
  - commit: {timeline: [~room], reader: bob, id: 3}
  - nextCursor: {reader: bob, id: 3}

another device learns that a conversation was marked unread:
  - append: {timeline: [~z], message: {text: hi}}
  - commit: {timeline: [~z], reader: ana, id: 1}
  - tailCursors: {timelines: [[~a], [~z]], reader: ana}
  - nextCursor: {reader: ana, id: 1}
  - setCursor: {timeline: [~z], reader: ana, id: 0}
    by: java
  - nextCursor: {reader: ana, id: 0}
    gives: {timeline: [~z]}
