a fan-out writes the conversation and each inbox:
  - append: {store: inbox, timeline: [~zoe], message: {text: earlier}}
  - fanOut: {store: inbox, inboxes: [[~zoe], [~ana]], conversation: {store: chat, timeline: [~room]}, message: {text: hi}}
    gives: {conversation: 1, inboxes: [2, 1]}
  - scan: {store: inbox, timeline: [~ana]}
    by: java
    gives: [{message: {text: hi}}]

a fan-out whose answer is lost is written once:
  - loseAnswer: {method: FanOut}
  - fanOut: {store: inbox, inboxes: [[~ana], [~zoe]], message: {text: hi}}
    gives: {conversation: null, inboxes: [1, 1]}

a fan-out with the same key completes an earlier one:
  - fanOut: {store: inbox, inboxes: [[~ana]], message: {text: hi}, key: k1}
  - fanOut: {store: inbox, inboxes: [[~ana], [~zoe]], message: {text: hi}, key: k1}
    gives: {inboxes: [1, 1]}

an inbox that is refused for the moment is tried again:
  - append: {store: inbox, timeline: [~zoe], message: {text: earlier}}
  - refuseLastInbox: {status: UNAVAILABLE, reason: PARTITION_UNAVAILABLE}
  - fanOut: {store: inbox, inboxes: [[~ana], [~zoe]], conversation: {store: chat, timeline: [~room]}, message: {text: hi}}
    gives: {conversation: 1, inboxes: [1, 2]}
  - scan: {store: inbox, timeline: [~ana]}
    by: java
    gives: [{id: 1}]

an inbox that is refused for good is reported:
  - append: {store: inbox, timeline: [~zoe], message: {text: other}, key: k1}
  - fanOut: {store: inbox, inboxes: [[~ana], [~zoe]], message: {text: hi}, key: k1}
    fails: {reason: MESSAGE_KEY_REUSED}

a device gets each copy once, also after a restart:
  - append: {timeline: [~room], message: {text: one}}
  - append: {store: inbox, timeline: [~ana], message: {text: one, conversation: ~room, conversation_sequence_id: 1}}
  - append: {store: inbox, timeline: [~ana], message: {notice: of the application}}
  - inbox: {store: inbox, timeline: [~ana], conversationStore: chat, conversations: [{timeline: [~room], after: 0}], pageSize: 1}
    gives: {fellBack: false, delivered: [{timeline: [~room], id: 1, message: {$has: {text: one}}}]}
  - append: {timeline: [~room], message: {text: two}}
  - append: {store: inbox, timeline: [~ana], message: {text: one, conversation: ~room, conversation_sequence_id: 1}}
  - append: {store: inbox, timeline: [~ana], message: {text: two, conversation: ~room, conversation_sequence_id: 2}}
  - inbox: {store: inbox, timeline: [~ana], conversationStore: chat, conversations: [{timeline: [~room], after: 0}], pageSize: 1}
    gives: {fellBack: false, delivered: [{id: 2, message: {$has: {text: two}}}]}

what the inbox lacks or only announces is read from the conversation:
  - parallel: {$each: {op: append, timeline: [~room], message: {text: hi}}, to: 5}
    by: java
  - append: {store: inbox, timeline: [~ana], message: {text: hi, conversation: ~room, conversation_sequence_id: 4}}
  - append: {store: inbox, timeline: [~ana], message: {text: hi, conversation: ~room, conversation_sequence_id: 3}}
  - append: {store: inbox, timeline: [~ana], message: {conversation: ~room, conversation_sequence_id: 5}}
  - inbox: {store: inbox, timeline: [~ana], conversationStore: chat, conversations: [{timeline: [~room], after: 1}]}
    gives: {fellBack: false, delivered: {$each: {id: <n>, message: {$has: {text: hi}}}, from: 2, to: 5}}

an inbox entry whose original does not exist yet skips nothing:
  - append: {store: inbox, timeline: [~ana], message: {text: wrong, conversation: ~room, conversation_sequence_id: 9}}
  - inbox: {store: inbox, timeline: [~ana], conversationStore: chat, conversations: [{timeline: [~room], after: 0}]}
    gives: {delivered: []}
  - append: {timeline: [~room], message: {text: one}}
  - append: {store: inbox, timeline: [~ana], message: {text: one, conversation: ~room, conversation_sequence_id: 1}}
  - inbox: {store: inbox, timeline: [~ana], conversationStore: chat, conversations: [{timeline: [~room], after: 0}]}
    gives: {delivered: [{id: 1, message: {$has: {text: one}}}]}

a device whose inbox was trimmed falls back to the conversations, and returns:
  - parallel: {$each: {op: append, timeline: [~a], message: {text: hi}}, to: 3}
    by: java
  - parallel: {$each: {op: append, timeline: [~z], message: {text: hi}}, to: 2}
    by: java
  - append: {store: inbox, timeline: [~ana], message: {text: hi, conversation: ~z, conversation_sequence_id: 2}}
  - append: {store: inbox, timeline: [~ana], message: {text: hi, conversation: ~a, conversation_sequence_id: 3}}
  - trim: {store: inbox, timeline: [~ana], id: 1}
    by: java
  - inbox: {store: inbox, timeline: [~ana], conversationStore: chat, pageSize: 2,
            conversations: [{timeline: [~a], after: 0}, {timeline: [~z], after: 1}]}
    gives:
      fellBack: true
      delivered: {$anyOrder: [{timeline: [~a], id: 1}, {timeline: [~a], id: 2}, {timeline: [~a], id: 3}, {timeline: [~z], id: 2}]}
  - append: {timeline: [~z], message: {text: new}}
  - append: {store: inbox, timeline: [~ana], message: {text: new, conversation: ~z, conversation_sequence_id: 3}}
  - inbox: {store: inbox, timeline: [~ana], conversationStore: chat,
            conversations: [{timeline: [~a], after: 0}, {timeline: [~z], after: 1}]}
    gives: {fellBack: false, delivered: [{timeline: [~z], id: 3}]}

a late copy from a conversation that the user may not read does not block their inbox:
  - append: {timeline: [~ana], message: {text: one, conversation: ~room, conversation_sequence_id: 1}}
    by: admin
  - newToken: {user: ~ana}
  - connect: {addresses: [<secured>], ca: <ca>, token: <token>}
  - inbox: {timeline: [~ana], conversationStore: chat, conversations: []}
    gives: {delivered: [{timeline: [~room], id: 1}]}
  - append: {timeline: [~ana], message: {text: one, conversation: ~room, conversation_sequence_id: 1}}
    by: admin
  - append: {timeline: [~ana], message: {text: two, conversation: ~other, conversation_sequence_id: 1}}
    by: admin
  - inbox: {timeline: [~ana], conversationStore: chat, conversations: []}
    gives: {delivered: [{timeline: [~other], id: 1}]}
