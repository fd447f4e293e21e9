package org.trestle.xmpp.sm;

import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.protocol.jid.BareJid;
import org.trestle.xmpp.session.ClientSession;

/** Converts between sessions and the IDs with which clients resume them. */
final class ResumptionIds {
    /**
     * Separates the session ID from the localpart in the resumption ID of an anonymous user. The ID includes the
     * localpart because such a user gets a new one with each login.
     */
    private static final char ID_SEPARATOR = '/';

    private ResumptionIds() {}

    /** Returns the resumption ID that the client is given (XEP-0198 3). */
    static String of(ClientSession session) {
        String local = session.address().bareJid().local();
        return AnonymousUsernames.matchesFormat(local) ? session.id() + ID_SEPARATOR + local : session.id();
    }

    static String sessionId(String resumptionId) {
        int separator = resumptionId.indexOf(ID_SEPARATOR);
        return separator < 0 ? resumptionId : resumptionId.substring(0, separator);
    }

    /** Returns the directory entry of the session with this resumption ID, or null if there is none. */
    static @Nullable Binding find(ClusterSessionDirectory directory, BareJid account, String resumptionId) {
        int separator = resumptionId.indexOf(ID_SEPARATOR);
        String owner =
                separator < 0 ? account.toString() : resumptionId.substring(separator + 1) + '@' + account.domain();
        for (Binding binding : directory.bindings(owner)) {
            if (binding.session().equals(sessionId(resumptionId))) {
                return binding;
            }
        }
        return null;
    }
}
