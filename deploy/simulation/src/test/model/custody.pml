/*
 * The custody of stanzas that wait for one recipient. DeliveryModelTest runs all configurations.
 *
 * A sender writes up to N stanzas through three nodes, each of which is the standby of the previous one. It moves to another node at
 * any time and resends what is unacknowledged, or it ends. One node may fail. The recipient connects at any time or never, and a node
 * may give up on it before. A set of stanzas is a bit mask, and a queue delivers its lowest stanza first.
 *
 * Checked: every stanza is acknowledged without the recipient; a recipient that connects gets every acknowledged stanza that was not
 * returned, in order; and an error that denies the delivery is true.
 *
 * Assumed: that the recipient drops duplicates, that a returned stanza is not resent, and that a stanza is owed only when its
 * predecessors are delivered or owed.
 * Omitted: what replay.pml checks; a change of a healthy standby; the limits; and a second failure.
 */
#ifndef GIVE_UP             /* nodes may give up on the recipient; one stanza suffices for that */
#define GIVE_UP 0
#endif
#define N (GIVE_UP -> 1 : 2)
#define MOVES 2

/* Each of these switches breaks one rule. */
#ifndef WAIT_FOR_RECIPIENT  /* no stanza becomes owed */
#define WAIT_FOR_RECIPIENT 0
#endif
#ifndef EARLY_ACK           /* an owed stanza is acknowledged before the standby has it */
#define EARLY_ACK 0
#endif
#ifndef NO_TAKEOVER         /* a standby discards the owed stanzas of a lost node */
#define NO_TAKEOVER 0
#endif
#ifndef NO_CLAIM            /* a sender continues without copies of its owed stanzas */
#define NO_CLAIM 0
#endif
#ifndef ANY_REPLICA_COVERS  /* a replica stands in for its node, although that node has taken over stanzas since */
#define ANY_REPLICA_COVERS 0
#endif
#ifndef EARLY_ERROR         /* an owed stanza is returned before the standby knows that */
#define EARLY_ERROR 0
#endif

#define BIT(i) (1 << (i))
#define FIRST(k) (BIT(k) - 1)
#define HEAD(n) (queue[n] & -queue[n])
#define RUNS(n) (crashed != n)
#define UP (7 & ~(isDeclared -> BIT(crashed) : 0))
#define SERVES (!hasEnded && !isClaiming && RUNS(at))

byte queue[3], owed[3], marked[3];      /* a node's stanzas, those that are owed, and those that it has given up on */
byte replica[3], replicaMarked[3];      /* the same on standby[n] */
byte standby[3];
bool lacksLoss[3];                      /* the replica is from before the loss of a node */
byte crashed = 3;
bool isDeclared;

byte at, sent, acknowledged, moves;     /* the sender */
bool hasEnded, mayEnd, isClaiming;
byte missing, claimed, claimedMarked;   /* its claim: the nodes that are not covered yet, and the stanzas so far */

byte received, returned, denied;        /* the recipient, all errors, and those that deny the delivery */
bool isConnected, mayConnect;
byte i;

/* These name the failed assertions. */
bool STUCK = true, LOST = true, REORDERED = true, FALSE_ERROR = true;

inline settle(n) { i = HEAD(n); queue[n] = queue[n] & ~i; owed[n] = owed[n] & ~i; marked[n] = marked[n] & ~i; i = 0 }

inline startClaim() { isClaiming = !NO_CLAIM; missing = UP; claimed = 0; claimedMarked = 0 }

inline node(n) {
    if
    :: d_step { RUNS(n) && RUNS(standby[n]) && (replica[n] != owed[n] || replicaMarked[n] != marked[n] || lacksLoss[n]) ->
           replica[n] = owed[n]; replicaMarked[n] = marked[n]; lacksLoss[n] = false }
    :: d_step { RUNS(n) && isConnected && queue[n] && !(HEAD(n) & marked[n]) ->
           if
           :: !(received & HEAD(n)) ->
                  if :: (HEAD(n) - 1) & ~(received | returned) -> assert(!REORDERED) :: else fi;
                  if :: denied & HEAD(n) -> assert(!FALSE_ERROR) :: else fi
           :: else
           fi;
           received = received | HEAD(n); settle(n) }
    /* A node gives up on an owed stanza in two steps. Its error denies the delivery only if the sender has never left. */
    :: d_step { GIVE_UP && RUNS(n) && !isConnected && (HEAD(n) & owed[n] & ~marked[n]) -> marked[n] = marked[n] | HEAD(n) }
    :: d_step { RUNS(n) && (HEAD(n) & (EARLY_ERROR -> marked[n] : marked[n] & replicaMarked[n])) ->
           returned = returned | HEAD(n); denied = denied | (moves == 0 && at == n -> HEAD(n) : 0); settle(n) }
    /* The sender's former node keeps only what is owed. */
    :: d_step { !hasEnded && at != n && RUNS(n) && (moves < MOVES || !RUNS(at)) ->
           queue[at] = queue[at] & owed[at]; at = n; sent = acknowledged; moves++; startClaim() }
    /* A node answers a claim with its own stanzas and its replicas. */
    :: d_step { isClaiming && RUNS(at) && RUNS(n) && (missing & BIT(n)) ->
           claimed = claimed | owed[n]; claimedMarked = claimedMarked | marked[n]; missing = missing & ~BIT(n);
           for (i : 0 .. 2) {
               if
               :: standby[i] == n && (UP & BIT(i)) ->
                      claimed = claimed | replica[i]; claimedMarked = claimedMarked | replicaMarked[i];
                      missing = missing & ~(ANY_REPLICA_COVERS || !lacksLoss[i] -> BIT(i) : 0)
               :: else
               fi
           }; i = 0 }
    :: d_step { crashed == 3 -> crashed = n; queue[n] = 0; owed[n] = 0; marked[n] = 0 }
    :: d_step { crashed == n && !isDeclared ->
           isDeclared = true; i = standby[n];
           if
           :: !NO_TAKEOVER -> queue[i] = queue[i] | replica[n]; owed[i] = owed[i] | replica[n]; marked[i] = marked[i] | replicaMarked[n]
           :: else
           fi;
           replica[n] = 0; replicaMarked[n] = 0; i = (n + 2) % 3; standby[i] = standby[n]; replica[i] = 0; replicaMarked[i] = 0;
           lacksLoss[i] = true; lacksLoss[standby[n]] = true; i = 0;
           if :: isClaiming -> startClaim() :: else fi }
    fi
}

init {
    standby[0] = 1; standby[1] = 2; standby[2] = 0;
    if :: mayConnect = true :: skip fi;
    if :: mayEnd = true :: skip fi;
    do
    :: d_step { SERVES && sent < N -> queue[at] = queue[at] | (BIT(sent) & ~returned); sent++ }
    :: d_step { SERVES && !WAIT_FOR_RECIPIENT && (queue[at] & ~owed[at]) -> owed[at] = queue[at] }
    :: d_step { SERVES && acknowledged < sent && !(queue[at] & ~(EARLY_ACK -> owed[at] : owed[at] & replica[at])) ->
           acknowledged = sent }
    :: d_step { isClaiming && RUNS(at) && !missing ->
           isClaiming = false; queue[at] = queue[at] | claimed; owed[at] = owed[at] | claimed; marked[at] = marked[at] | claimedMarked;
           claimed = 0; claimedMarked = 0 }
    :: d_step { mayEnd && !hasEnded -> hasEnded = true; isClaiming = false; missing = 0; claimed = 0; claimedMarked = 0; sent = 0 }
    :: d_step { mayConnect && !isConnected -> isConnected = true }
    :: node(0)
    :: node(1)
    :: node(2)
    :: timeout ->
           if
           :: !hasEnded && acknowledged < N -> assert(!STUCK)
           :: isConnected && (FIRST(acknowledged) & ~(received | returned)) -> assert(!LOST)
           :: else
           fi; break
    od
}
