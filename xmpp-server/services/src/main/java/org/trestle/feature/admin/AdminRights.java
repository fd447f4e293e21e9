package org.trestle.feature.admin;

import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.feature.FeatureServices;

/**
 * Decides who may execute administrative commands. It is consulted at each step, so a revoked right takes effect
 * immediately on every node.
 */
record AdminRights(FeatureServices services) {

    /** Returns whether the requester is an administrator's account or one of its sessions. */
    boolean administrator(Jid requester) {
        return (requester instanceof FullJid || requester instanceof BareJid)
                && services.domains().test(requester.domain())
                && services.accounts().isAdmin(requester.bare().toString());
    }

    /**
     * Returns whether the requester is an administrator, or a call bridge that has been granted administration rights.
     * Only the bridge's own JID qualifies, not other JIDs at its domain.
     */
    boolean manager(Jid requester) {
        return administrator(requester) || grantedCallBridge(requester);
    }

    private boolean grantedCallBridge(Jid requester) {
        return requester instanceof DomainJid && services.componentNames().isGranted(requester.domain());
    }
}
