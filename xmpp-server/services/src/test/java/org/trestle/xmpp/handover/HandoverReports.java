package org.trestle.xmpp.handover;

import org.trestle.cluster.api.Tables;
import org.trestle.xmpp.lease.Lease;

/** Gives the tests of other packages the report that a successor's node logs. */
public final class HandoverReports {
    private HandoverReports() {}

    public static HandoverReport of(Tables tables, String domain, Lease.Holder successor) {
        return HandoverReport.of(CallRecordStore.read(tables, domain), BridgeInstances.idOf(successor.session()));
    }
}
