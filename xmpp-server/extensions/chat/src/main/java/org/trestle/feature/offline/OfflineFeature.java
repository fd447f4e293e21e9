package org.trestle.feature.offline;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.RequestCost;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.feature.ArchivedOfflineMessageSink;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Implements XEP-0160. Messages for an account without an available resource are stored in the replicated state, within
 * limits, beyond which archived messages wait on disk and others are refused.
 */
public final class OfflineFeature implements Feature {
    private static final StanzaError NOT_STORED = StanzaError.of(
            StanzaError.Condition.RECIPIENT_UNAVAILABLE,
            "the recipient is offline, and the cluster could not store the message; try again");

    private static final StanzaError FULL = new StanzaError(
            StanzaError.Type.WAIT,
            StanzaError.Condition.RESOURCE_CONSTRAINT,
            "the recipient is offline, and the server has no room to store the message",
            null);

    /**
     * The length of the stanza ID of a message that is only stored offline. An archived message has a longer ID, so the
     * length tells the two kinds apart.
     */
    private static final int UNARCHIVED_ID_CHARS = 16;

    private final OfflineLimits limits;
    private final AtomicLong numbers = new AtomicLong();

    public OfflineFeature() {
        this(OfflineLimits.DEFAULT);
    }

    OfflineFeature(OfflineLimits limits) {
        this.limits = limits;
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0160", "Best Practices for Handling Offline Messages", "1.0.1");
    }

    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of(info(), new ImplementedSpecification("XEP-0203", "Delayed Delivery", "2.0"));
    }

    @Override
    public void install(FeatureContext context) {
        FeatureServices services = context.services();
        MeterRegistry registry = services.registry();
        OfflineStore store = new OfflineStore(
                services.cluster().tables(),
                limits,
                services.accounts()::isTemporary,
                account -> isLoggingIn(services, account),
                registry);
        OfflineOverflowStore overflow =
                new OfflineOverflowStore(services.cluster().tables(), services.store());
        OfflineDelivery delivery = new OfflineDelivery(context, store, overflow);
        context.disco("msgoffline", IqHandlerScope.SERVER);
        context.undeliverable(
                (message, account, sender, origin) -> storeMessage(context, store, message, account, sender, origin));
        context.onAvailable(
                "offline messages",
                AccessRule.LOCAL.costing(RequestCost.REPLICATED_WRITE),
                session -> delivery.available((ClientSession) session));
        context.route()
                .beforeLogDelivery((session, index) -> delivery.beforeLogDelivery((ClientSession) session, index));
        context.storedMessages().offlineCopies(new OfflineArchivedMessageStore(context, store, overflow, delivery));
        context.iqResponses(
                OfflineDelivery.PING_ID_PREFIX,
                AccessRule.LOCAL.costing(RequestCost.REPLICATED_WRITE),
                delivery::answered);
        context.untilClosed(store.watch(delivery::check));
        context.untilClosed(overflow.watch(delivery::check));
        context.untilClosed(services.cluster().directory().listen(delivery));
        gauge(context, Gauge.builder("xmpp.offline.bytes", store, OfflineStore::total));
        gauge(context, Gauge.builder("xmpp.offline.messages", store, OfflineStore::messages));
    }

    /**
     * Registers a gauge, and removes it when the XMPP service stops, because a restarted service registers a new one.
     */
    private static void gauge(FeatureContext context, Gauge.Builder<OfflineStore> builder) {
        MeterRegistry registry = context.services().registry();
        Gauge gauge = builder.register(registry);
        context.untilClosed(() -> registry.remove(gauge));
    }

    private boolean storeMessage(
            FeatureContext context,
            OfflineStore store,
            Message message,
            BareJid account,
            @Nullable StanzaSource sender,
            StanzaOrigin origin) {
        if (!context.services().accounts().exists(account.toString())) {
            return false;
        }
        OfflineRules.Verdict verdict = OfflineRules.of(message);
        if (verdict != OfflineRules.Verdict.KEEP) {
            return verdict == OfflineRules.Verdict.FORGET;
        }
        boolean dated = sender == null && message.child("delay", "urn:xmpp:delay") != null;
        String stanzaId = stanzaId(message, account);
        // A message that is already archived has a longer stanza ID than other messages. It arrives here if it was
        // delivered to a session that ended before the client received it.
        boolean archived = stanzaId != null && stanzaId.length() > UNARCHIVED_ID_CHARS;
        if (sender instanceof ConnectedPeer endpoint && endpoint.loop().inEventLoop()) {
            // The sender's earlier archived messages and room messages must be in the log first.
            context.services().delivery().commits().flush(endpoint.loop());
        }
        CompletionStage<Tables.Outcome> kept = store.add(
                account,
                stanzaId == null ? generateId(context.services()) : stanzaId,
                new OfflineMessage(
                        message,
                        context.services().timers().now(),
                        dated,
                        isRestricted(context, message),
                        archived,
                        OfflineMessage.SenderSequence.of(origin)),
                sender);
        ArchivedOfflineMessageSink copies = context.storedMessages().offlineCopies();
        if (kept == null) {
            if (archived && copies != null) {
                copies.add(account, message);
            }
            return archived;
        }
        if (sender instanceof ConnectedPeer endpoint) {
            endpoint.deferAckUntil(kept);
        }
        boolean isRedelivery = !(sender instanceof ConnectedPeer) && message.child("delay", "urn:xmpp:delay") != null;
        kept.whenComplete((outcome, failed) -> {
            if (failed != null && sender instanceof ConnectedPeer endpoint && endpoint.willResend()) {
                return;
            }
            if (failed == null && outcome.applied() && !archived) {
                context.storedMessages().stored(account, message, true);
            }
            if (failed != null && needsRetry(sender, failed) && context.router().routeWhenServing(message, origin)) {
                return;
            }
            if (failed != null && archived && copies != null) {
                copies.add(account, message);
            } else if (failed != null) {
                StanzaError error = CommitFailureStanzaErrors.isStateFull(failed) ? FULL : NOT_STORED;
                refuse(
                        context.router(),
                        message,
                        sender,
                        origin,
                        isRedelivery || origin.mayBeResent() ? error.withUnknownOutcome() : error);
            } else if (!context.services().accounts().exists(account.toString())) {
                store.remove(store.of(account.toString()).stream().map(Row::key).toList());
            }
        });
        return true;
    }

    /**
     * Returns whether a message counts against the smaller offline quota for untrusted senders. These senders are:
     *
     * <ul>
     * <li>anonymous users and guests;
     * <li>room occupants, because an occupant JID does not show the kind of account;
     * <li>users of other servers, unless the recipient has approved their subscription.
     * </ul>
     *
     * <p>A room's bare JID is trusted, because the room adds a {@code no-store} hint to the messages that it sends on
     * behalf of anonymous users and guests.
     */
    static boolean isRestricted(FeatureContext context, Message message) {
        FeatureServices services = context.services();
        Jid from = message.from();
        Jid to = message.to();
        if (from != null && to != null && services.delivery().remoteDomains().isRemote(from.domain())) {
            return !(to.bare() instanceof BareJid account
                    && context.presence().get().isSubscriber(account, from));
        }
        return from != null
                && (from instanceof FullJid || services.domains().test(from.domain()))
                && services.priorities().of(from) == Priority.ANONYMOUS;
    }

    /**
     * Returns whether a message must be routed again after its commit has failed. An error is certain to arrive only if the
     * sender is connected to this node. The sender of a rerouted message has its acknowledgement, and may have logged out.
     */
    private static boolean needsRetry(@Nullable StanzaSource sender, Throwable failure) {
        return FailureCauses.cause(failure) instanceof ClusterUnavailableException
                && !CommitFailureStanzaErrors.isStateFull(failure)
                && !(sender instanceof ConnectedPeer endpoint && !endpoint.isClosed());
    }

    private static void refuse(
            StanzaRouter router,
            Message message,
            @Nullable StanzaSource sender,
            StanzaOrigin origin,
            StanzaError error) {
        Runnable refusal = () -> router.refuse(message, error, origin.sequenceId(), origin.sequenceNumber());
        if (sender instanceof ConnectedPeer endpoint) {
            endpoint.onLoop(refusal);
        } else {
            refusal.run();
        }
    }

    /** Returns the ID that the account has assigned to the message (XEP-0359), or null if there is none. */
    static @Nullable String stanzaId(Message message, BareJid account) {
        for (Element child : message.children()) {
            if (child.is("stanza-id", "urn:xmpp:sid:0") && account.toString().equals(child.attribute("by"))) {
                String id = child.attribute("id");
                if (id != null && !id.isEmpty() && id.length() <= 64) {
                    return id;
                }
            }
        }
        return null;
    }

    private String generateId(FeatureServices services) {
        return services.cluster().self() + "." + services.timers().now().toEpochMilli() + "."
                + numbers.incrementAndGet();
    }

    private static boolean isLoggingIn(FeatureServices services, String account) {
        return services.cluster().directory().bindings(account).stream()
                .anyMatch(session -> !SessionAvailabilityCodec.isAvailable(session));
    }
}
