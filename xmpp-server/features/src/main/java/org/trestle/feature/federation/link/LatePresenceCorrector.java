package org.trestle.feature.federation.link;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedMap;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Follows presence that may be outdated with its sender's current one. A node that returns from an outage passes on presence that a
 * session has long replaced from its next node, and only the stanzas of one sequence have an order. Confined to the event loop.
 */
final class LatePresenceCorrector {
    private static final int MAX_WITHDRAWALS = 256;

    private record Pair(FullJid from, BareJid to) {}

    private record Withdrawal(String session, String sequenceId) {}

    private final OutboundLinkDependencies services;
    private final RemotePresenceRecipients recipients;

    /** The latest unavailable presence of sessions that have stayed connected. */
    private final Map<Pair, Withdrawal> withdrawals = BoundedMap.lru(MAX_WITHDRAWALS);

    LatePresenceCorrector(OutboundLinkDependencies services, RemotePresenceRecipients recipients) {
        this.services = services;
        this.recipients = recipients;
    }

    /** Called before a stanza is queued. Presence for a full JID is directed, and a broadcast must not replace it. */
    void check(QueuedStanza stanza) {
        if (!stanza.isFromLog()
                && stanza.stanza() instanceof Presence presence
                && (presence.type() == Presence.Type.AVAILABLE || presence.type() == Presence.Type.UNAVAILABLE)
                && presence.from() instanceof FullJid from
                && presence.to() instanceof BareJid to) {
            check(new Pair(from, to), presence.type() == Presence.Type.AVAILABLE, stanza);
        }
    }

    private void check(Pair pair, boolean isAvailable, QueuedStanza stanza) {
        Binding sender = binding(pair);
        Withdrawal earlier = isAvailable || sender == null
                ? withdrawals.remove(pair)
                : withdrawals.put(pair, new Withdrawal(sender.session(), stanza.sequenceId()));
        boolean followsWithdrawal = isAvailable
                && earlier != null
                && sender != null
                && earlier.session.equals(sender.session())
                && !earlier.sequenceId.equals(stanza.sequenceId());
        if (followsWithdrawal
                || stanza.originalSequenceId() != null
                || recipients.hasOtherSequence(pair.from, pair.to, stanza.sequenceId())) {
            services.cluster
                    .tables()
                    .barrier()
                    .whenComplete(
                            (done, failure) -> services.federation.execute(() -> correct(pair, followsWithdrawal)));
        }
    }

    private void correct(Pair pair, boolean hadWithdrawn) {
        Binding sender = binding(pair);
        StanzaRouter router = services.federation.endpoints().router();
        if (sender != null && SessionAvailabilityCodec.isAvailable(sender)) {
            router.route(Presence.of(Presence.Type.PROBE, pair.to, pair.from), null);
        } else if (hadWithdrawn) {
            router.route(Presence.of(Presence.Type.UNAVAILABLE, pair.from, pair.to), null);
        }
    }

    private @Nullable Binding binding(Pair pair) {
        return services.cluster.directory().binding(pair.from.bareJid().toString(), pair.from.resource());
    }
}
