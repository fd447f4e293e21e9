/*
 * The journal, its replay and the fenced commits of docs/contributing/failover-internals.md. DeliveryModelTest runs all configurations.
 *
 * One client sends N stanzas to one session, each directly or through the log. The sender's session changes its owner up to SMOVES
 * times, and the recipient's up to RMOVES times. With CRASHES, any change may use an older copy instead of the live state, also while
 * the previous change is unfinished. There is no clock: every step can be delayed without limit, and a former owner of the sender's
 * session can keep sending. Commits reach the log in any order, and one may be refused. A resuming client resends any subset.
 *
 * Checked: no stanza arrives twice or out of order; an acknowledged one is in the log, in the recipient's replica or refused; a refused
 * or given-up one never arrives; the count never falls; and every run ends with all other stanzas acknowledged and delivered or refused.
 *
 * The recipient's side is idealized: one queue sends its unconfirmed stanzas again after each move. The server forwards them instead,
 * as with the switch FORWARD, and can therefore swap two direct stanzas when a node fails during their recipient's move.
 *
 * Assumed: Raft; a reliable, ordered link for each sender and recipient epoch; that a failover finds the newest replica, which takes no
 * records afterwards; that a standby derives the stanzas of the log; and that a client gets only what its replica has.
 * Omitted: continuing without a standby, and changing it; sessions that end; several senders or recipients, and so
 * bare addresses and carbons; a replay that is routed differently; stanzas that use both paths; offline storage; presence; requests to the
 * server; components; federation; full queues; event loops; and wrapping numbers.
 */
#ifndef N
#define N 2
#endif
#ifndef SMOVES
#define SMOVES 1
#endif
#ifndef RMOVES
#define RMOVES 1
#endif
#ifndef CRASHES
#define CRASHES 1
#endif
#define MOVE 255
#define BIT(i) (1 << (i))
#define HAS(set, i) ((((set) >> (i)) & 1) == 1)
#define LOWEST(set) (HAS(set, 0) -> 0 : (HAS(set, 1) -> 1 : (HAS(set, 2) -> 2 : 3)))

/* Each of these switches breaks one rule. The others appear below. */
#ifndef NO_JOURNAL_WAIT   /* a direct stanza takes effect before the standby has it */
#define NO_JOURNAL_WAIT 0
#endif
#ifndef NO_SNAPSHOT_WAIT  /* a replay begins before the new standby has the session */
#define NO_SNAPSHOT_WAIT 0
#endif
#ifndef EARLY_RESUMED     /* <resumed/> does not wait until the replay has settled */
#define EARLY_RESUMED 0
#endif
#ifndef NO_FENCE          /* the log accepts a former owner's commit */
#define NO_FENCE 0
#endif
#ifndef NO_CHAIN          /* the log accepts any higher number */
#define NO_CHAIN 0
#endif
#ifndef NO_REFUSAL_WAIT   /* the next stanza does not wait until the standby has an error */
#define NO_REFUSAL_WAIT 0
#endif
#ifndef SKIP_ALWAYS       /* a commit skips the journal although an earlier stanza is unconfirmed */
#define SKIP_ALWAYS 0
#endif
#ifndef NO_LOG_COUNT      /* a restored count ignores the log */
#define NO_LOG_COUNT 0
#endif
#ifndef EARLY_RECEIPT     /* a receipt does not wait for the recipient's standby */
#define EARLY_RECEIPT 0
#endif
#ifndef FORWARD           /* a frame for an older epoch is forwarded */
#define FORWARD 0
#endif
#ifndef NO_REWIND         /* the queue does not send again when the recipient's epoch changes */
#define NO_REWIND 0
#endif
#ifndef NO_LOG_WAIT       /* a direct stanza does not wait until the recipient has applied its sender's commits */
#define NO_LOG_WAIT 0
#endif
#ifndef NO_RECEIPT_WAIT   /* a commit does not wait for the receipts of earlier direct stanzas */
#define NO_RECEIPT_WAIT 0
#endif
/* These select a variant. */
#ifndef PER_PATH          /* order is checked only within each path */
#define PER_PATH 0
#endif
#ifndef NO_SKIP           /* every commit waits for the journal */
#define NO_SKIP 0
#endif
#ifndef HIGH_WATER        /* the recipient drops every number below its highest */
#define HIGH_WATER 0
#endif

/* The owner of the sender's session in one epoch. Its sets contain positions in the journal. */
typedef Owner {
    byte id[N]; byte number[N]; byte size; byte settled; byte refused;
    bool hasReplica; bool isSealed; byte replicaSize; byte replicaRefused;
    bool isRunning; byte started; byte committing; byte previous[N]; byte last;
    byte awaitingReceipt; byte view; byte frames[RMOVES + 1]
}
Owner owners[SMOVES + 1];
byte current, durable;                                      /* the newest restored owner, and the newest with a replica */
byte viaLog;                                                /* the stanzas that go through the log */
byte entries[2 * N + RMOVES + 1], length, committed;        /* the log: stanzas, and moves of the recipient */
byte senderEpoch, recipientEpoch, row;                      /* the state machine */
byte wire[N], written, acknowledged, unsent, givenUp, errors, connection; /* the sending client */
byte serving, applied, queue; short numbers;                /* the recipient's owner */
byte replicaApplied, replicaQueue; short replicaNumbers;    /* its standby */
bool hasRefused;
byte k, p;                                                  /* scratch; zero between steps */

#define me owners[e]
#define next owners[current + 1]
#define NUMBER(epoch, position) ((epoch) * N + (position) + 1)
#define PATH(s) (PER_PATH -> (HAS(viaLog, s) -> viaLog : ~viaLog) : 255)

inline enqueue(s) {
    if
    :: HAS(queue, s) -> assert(!REPEATED)
    :: !HAS(queue, s) && (queue & PATH(s)) > BIT(s) -> assert(!REORDERED)
    :: else
    fi;
    queue = queue | BIT(s)
}

inline acknowledge(count) {
    do
    :: acknowledged < count ->
           if :: !HAS(committed | replicaQueue | errors, wire[acknowledged]) -> assert(!UNSAFE_ACK) :: else fi;
           acknowledged++
    :: else -> break
    od; skip
}

inline restore(from, count, settledCount, refusedSet) {
    next.size = count;
    next.settled = settledCount; next.started = settledCount; next.refused = refusedSet & (BIT(next.size) - 1);
    /* The log may have the one message that skipped the journal. It is not replayed, so only the checks use its ID. */
    if :: !NO_LOG_COUNT && next.size < N && row == NUMBER(from, next.size) -> next.size++ :: else fi;
    for (k : 0 .. N - 1) {
        if :: k < next.size -> next.id[k] = owners[from].id[k]; next.number[k] = owners[from].number[k] :: else fi
    }
    k = 0; next.last = row; next.view = recipientEpoch; next.isRunning = true;
    if :: NO_SNAPSHOT_WAIT -> next.replicaSize = next.size; next.replicaRefused = next.refused :: else fi;
    current++
}

inline crash() { for (k : 0 .. current) { owners[k].isSealed = true }; k = 0 }

inline discardOldFrames() {
    if :: !FORWARD -> for (k : 0 .. SMOVES) { owners[k].frames[serving] = 0 }; k = 0 :: else fi;
    applied++; serving++;
    if :: serving == RMOVES -> replicaApplied = 0 :: else fi
}

/* These name the failed assertions. */
bool REPEATED = true, REORDERED = true, UNSAFE_ACK = true, WRONG_COUNT = true, STUCK = true, LOST = true, UNWANTED = true;

#define MAY_START (me.isRunning && me.started < me.size && (NO_REFUSAL_WAIT || me.refused == me.replicaRefused))
#define IS_JOURNALED (me.started < me.replicaSize)
#define MAY_SKIP (!NO_SKIP && me.hasReplica && (SKIP_ALWAYS || me.started == me.replicaSize))
#define COMMIT(i) d_step { HAS(me.committing, i) && (NO_FENCE || e == senderEpoch) \
        && (NO_CHAIN || row == me.previous[i] || (NO_FENCE && me.number[i] <= row)) -> \
    if \
    :: me.number[i] > row -> row = me.number[i]; entries[length] = me.id[i]; length++; committed = committed | BIT(me.id[i]) \
    :: else \
    fi; \
    me.committing = me.committing & ~BIT(i); me.previous[i] = 0 }
#define ARRIVE(r) d_step { me.frames[r] != 0 && (r == serving || (FORWARD && r < serving)) \
        && (NO_LOG_WAIT || (committed & ~queue & (BIT(me.id[LOWEST(me.frames[r])]) - 1)) == 0) -> \
    p = LOWEST(me.frames[r]); me.frames[r] = me.frames[r] & ~BIT(p); \
    if \
    :: HAS(numbers, me.number[p]) || (HIGH_WATER && numbers > BIT(me.number[p])) \
    :: else -> numbers = numbers | BIT(me.number[p]); enqueue(me.id[p]) \
    fi; p = 0 }

proctype SendersNode(byte e) {
end:
    do
    /* Accept a stanza, also late from a connection that the client has left. */
    :: d_step { e == current && e == connection && unsent != 0 ->
           p = LOWEST(unsent); unsent = unsent & ~BIT(p); wire[written] = p; written++;
           me.id[me.size] = p; me.number[me.size] = NUMBER(e, me.size); me.size++; p = 0 }
    /* Replicate. An error reaches the client only now. */
    :: d_step { me.isRunning && !me.isSealed &&
               (!me.hasReplica || me.replicaSize != me.size || me.replicaRefused != me.refused) ->
           me.hasReplica = true; me.replicaSize = me.size; me.replicaRefused = me.refused;
           durable = (e > durable -> e : durable);
           for (k : 0 .. SMOVES) { if :: k < durable -> owners[k].settled = 0 :: else fi }
           for (k : 0 .. N - 1) { if :: HAS(me.refused, k) -> errors = errors | BIT(me.id[k]) :: else fi }; k = 0 }
    /* Start a direct stanza. */
    :: d_step { MAY_START && !HAS(viaLog, me.id[me.started]) && (IS_JOURNALED || NO_JOURNAL_WAIT) && me.committing == 0 ->
           me.awaitingReceipt = me.awaitingReceipt | BIT(me.started);
           if :: FORWARD || me.view >= serving -> me.frames[me.view] = me.frames[me.view] | BIT(me.started) :: else fi;
           me.started++ }
    /* Start a commit, unless an earlier owner has committed or refused it. */
    :: d_step { MAY_START && HAS(viaLog, me.id[me.started]) && (IS_JOURNALED || MAY_SKIP) && (NO_RECEIPT_WAIT || me.awaitingReceipt == 0) ->
           if
           :: me.number[me.started] > me.last && !HAS(me.refused, me.started) ->
                  me.committing = me.committing | BIT(me.started); me.previous[me.started] = me.last; me.last = me.number[me.started]
           :: else
           fi; me.started++ }
    :: COMMIT(0)
    :: COMMIT(1)
#if N > 2
    :: COMMIT(2)
#endif
#if N > 3
    :: COMMIT(3)
#endif
    /* Refuse the oldest commit, which has failed for good. Its successors cannot apply, and start again. */
    :: d_step { e == current && me.committing != 0 && !hasRefused ->
           hasRefused = true; p = LOWEST(me.committing); me.refused = me.refused | BIT(p); me.last = me.previous[p];
           me.started = p + 1; me.committing = 0; for (k : 0 .. N - 1) { me.previous[k] = 0 }; k = 0; p = 0 }
    :: ARRIVE(0)
#if RMOVES > 0
    :: ARRIVE(1)
#endif
#if RMOVES > 1
    :: ARRIVE(2)
#endif
    /* Get a receipt. */
    :: d_step { me.awaitingReceipt != 0 && HAS((EARLY_RECEIPT -> numbers : replicaNumbers), me.number[LOWEST(me.awaitingReceipt)]) ->
           me.awaitingReceipt = me.awaitingReceipt & (me.awaitingReceipt - 1) }
    /* Learn of the recipient's next epoch, and rewind. */
    :: d_step { me.isRunning && me.view < recipientEpoch ->
           me.view++;
           if :: !NO_REWIND && (FORWARD || me.view >= serving) -> me.frames[me.view] = me.awaitingReceipt :: else fi }
    /* The standby gets a higher count of settled stanzas, behind the earlier records, and the client is acknowledged. */
    :: d_step { e == current && me.hasReplica && me.settled < me.started && me.settled < me.replicaSize &&
               !HAS(me.committing | me.awaitingReceipt | (me.refused & ~me.replicaRefused), me.settled) ->
           me.settled++;
           if :: e == connection -> acknowledge(me.settled) :: else fi }
    /* Send <resumed/>. The client resends or gives up each stanza beyond the count. */
    :: atomic { e == current && e != connection && ((EARLY_RESUMED && me.hasReplica) || me.settled == me.size) ->
           if :: me.size < acknowledged || me.size > written -> assert(!WRONG_COUNT) :: else fi;
           acknowledge(me.size);
           do
           :: written > me.size -> written--; unsent = unsent | BIT(wire[written]); wire[written] = 0
           :: written > me.size -> written--; givenUp = givenUp | BIT(wire[written]); wire[written] = 0
           :: else -> break
           od;
           connection = e }
    /* A former owner stops at any time, and its frames and commits are lost. */
    :: d_step { e < current && me.isRunning ->
           me.isRunning = false; me.started = 0; me.committing = 0; me.awaitingReceipt = 0; me.view = 0; me.last = 0;
           if
           :: e < durable -> me.size = 0; me.settled = 0; me.refused = 0; me.replicaSize = 0; me.replicaRefused = 0; me.isSealed = true;
                  for (k : 0 .. N - 1) { me.id[k] = 0; me.number[k] = 0 }
           :: else
           fi;
           for (k : 0 .. RMOVES) { me.frames[k] = 0 }; for (k : 0 .. N - 1) { me.previous[k] = 0 }; k = 0 }
    od
}

init {
    atomic {
        for (k : 0 .. N - 1) { if :: viaLog = viaLog | BIT(k) :: skip fi }
        unsent = BIT(N) - 1; owners[0].isRunning = true; owners[0].hasReplica = true;
        for (k : 0 .. SMOVES) { run SendersNode(k) }
        k = 0
    }
    do
    /* The sender's session: the log entry, and later a transfer, a failover, or the repeated transfer of an interrupted move. */
    :: d_step { senderEpoch < SMOVES -> senderEpoch++ }
    :: d_step { current < senderEpoch -> restore(current, owners[current].size, owners[current].settled, owners[current].refused) }
    :: d_step { current < senderEpoch && CRASHES -> crash();
           restore(durable, owners[durable].replicaSize, owners[durable].settled, owners[durable].replicaRefused) }
    :: d_step { current < senderEpoch && CRASHES && durable < current && !owners[durable].isSealed -> crash();
           restore(durable, owners[durable].size, owners[durable].settled, owners[durable].refused) }
    /* The recipient's session. After a crash, its standby adds the entries up to the move to the replica. */
    :: d_step { recipientEpoch < RMOVES -> entries[length] = MOVE; length++; recipientEpoch++ }
    :: d_step { applied < length && entries[applied] != MOVE -> enqueue(entries[applied]); applied++ }
    :: d_step { replicaQueue != queue -> replicaApplied = (serving < RMOVES -> applied : 0); replicaQueue = queue; replicaNumbers = numbers }
    :: d_step { applied < length && entries[applied] == MOVE -> discardOldFrames() }
    :: d_step { serving < recipientEpoch && CRASHES ->
           p = applied; applied = replicaApplied; queue = replicaQueue; numbers = replicaNumbers;
           do
           :: entries[applied] != MOVE -> enqueue(entries[applied]); applied++
           :: entries[applied] == MOVE && applied < p -> applied++
           :: else -> break
           od;
           p = 0; discardOldFrames() }
    :: timeout ->
           if
           :: unsent != 0 || acknowledged != written || connection != current -> assert(!STUCK)
           :: (queue | errors | givenUp) != BIT(N) - 1 -> assert(!LOST)
           :: (queue & errors) != 0 || (queue & givenUp) != 0 -> assert(!UNWANTED)
           :: else
           fi; break
    od
}
