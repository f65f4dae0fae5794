what does not exist is no error:
  - get: {timeline: [~room], id: 1}
    gives: null
  - scan: {timeline: [~room]}
    gives: []
  - getMeta: {timeline: [~room]}
    gives: null

a scan reads page after page, in both directions:
  - parallel: {$each: {op: append, timeline: [~room], message: {text: hi}}, to: 7}
    by: java
  - scan: {timeline: [~room], pageSize: 3}
    gives: {$each: {id: <n>, message: {text: hi}}, to: 7}
  - calls: {Scan: 3}
  - scan: {timeline: [~room], backward: true, pageSize: 3}
    gives: [{id: 7}, {id: 6}, {id: 5}, {id: 4}, {id: 3}, {id: 2}, {id: 1}]
  - scan: {timeline: [~room], from: 2, limit: 4, pageSize: 3}
    gives: [{id: 2}, {id: 3}, {id: 4}, {id: 5}]
  - scan: {timeline: [~room], backward: true, limit: 3, pageSize: 2}
    gives: [{id: 7}, {id: 6}, {id: 5}]

a scan repeats only the page that failed:
  - parallel: {$each: {op: append, timeline: [~room], message: {text: hi}}, to: 5}
    by: java
  - pass: {method: Scan}
  - loseAnswer: {method: Scan}
  - scan: {timeline: [~room], pageSize: 2}
    gives: {$each: {id: <n>}, to: 5}
  - calls: {Scan: 4}

a scan that accepts gaps goes on behind trimmed entries:
  - parallel: {$each: {op: append, timeline: [~room], message: {text: hi}}, to: 7}
    by: java
  - trim: {timeline: [~room], id: 2}
    by: java
  - scan: {timeline: [~room], from: 1, pageSize: 2, skipGaps: true}
    gives: {$each: {id: <n>}, from: 3, to: 7}

a filter compares fields and paths in JSON:
  - append: {timeline: [~room], message: {thread: 1, call: {city: Oslo}}}
  - append: {timeline: [~room], message: {thread: 2, call: {city: Oslo}}}
  - append: {timeline: [~room], message: {thread: 1, call: {city: Rome}}}
  - scan: {timeline: [~room], where: {thread: 1}, pageSize: 1}
    gives: [{id: 1}, {id: 3}]
  - scan: {timeline: [~room], where: {thread: 1, call.city: Rome}}
    gives: [{id: 3}]

meta is listed page after page:
  - putMetas: {store: sessions, items: {$each: {timeline: [~agent, <n>], fields: {number: <n>}}, to: 5}}
    by: java
  - listMeta: {store: sessions, prefix: [~agent], pageSize: 2}
    gives: {$each: {timeline: [~agent, <n>], fields: {number: <n>}}, to: 5}
  - calls: {ListMeta: 3}

a search gives the hits of all pages, within its scope:
  - append: {store: indexed, timeline: [~a], message: {text: High tide at noon}}
  - append: {store: indexed, timeline: [~a], message: {text: No news}}
  - append: {store: indexed, timeline: [~a], message: {text: {parts: [the tide turns]}}}
  - append: {store: indexed, timeline: [~b], message: {text: Low tide}}
  - append: {store: indexed, timeline: [~c], message: {text: A tide of others}}
  - search: {store: indexed, timelines: [[~a], [~b]], field: text, text: tide, pageSize: 2}
    gives:
      $anyOrder:
        - {timeline: [~a], id: 1, message: {text: High tide at noon}}
        - {timeline: [~a], id: 3, message: {text: {parts: [the tide turns]}}}
        - {timeline: [~b], id: 1, message: {text: Low tide}}
  - search: {store: indexed, timelines: [[~a]], field: sender, text: tide}
    fails: {reason: FIELD_NOT_INDEXED}
