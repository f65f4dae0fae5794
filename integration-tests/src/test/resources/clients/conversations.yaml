the list is ordered by last message, and a reaction is neither last nor unread:
  - append: {timeline: [~a], message: {sender: bob, text: old}, time: "2020-01-01T00:00:00Z"}
    by: java
  - append: {timeline: [~z], message: {sender: bob, text: question}}
  - append: {timeline: [~z], message: {sender: ana, text: answer}}
  - commit: {timeline: [~a], reader: ana, id: 1}
  - update: {timeline: [~a], id: 1, add: {likes: 1}, announce: true}
  - putMeta: {timeline: [~z], fields: {title: Tides, secret: x}}
  - conversations: {timelines: [[~empty], [~a], [~z]], reader: ana, notFrom: {field: sender, value: ana}, meta: [title]}
    gives:
      - {timeline: [~z], last: {id: 2, message: {sender: ana, text: answer}}, unread: 1, capped: false, meta: {title: Tides}}
      - {timeline: [~a], last: {id: 1, message: {sender: bob, text: old, likes: 1}}, unread: 0, meta: {}}
      - {timeline: [~empty], last: null, unread: 0}
  - calls: {ListConversations: 1}

a filter says what is a message, and the count has a cap:
  - parallel: {$each: {op: append, timeline: [~room], message: {type: text}}, to: 4}
    by: java
  - append: {timeline: [~room], message: {type: typing}}
  - conversations: {timelines: [[~room]], reader: ana, where: {type: text}, unreadLimit: 3}
    gives: [{last: {id: 4}, unread: 3, capped: true}]

an agent's sessions are listed by recent activity, page after page:
  - append: {store: sessions, timeline: [~agent, 1], message: {text: a}, time: "2020-01-02T00:00:00Z"}
    by: java
  - append: {store: sessions, timeline: [~agent, 2], message: {text: b}, time: "2020-01-01T00:00:00Z"}
    by: java
  - append: {store: sessions, timeline: [~agent, 3], message: {text: c}, time: "2020-01-03T00:00:00Z"}
    by: java
  - conversations: {store: sessions, prefix: [~agent], reader: ana, pageSize: 2}
    gives: [{timeline: [~agent, 3]}, {timeline: [~agent, 1]}, {timeline: [~agent, 2]}]
  - calls: {ListConversations: 2}

memberships choose the conversations and the ids that count:
  - parallel: {$each: {op: append, timeline: [~room], message: {text: hi}}, to: 5}
    by: java
  - putMeta: {store: memberships, timeline: [~ana, ~room], fields: {after: 1, through: 3}}
  - conversations: {memberships: {store: memberships, prefix: [~ana]}, reader: ana}
    gives: [{timeline: [~room], last: {id: 3}, unread: 2}]
