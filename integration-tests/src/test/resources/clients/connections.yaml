a dead address costs no call, not even one that is unsafe to repeat:
  - connect: {addresses: [<dead>, <first>]}
  - putMeta: {timeline: [~room], fields: {title: a}}
  - putMeta: {timeline: [~room], fields: {title: b}}
  - calls: {PutMeta: 2}

calls move on when their address dies:
  - connect: {addresses: [<first>, <second>]}
  - append: {timeline: [~room], message: {text: a}}
  - stopLastAddress: true
  - append: {timeline: [~room], message: {text: b}}
    gives: {id: 2}

a call fails when no address answers:
  - connect: {addresses: [<dead>], timeoutMs: 200}
  - get: {timeline: [~room], id: 1}
    fails: {reason: {$oneOf: [UNAVAILABLE, DEADLINE_EXCEEDED]}, unknown: false}

a call ends at its deadline:
  - connect: {timeoutMs: 200}
  - staySilent: true
  - get: {timeline: [~room], id: 1}
    fails: {reason: {$oneOf: [DEADLINE_EXCEEDED, UNAVAILABLE]}, unknown: false}

calls name the cluster that answered first:
  - append: {timeline: [~room], message: {text: a}}
  - lastCallNamedCluster: false
  - get: {timeline: [~room], id: 1}
  - lastCallNamedCluster: true

a token works over TLS:
  - newToken: {role: WRITER}
  - connect: {addresses: [<secured>], ca: <ca>, token: <token>}
  - append: {timeline: [~room], message: {text: a}}
    gives: {id: 1}
  - recall: {timeline: [~room], id: 1}
    fails: {reason: PERMISSION_DENIED, unknown: false}

a call without a token is refused:
  - connect: {addresses: [<secured>], ca: <ca>}
  - get: {timeline: [~room], id: 1}
    fails: {reason: UNAUTHENTICATED}

a node with a certificate of another authority is not called:
  - newToken: {role: WRITER}
  - connect: {addresses: [<secured>], ca: <otherCa>, token: <token>, timeoutMs: 500}
  - append: {timeline: [~room], message: {text: a}}
    fails: {reason: {$oneOf: [UNAVAILABLE, DEADLINE_EXCEEDED, UNAUTHENTICATED]}}
  - scan: {timeline: [~room]}
    by: admin
    gives: []

an end user reads only what is theirs:
  - append: {timeline: [~ana], message: {text: a}}
    by: admin
  - newToken: {user: ~ana}
  - connect: {addresses: [<secured>], ca: <ca>, token: <token>}
  - conversations: {timelines: [[~ana]], reader: ~ana}
    gives: [{timeline: [~ana], unread: 1}]
  - scan: {timeline: [~bob]}
    fails: {reason: PERMISSION_DENIED}

an expired token is replaced without a new client:
  - newToken: {user: ~ana, expired: true}
  - connect: {addresses: [<secured>], ca: <ca>, tokenFile: <tokenFile>}
  - scan: {timeline: [~ana]}
    fails: {reason: CREDENTIAL_EXPIRED}
  - newToken: {user: ~ana}
  - scan: {timeline: [~ana]}
    gives: []

a tail and calls go on with the next token:
  - newToken: {role: WRITER}
  - connect: {addresses: [<secured>], ca: <ca>, tokenFile: <tokenFile>}
  - append: {timeline: [~room], message: {text: a}}
  - tail: {timelines: [{timeline: [~room], after: 0}]}
  - next: {count: 1}
    gives: [{id: 1}]
  - newToken: {role: WRITER}
  - revokeFormerToken: true
  - append: {timeline: [~room], message: {text: b}}
  - next: {count: 1}
    gives: [{id: 2}]

a tail outlives a token function that fails for a while:
  - newToken: {role: WRITER}
  - connect: {addresses: [<secured>], ca: <ca>, tokenFile: <tokenFile>}
  - append: {timeline: [~room], message: {text: a}}
  - tail: {timelines: [{timeline: [~room], after: 0}]}
  - next: {count: 1}
    gives: [{id: 1}]
  - newToken: {role: WRITER}
  - withholdToken: true
  - revokeFormerToken: true
  - append: {timeline: [~room], message: {text: b}}
    by: admin
  - next: {count: 1}
    gives: [{id: 2}]

calls on a shared stream go on with the next token, also those that are unsafe to repeat:
  - newToken: {role: WRITER}
  - connect: {addresses: [<secured>], ca: <ca>, tokenFile: <tokenFile>}
  - untilOnStream: {$each: {op: append, timeline: [~busy], message: {text: a}}, to: 24}
  - newToken: {role: WRITER}
  - revokeFormerToken: true
  - parallel: {$each: {op: putMeta, timeline: [~room<n>], fields: {title: a}}, to: 12}
  - untilOnStream: {$each: {op: append, timeline: [~busy], message: {text: a}}, to: 24}

a revoked token writes nothing on its shared stream:
  - newToken: {role: WRITER}
  - connect: {addresses: [<secured>], ca: <ca>, token: <token>}
  - untilOnStream: {$each: {op: append, timeline: [~busy], message: {text: a}}, to: 24}
  - newToken: {role: WRITER}
  - revokeFormerToken: true
  - parallel: {$each: {op: append, timeline: [~room], message: {text: a}}, to: 6}
    fails: {reason: UNAUTHENTICATED, unknown: false}
  - scan: {timeline: [~room]}
    by: admin
    gives: []

a busy end user needs no shared stream, and gets the next token:
  - append: {timeline: [~ana], message: {text: a}}
    by: admin
  - newToken: {user: ~ana, expired: true}
  - connect: {addresses: [<secured>], ca: <ca>, tokenFile: <tokenFile>}
  - parallel: {$each: {op: scan, timeline: [~ana]}, to: 4}
    fails: {reason: CREDENTIAL_EXPIRED}
  - newToken: {user: ~ana}
  - parallel: {$each: {op: scan, timeline: [~ana]}, to: 12}
    gives: {$each: [{id: 1}], to: 12}
