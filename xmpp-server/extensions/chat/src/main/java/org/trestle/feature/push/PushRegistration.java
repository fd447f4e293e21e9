package org.trestle.feature.push;

import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;

/**
 * One device's request to be notified through a push service.
 *
 * @param node identifies the device at the service; empty if the client gave none
 * @param options the XML of the form that the service expects with each notification, usually with a secret; empty if there is none
 * @param resource the resource of the session that last enabled the registration, by which the device's session is recognized
 * @param credential the login of that session; the registration ends with it
 */
record PushRegistration(Jid service, String node, String options, String resource, LoginCredential credential) {

    /** Returns whether the registration is for this service and node. A null node matches all nodes of the service. */
    boolean isFor(Jid otherService, @Nullable String otherNode) {
        return service.equals(otherService) && (otherNode == null || node.equals(otherNode));
    }

    /** Identifies the registration in the IDs of notifications, without revealing the account to the service. */
    String fingerprint(BareJid account) {
        String all = String.join("\0", account.toString(), service.toString(), node, options);
        return UUID.nameUUIDFromBytes(all.getBytes(StandardCharsets.UTF_8))
                .toString()
                .replace("-", "");
    }

    /** Omits the options, so that their secret cannot reach a log. */
    @Override
    public String toString() {
        return resource + " at " + service;
    }
}
