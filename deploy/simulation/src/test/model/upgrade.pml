/*
 * The change of the feature level, at which a session replaces its journal of fingerprints with one that is replayed. DeliveryModelTest
 * runs all configurations.
 *
 * A client sends N direct stanzas. The level rises at any time, and the session moves up to MOVES times, with its live state or its
 * replica. The client resends everything beyond the count of <resumed/> in order, so a stanza's position is its identity.
 *
 * Checked: every stanza arrives, in order, and all its copies have one number, so that the recipient drops the later ones.
 *
 * Assumed: that a stanza reaches its recipient in one step, and that a move ends the work of the former owner.
 * Omitted: what replay.pml checks; other habits of clients, for which the guarantee is weaker below the new level; and the timeout
 * after which a session stops expecting resends.
 */
#define N 3
#define MOVES 2

/* Each of these switches breaks one rule. */
#ifndef SWITCH_UNSETTLED       /* the session switches while stanzas are unsettled */
#define SWITCH_UNSETTLED 0
#endif
#ifndef SWITCH_BEFORE_RESENDS  /* the session switches while it expects resends */
#define SWITCH_BEFORE_RESENDS 0
#endif

/* The numbers beyond the size are the fingerprints of stanzas that may be resent. A replayed journal has the stanzas from first on. */
typedef Session { bool isReplayed; byte first; byte size; byte settled; byte number[N] }
Session live, replica;
bool hasLevel, isCurrent = true;
byte routed, moves, arrived[N], k;

/* These name the failed assertions. */
bool REPEATED = true, REORDERED = true, LOST = true;

inline copy(from, to) {
    to.isReplayed = from.isReplayed; to.first = from.first; to.size = from.size; to.settled = from.settled;
    for (k : 0 .. N - 1) { to.number[k] = from.number[k] }; k = 0
}

inline forgetFingerprints() { for (k : live.size .. N - 1) { live.number[k] = 0 }; k = 0 }

/* The count of <resumed/> includes the unsettled stanzas only if the journal has them. */
inline restore() {
    moves++; routed = live.settled; isCurrent = false;
    if :: !live.isReplayed || live.settled < live.first -> live.size = live.settled :: else fi;
    if :: live.isReplayed -> forgetFingerprints(); live.first = live.settled :: else fi
}

init {
    do
    :: d_step { !hasLevel -> hasLevel = true }
    :: d_step { hasLevel && !live.isReplayed && live.size < N && (SWITCH_UNSETTLED || replica.settled == live.size) &&
               (SWITCH_BEFORE_RESENDS || live.number[live.size] == 0) ->
           live.isReplayed = true; live.first = live.size; forgetFingerprints(); isCurrent = false }
    :: d_step { live.size < N ->
           if :: live.number[live.size] == 0 -> live.number[live.size] = moves * N + live.size + 1 :: else fi;
           live.size++; isCurrent = false }
    :: d_step { !isCurrent -> copy(live, replica); isCurrent = true }
    :: d_step { routed < live.size && routed < replica.size && replica.number[routed] == live.number[routed] ->
           if
           :: arrived[routed] != 0 && arrived[routed] != live.number[routed] -> assert(!REPEATED)
           :: routed > 0 && arrived[routed - 1] == 0 -> assert(!REORDERED)
           :: else
           fi;
           arrived[routed] = live.number[routed]; routed++ }
    :: d_step { live.settled < routed -> live.settled++; isCurrent = false }
    :: d_step { moves < MOVES -> restore() }
    :: d_step { moves < MOVES -> copy(replica, live); restore() }
    :: timeout -> if :: arrived[N - 1] == 0 -> assert(!LOST) :: else fi; break
    od
}
