an error has a reason, and its call is not repeated:
  - append: {store: missing, timeline: [~room], message: {text: hi}}
    fails: {reason: STORE_NOT_FOUND, unknown: false}
  - calls: {Append: 1}
  - get: {store: missing, timeline: [~room], id: 1}
    fails: {reason: STORE_NOT_FOUND}
  - update: {timeline: [~room], id: 1, set: {text: hi}}
    fails: {reason: ENTRY_NOT_FOUND}

an error names the field, the value and the limit:
  - append: {timeline: [~room], message: {text: hi}}
  - append: {timeline: [~room], message: {text: hi}, expectedLastId: 0}
    fails: {reason: CONDITION_FAILED, field: expected_last_sequence_id, value: "1", limit: "0"}

an identifier must fit its store:
  - append: {timeline: [~room, extra], message: {text: hi}}
    fails: {reason: IDENTIFIER_ARITY}
  - append: {store: sessions, timeline: [~agent, one], message: {text: hi}}
    fails: {reason: IDENTIFIER_TYPE}

a value that cannot be stored is refused, not altered:
  - append: {timeline: [~room], message: {number: {$double: NaN}}}
    fails: {reason: {$oneOf: [NOT_FINITE, ARGUMENT]}}
  - append: {timeline: [~room], message: {number: 9223372036854775808}}
    fails: {reason: {$oneOf: [OUT_OF_RANGE, ARGUMENT]}}
  - append: {timeline: [~room], message: {text: "\uD800"}}
    fails: {reason: {$oneOf: [INVALID_UTF8, ARGUMENT]}}
  - append: {timeline: [~room], message: {"\uD800": text}}
    fails: {reason: {$oneOf: [INVALID_UTF8, ARGUMENT]}}
  - append: {timeline: [~room], message: {call: {text: "\uD800"}}}
    fails: {reason: {$oneOf: [INVALID_UTF8, ARGUMENT]}}
  - append: {timeline: [~room], message: {text: hi}, key: "\uD800"}
    fails: {reason: {$oneOf: [INVALID_UTF8, ARGUMENT]}}
  - append: {timeline: [~room], message: {}}
    fails: {reason: {$oneOf: [REQUIRED, ARGUMENT]}}
  - scan: {timeline: [~room]}
    by: java
    gives: []

a message may not be too large or too deep:
  - append: {timeline: [~room], message: {text: {$letters: 1048577}}}
    fails: {reason: TOO_LARGE, field: message, limit: {$contains: "1048576"}}
  - append: {timeline: [~room], message: {call: {$levels: 65}}}
    fails: {reason: TOO_DEEP, field: {$contains: call}, limit: 64 levels}
  - append: {timeline: [~room], message: {call: {$levels: 64}, text: {$letters: 1000000}}}
    gives: {id: 1}
  - get: {timeline: [~room], id: 1}
    gives: {message: {call: {$levels: 64}, text: {$letters: 1000000}}}

an update with one bad operation changes nothing:
  - append: {timeline: [~room], message: {text: hi, views: 9223372036854775807}}
  - update: {timeline: [~room], id: 1, set: {text: changed}, add: {views: 1}}
    fails: {reason: OUT_OF_RANGE, field: 'operations["views"].increment', limit: {$contains: "9223372036854775807"}, unknown: false}
  - update: {timeline: [~room], id: 1, add: {text: 1}}
    fails: {reason: FIELD_TYPE, field: 'operations["text"].increment'}
  - update: {timeline: [~room], id: 1, addToSet: {likes: {$each: user<n>, to: 1001}}}
    fails: {reason: TOO_MANY, field: 'operations["likes"].add_to_set', limit: "1000"}
  - get: {timeline: [~room], id: 1}
    by: java
    gives: {revision: 0, message: {text: hi, views: 9223372036854775807}}
