package org.trestle.xmpp.endpoint;

import java.util.function.Supplier;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;
import org.trestle.xmpp.endpoint.admission.CommitAdmission;
import org.trestle.xmpp.endpoint.batch.LogDeliveryQueue;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.stream.LoginListener;

/** The dependencies that all endpoints of a node share. */
public record EndpointContext(
        Supplier<NodeId> self,
        StanzaRouter router,
        LogDeliveryQueue fromLog,
        SessionLimits limits,
        Timers timers,
        SessionMeters meters,
        StanzaTap tap,
        LoginListener logins,
        NodeReplicationStatus replication,
        JidPriorityClassifier priorities,
        SessionMemoryBudgets memory,
        CommitAdmission commits) {

    /** Returns the monotonic time, for intervals. */
    public long nanos() {
        return timers.nanos();
    }
}
