package org.trestle.xmpp.route.delivery;

import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.handover.BridgeInstances;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;

/**
 * Identifies the sender of a presence, and tells whether it still exists according to this node's copy of the log. Thread-safe.
 *
 * @param isRemote whether a domain belongs to another server, which sends its users' unavailable presence itself
 */
record PresenceSenders(
        RouterDependencies node, AwaitedComponents awaited, Predicate<String> isRemote, Predicate<Jid> isComponent) {
    /** The envelope names the session even if the presence has been rerouted, and no longer has a source. */
    PresenceSenderIdentity of(Envelope envelope) {
        Jid from = Objects.requireNonNull(envelope.stanza().from());
        return new PresenceSenderIdentity(
                from, isAccount(from) ? envelope.sequence().session() : "");
    }

    boolean isAccount(Jid address) {
        return node.domains().test(address.domain());
    }

    /** Returns whether the sender is a user of another server. The domain of a component that has just been removed looks remote too. */
    boolean isRemoteUser(Jid from, Envelope envelope) {
        boolean isFromComponent = envelope.priority() != Priority.ANONYMOUS
                && (envelope.source() instanceof Endpoint || envelope.sequence().isOfComponent());
        return !isFromComponent && isRemote.test(from.domain());
    }

    @Nullable
    Binding binding(Jid address) {
        return address instanceof FullJid full
                ? node.cluster().directory().binding(full.bareJid().toString(), full.resource())
                : null;
    }

    boolean exists(PresenceSenderIdentity from) {
        String domain = from.jid().domain();
        if (BridgeInstances.isInstance(from.session())) {
            return node.handover().isValid(from.jid(), from.session());
        }
        if (!isAccount(from.jid())) {
            // A component that returns between the first two reads has left its grace period.
            return isConnectedOrLeased(domain) || awaited.isInGracePeriod(domain) || isConnectedOrLeased(domain);
        }
        return !(from.jid() instanceof FullJid) || sessionOf(from) != null;
    }

    /** Returns null if the session has ended, even if another one has its address now. */
    @Nullable
    Binding sessionOf(PresenceSenderIdentity from) {
        Binding now = binding(from.jid());
        return now != null && (from.session().isEmpty() || now.session().equals(from.session())) ? now : null;
    }

    boolean isConnectedOrLeased(String domain) {
        return node.cluster().directory().active(domain) != null || isLeased(domain);
    }

    boolean isLeased(String domain) {
        return node.delivery().leases().hasLease(domain, lease -> lease.holder() != null);
    }
}
