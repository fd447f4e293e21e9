/*
 * The stanzas of a session that wait for an absent component. DeliveryModelTest runs all configurations.
 *
 * A client sends up to N stanzas, and resumes at any time. Its session may end at any time, and its node may fail once. The component
 * connects at any time or never. Every variable counts the first stanzas of the stream.
 *
 * Checked: a resumption finishes without the component; and a component that connects gets every stanza that <resumed/> has counted,
 * without a gap, even if the session ends and its node fails.
 *
 * Assumed: that the component drops duplicates, and that the replica is current up to its last acknowledgement.
 * Omitted: what replay.pml checks; the time after which waiting stanzas are returned with an error; and a second failure.
 */
#define N 3

/* Each of these switches breaks one rule. */
#ifndef WAIT_FOR_COMPONENT  /* a resumption waits until its stanzas are settled */
#define WAIT_FOR_COMPONENT 0
#endif
#ifndef EARLY_COUNT         /* <resumed/> counts a stanza before the standby knows that it is owed */
#define EARLY_COUNT 0
#endif
#ifndef DISCARD_AT_END      /* a session that ends discards its owed stanzas */
#define DISCARD_AT_END 0
#endif
#ifndef EARLY_DELETE        /* the replica of an ended session is deleted before its owed stanzas are settled */
#define EARLY_DELETE 0
#endif
#ifndef NO_REROUTE          /* a standby discards the owed stanzas of an ended session whose node has failed */
#define NO_REROUTE 0
#endif

#define MAX(a, b) ((a) > (b) -> (a) : (b))

byte accepted, routed, settled, owed;                /* the session's node; its queue has the stanzas from settled to routed */
byte replicaAccepted, replicaSettled, replicaOwed;
byte counted, received;                              /* the client and the component */
bool hasReplica = true, isResuming, hasEnded, hasFailed, isConnected, mayConnect, mayEnd;

/* These name the failed assertions. */
bool STUCK = true, LOST = true;

init {
    if :: mayConnect = true :: skip fi;
    if :: mayEnd = true :: skip fi;
    do
    :: d_step { !hasEnded && !isResuming && accepted < N -> accepted++ }
    :: d_step { hasReplica && (replicaAccepted != accepted || replicaSettled != settled || replicaOwed != owed) ->
           replicaAccepted = accepted; replicaSettled = settled; replicaOwed = owed }
    :: d_step { !hasEnded && routed < replicaAccepted -> routed++ }
    :: d_step { mayConnect && !isConnected -> isConnected = true }
    :: d_step { isConnected && settled < routed ->
           if :: settled > received -> assert(!LOST) :: else fi;
           settled++; received = MAX(received, settled) }
    /* A resumption marks the waiting stanzas as owed, and counts them when the standby has that mark. */
    :: d_step { !hasEnded && !isResuming && counted < accepted -> isResuming = true }
    :: d_step { isResuming && !WAIT_FOR_COMPONENT && routed == accepted && owed < accepted -> owed = accepted }
    :: d_step { isResuming && MAX(replicaSettled, (EARLY_COUNT -> owed : replicaOwed)) == accepted ->
           counted = accepted; isResuming = false }
    /* An ended session routes its owed stanzas, and gives up the others. Its replica stays until they are settled. */
    :: d_step { mayEnd && !hasEnded ->
           hasEnded = true; isResuming = false; routed = (DISCARD_AT_END -> settled : MAX(settled, owed)) }
    :: d_step { hasEnded && hasReplica && (EARLY_DELETE || settled >= owed) -> hasReplica = false }
    /* The node fails with its queue. The standby replays a living session, and routes the owed stanzas of an ended one. */
    :: d_step { !hasFailed ->
           hasFailed = true; isResuming = false;
           if
           :: hasReplica -> accepted = replicaAccepted; settled = replicaSettled; owed = replicaOwed;
                  routed = (hasEnded && !NO_REROUTE -> MAX(settled, owed) : settled)
           :: else -> routed = settled
           fi }
    :: timeout ->
           if
           :: isResuming -> assert(!STUCK)
           :: isConnected && received < counted -> assert(!LOST)
           :: else
           fi; break
    od
}
