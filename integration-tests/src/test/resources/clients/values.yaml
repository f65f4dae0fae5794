each kind of value is written as that kind:
  - append:
      timeline: [~room]
      message: {text: hello, empty: "", count: -7, zero: 0, share: 0.25, whole: {$double: "1.0"}, flag: true, unset: false,
                blob: {$bytes: "00ff80"}, nothing: {$bytes: ""}, tags: [b, a, b], none: [], place: {$geo: [52.5, -13.25]}}
    gives: {id: 1, duplicate: false}
  - get: {timeline: [~room], id: 1}
    by: java
    gives:
      message: {text: hello, empty: "", count: -7, zero: 0, share: 0.25, whole: {$double: "1.0"}, flag: true, unset: false,
                blob: {$bytes: "00ff80"}, nothing: {$bytes: ""}, tags: [b, a, b], none: [], place: {$geo: [52.5, -13.25]}}

each kind of value is read:
  - append:
      timeline: [~room]
      message: {text: hello, empty: "", count: -7, zero: 0, share: 0.25, whole: {$double: "1.0"}, flag: true, unset: false,
                blob: {$bytes: "00ff80"}, nothing: {$bytes: ""}, tags: [b, a, b], none: [], place: {$geo: [52.5, -13.25]}}
    by: java
  - get: {timeline: [~room], id: 1}
    gives:
      id: 1
      revision: 0
      recalled: false
      target: 0
      message: {text: hello, empty: "", count: -7, zero: 0, share: 0.25, whole: 1.0, flag: true, unset: false,
                blob: {$bytes: "00ff80"}, nothing: {$bytes: ""}, tags: [b, a, b], none: [], place: {$geo: [52.5, -13.25]}}

integers keep all 64 bits:
  - append: {timeline: [~room], message: {safe: 9007199254740991, odd: 9007199254740993, max: 9223372036854775807, min: -9223372036854775808}}
  - get: {timeline: [~room], id: 1}
    by: java
    gives: {message: {safe: 9007199254740991, odd: 9007199254740993, max: 9223372036854775807, min: -9223372036854775808}}
  - get: {timeline: [~room], id: 1}
    gives: {message: {safe: 9007199254740991, odd: 9007199254740993, max: 9223372036854775807, min: -9223372036854775808}}

doubles keep their bits, and large ones stay doubles:
  - append: {timeline: [~room], message: {sum: 0.30000000000000004, tiny: 4.9e-324, large: 1.0e+300, zero: {$double: "-0.0"}}}
  - get: {timeline: [~room], id: 1}
    by: java
    gives: {message: {sum: 0.30000000000000004, tiny: 4.9e-324, large: {$double: "1.0E300"}, zero: {$double: "-0.0"}}}
  - get: {timeline: [~room], id: 1}
    gives: {message: {$has: {sum: 0.30000000000000004, tiny: 4.9e-324, large: 1.0e+300}}}

text is kept as it is:
  - append: {timeline: [~räum 🌊], message: {名前: "👩‍👩‍👧 e\u0301 \0 \r\n\u2028", marked: "\uFEFFa", json: '{"a":1}'}}
  - get: {timeline: [~räum 🌊], id: 1}
    by: java
    gives: {message: {名前: "👩‍👩‍👧 e\u0301 \0 \r\n\u2028", marked: "\uFEFFa", json: '{"a":1}'}}
  - get: {timeline: [~räum 🌊], id: 1}
    gives: {message: {名前: "👩‍👩‍👧 e\u0301 \0 \r\n\u2028", marked: "\uFEFFa", json: '{"a":1}'}}

names that a language gives a meaning are ordinary fields:
  - append: {timeline: [~room], message: {__proto__: a, constructor: b, self: c, nested: {__proto__: {admin: true}}}}
  - get: {timeline: [~room], id: 1}
    by: java
    gives: {message: {__proto__: a, constructor: b, self: c, nested: {$json: {__proto__: {admin: true}}}}}
  - get: {timeline: [~room], id: 1}
    gives: {message: {__proto__: a, constructor: b, self: c, nested: {__proto__: {admin: true}}}}

objects, mixed lists and null are JSON values:
  - append:
      timeline: [~room]
      message: {call: {name: find, arguments: {city: Zürich, days: [1, 2.5], unit: null}, id: 9007199254740993},
                mixed: [1, a, null], missing: null, empty: {}}
  - get: {timeline: [~room], id: 1}
    by: java
    gives:
      message: {call: {$json: {name: find, arguments: {city: Zürich, days: [1, 2.5], unit: null}, id: 9007199254740993}},
                mixed: {$json: [1, a, null]}, missing: {$json: null}, empty: {$json: {}}}
  - get: {timeline: [~room], id: 1}
    gives:
      message: {call: {name: find, arguments: {city: Zürich, days: [1, 2.5], unit: null}, id: 9007199254740993},
                mixed: [1, a, null], missing: null, empty: {}}

any value can be marked as JSON:
  - append: {timeline: [~room], message: {list: {$json: [a]}, text: {$json: "9007199254740993"}, huge: {$json: 123456789012345678901234567890}}}
  - get: {timeline: [~room], id: 1}
    by: java
    gives: {message: {list: {$json: [a]}, text: {$json: "9007199254740993"}, huge: {$json: 123456789012345678901234567890}}}
  - get: {timeline: [~room], id: 1}
    gives: {message: {list: [a], text: "9007199254740993", huge: 123456789012345678901234567890}}

identifiers have integer and binary fields:
  - putMeta: {store: sessions, timeline: [~agent, 9007199254740993], fields: {title: a}}
  - putMeta: {store: devices, timeline: [~ana, {$bytes: "00ff"}], fields: {title: b}}
  - getMeta: {store: sessions, timeline: [~agent, 9007199254740993]}
    by: java
    gives: {title: a}
  - listMeta: {store: sessions, prefix: [~agent]}
    gives: [{timeline: [~agent, 9007199254740993]}]
  - listMeta: {store: devices, prefix: [~ana]}
    gives: [{timeline: [~ana, {$bytes: "00ff"}], fields: {title: b}}]

the id of an append to a MONOTONIC store is exact:
  - append: {store: monotonic, timeline: [~room], message: {text: a}}
    keepId: <id>
  - scan: {store: monotonic, timeline: [~room]}
    by: java
    gives: [{id: <id>}]
  - append: {store: monotonic, timeline: [~room], message: {text: b}, expectedLastId: <id>}

ids that a double cannot tell apart stay apart:
  - put: {store: manual, timeline: [~room], id: 9007199254740992, message: {text: a}}
    by: java
  - put: {store: manual, timeline: [~room], id: 9007199254740993, message: {text: b}}
    by: java
  - put: {store: manual, timeline: [~room], id: 9223372036854775806, message: {text: c}}
    by: java
  - get: {store: manual, timeline: [~room], id: 9007199254740993}
    gives: {id: 9007199254740993, message: {text: b}}
  - scan: {store: manual, timeline: [~room], pageSize: 1}
    gives: [{id: 9007199254740992}, {id: 9007199254740993}, {id: 9223372036854775806}]
  - commit: {store: manual, timeline: [~room], reader: ana, id: 9007199254740993}
    gives: 9007199254740993
  - tail: {store: manual, timelines: [{timeline: [~room], after: 9007199254740993}]}
  - next: {count: 1}
    gives: [{id: 9223372036854775806}]
