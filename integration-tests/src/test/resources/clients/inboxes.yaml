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
