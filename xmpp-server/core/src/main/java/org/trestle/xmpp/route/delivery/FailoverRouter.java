package org.trestle.xmpp.route.delivery;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.bus.StanzaDropReason;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.FailoverRouting;
import org.trestle.xmpp.session.PresenceSender;

/** Routes the stanzas of sessions that end, fail over or move between nodes. */
public final class FailoverRouter implements FailoverRouting {
    private final FailoverBuffer failoverBuffer;
    private final PresenceTracker presenceTracker;
    private final RoutingFrameSender link;
    private final UndeliveredStanzaPolicy undelivered;
    private final StanzaDispatcher.Rerouter rerouter;
    private final RouteMeters meters;
    private final ToIntFunction<String> lastCommitted;
    private final BiFunction<String, Integer, @Nullable CompletionStage<?>> forComponents;

    /** @param forComponents like {@link #awaitForwarded}, for the stanzas that wait for a component */
    public FailoverRouter(
            FailoverBuffer failoverBuffer,
            PresenceTracker presenceTracker,
            RoutingFrameSender link,
            UndeliveredStanzaPolicy undelivered,
            StanzaDispatcher.Rerouter rerouter,
            RouteMeters meters,
            ToIntFunction<String> lastCommitted,
            BiFunction<String, Integer, @Nullable CompletionStage<?>> forComponents) {
        this.forComponents = forComponents;
        this.failoverBuffer = failoverBuffer;
        this.presenceTracker = presenceTracker;
        this.link = link;
        this.undelivered = undelivered;
        this.rerouter = rerouter;
        this.meters = meters;
        this.lastCommitted = lastCommitted;
    }

    @Override
    public int lastCommitted(String session) {
        return lastCommitted.applyAsInt(session);
    }

    @Override
    public void releaseBuffered(Binding session) {
        failoverBuffer.releaseAll(session);
    }

    @Override
    public @Nullable CompletionStage<?> awaitForwarded(String sequenceId, int upToNumber) {
        CompletionStage<?> forwarded = failoverBuffer.awaitForwarded(sequenceId);
        return forwarded == null ? forComponents.apply(sequenceId, upToNumber) : forwarded;
    }

    @Override
    public List<Binding> bufferedRecipients() {
        return failoverBuffer.recipients();
    }

    @Override
    public Set<PresenceSender> presenceSenders(ClientSession session) {
        return presenceTracker.presenceSenders(session);
    }

    @Override
    public void restorePresenceSenders(ClientSession session, Set<PresenceSender> known) {
        presenceTracker.restorePresenceSenders(session, known);
    }

    @Override
    public void routeWhenServing(String session, Stanza stanza, String sender, int number) {
        if (!link.keepUntilServing(
                new Frame.RoutedStanza(RecipientSelectionMode.ONLY, 0, session, sender, number, stanza))) {
            meters.dropped(StanzaDropReason.FRAME);
        }
    }

    @Override
    public void rerouteUnacknowledged(Stanza stanza, boolean copy, Instant at, long position, String session) {
        if (!(stanza instanceof Message message)) {
            undelivered.bounceOrDrop(stanza);
        } else if (undelivered.isDeliveredToOtherResource(message, copy, position, session)) {
            meters.dropped(StanzaDropReason.ELSEWHERE);
        } else {
            // The hop count of 1 marks the message as already routed. It got its stanza ID and its carbon copies the
            // first time, and must not get them again.
            rerouter.reroute(new Envelope(UndeliveredStanzaPolicy.withDelayStamp(message, at), null, 1), session);
        }
    }
}
