package org.trestle.xmpp.feature.admin;

import org.trestle.xmpp.feature.FeatureSite;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.DomainJid;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;

/**
 * Decides who may execute administrative commands. It is consulted at each step, so a revoked right takes effect
 * immediately on every node.
 */
record Rights(FeatureSite site) {

    /** Returns whether the requester is an administrator's account or one of its sessions. */
    boolean administrator(Jid asker) {
        return (asker instanceof FullJid || asker instanceof BareJid)
                && site.domains().test(asker.domain())
                && site.accounts().isAdmin(asker.bare().toString());
    }

    /**
     * Returns whether the requester is an administrator or a call bridge with the grant. Addresses behind a call bridge
     * do not qualify.
     */
    boolean manager(Jid asker) {
        return administrator(asker) || grantedCallBridge(asker);
    }

    private boolean grantedCallBridge(Jid asker) {
        String domain = asker.domain();
        int dot = domain.indexOf('.');
        return asker instanceof DomainJid
                && dot > 0
                && site.domains().test(domain.substring(dot + 1))
                && site.callBridges().isGranted(domain.substring(0, dot));
    }
}
