package org.trestle.feature.federation.link;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.base.time.Retry;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Follows presence that may be outdated with its sender's current one. A node that returns from an outage passes on presence that a
 * session has long replaced from its next node, and only the stanzas of one sequence have an order. Confined to the event loop.
 */
final class LatePresenceCorrector {
    private static final Duration MAX_WAIT = Duration.ofMinutes(1);

    private final OutboundLinkDependencies services;
    private final RemotePresenceRecipients recipients;

    /** The sessions that were not available when their available presence arrived during the last second. */
    private final Set<FullJid> suspects = new HashSet<>(0);

    LatePresenceCorrector(OutboundLinkDependencies services, RemotePresenceRecipients recipients) {
        this.services = services;
        this.recipients = recipients;
    }

    /** Called before a stanza is queued. Presence for a full JID is directed, and a broadcast must not replace it. */
    void check(QueuedStanza stanza) {
        if (!stanza.isFromLog()
                && stanza.stanza() instanceof Presence presence
                && presence.isAvailability()
                && presence.from() instanceof FullJid from) {
            if (presence.type() == Presence.Type.AVAILABLE && !isAvailable(from)) {
                suspects.add(from);
            }
            if (presence.to() instanceof BareJid to
                    && (stanza.originalSequenceId() != null
                            || recipients.hasOtherSequence(from, to, stanza.sequenceId()))) {
                Retry.within(
                                services.federation.endpoints().timers(),
                                Retry.PAUSE,
                                MAX_WAIT,
                                this::catchUp,
                                any -> true)
                        .whenComplete((done, failure) -> services.federation.execute(() -> probeIfAvailable(from, to)));
            }
        }
    }

    /** Fails while this node is fenced, because the other nodes would ignore its probe. */
    private CompletionStage<Boolean> catchUp() {
        return services.cluster
                .tables()
                .barrier()
                .thenCompose(done -> services.cluster.serving()
                        ? CompletableFuture.completedFuture(true)
                        : CompletableFuture.failedFuture(new ClusterUnavailableException("this node is fenced")));
    }

    private void probeIfAvailable(FullJid from, Jid to) {
        if (isAvailable(from)) {
            probe(from, to);
        }
    }

    private boolean isAvailable(FullJid session) {
        Binding binding = services.cluster.directory().binding(session.bareJid().toString(), session.resource());
        return binding != null && SessionAvailabilityCodec.isAvailable(binding);
    }

    /** Called about once a second. */
    void tick() {
        List.copyOf(suspects).forEach(this::checkIfUnavailable);
        suspects.clear();
    }

    /**
     * Questions the presence that the other server has of a session that is not available. Only the session knows whether it upholds that as
     * directed presence; otherwise it answers with unavailable presence. The caller repeats this, so nothing has to be remembered.
     */
    void checkIfUnavailable(FullJid session) {
        if (services.federation.isAccountDomain().test(session.domain()) && !isAvailable(session)) {
            recipients.recipientsOf(session).forEach(to -> probe(session, to));
        }
    }

    private void probe(FullJid session, Jid recipient) {
        services.federation.endpoints().router().refreshPresence(session, recipient);
    }
}
