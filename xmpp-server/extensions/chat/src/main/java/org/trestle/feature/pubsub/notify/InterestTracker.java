package org.trestle.feature.pubsub.notify;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.BoundedMap;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.RequestCost;
import org.trestle.feature.pubsub.model.NotificationInterests;
import org.trestle.feature.pubsub.store.PubSubScheduler;
import org.trestle.feature.pubsub.store.PubSubStore;
import org.trestle.feature.pubsub.store.RemotePepInterestStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.session.SessionAttribute;
import org.trestle.xmpp.session.UserSession;

/**
 * Learns from the entity capabilities in a resource's presence which PEP nodes it wants notifications for ("+notify"),
 * and replicates this to all cluster nodes. For local sessions it is stored in the session directory, and for the
 * resources of remote contacts in a table.
 *
 * <p>No state is kept for a pending disco#info query. The query's ID contains the account and the capabilities, so any
 * node can handle the result. A forged result affects only its sender's own notifications, because only verified
 * results are cached. Thread-safe.
 */
public final class InterestTracker {
    private static final Logger LOG = LoggerFactory.getLogger(InterestTracker.class);

    private static final String ID_PREFIX = "caps";
    private static final int MAX_CACHED_CAPABILITIES = 2048;
    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

    /**
     * The session attribute that records which entity capabilities were last processed. Processing is complete when the
     * session's "+notify" list has been replicated and the last published items have been sent. Until then the value is
     * {@link #INCOMPLETE}, so that another node repeats the processing after a failover.
     */
    private static final SessionAttribute<String> HANDLED =
            SessionAttribute.of("pep-capabilities", "", text -> text, text -> text);

    private static final String INCOMPLETE = "?";

    private final FeatureContext context;
    private final FeatureServices services;
    private final RemotePepInterestStore remote;
    private final EventNotifier notifier;
    private final LastItemSender lastItems;
    private final PubSubScheduler scheduler;

    /**
     * The sessions whose capabilities are being processed. A session has at most one such task at a time, however often
     * its presence changes.
     */
    private final Set<UserSession> busy = ConcurrentHashMap.newKeySet();

    /**
     * A cache of the "+notify" node lists of verified entity capabilities, least recently used first. Guarded by
     * itself.
     */
    private final Map<String, NotificationInterests> verified = BoundedMap.lru(MAX_CACHED_CAPABILITIES);

    public InterestTracker(
            FeatureContext context,
            PubSubStore store,
            RemotePepInterestStore remote,
            EventNotifier notifier,
            PubSubScheduler scheduler) {
        this.context = context;
        this.services = context.services();
        this.remote = remote;
        this.notifier = notifier;
        this.lastItems = new LastItemSender(context, store, notifier);
        this.scheduler = scheduler;
    }

    public void install() {
        context.onAvailable("PEP notifications", AccessRule.REGISTERED.costing(RequestCost.STORE), this::onAvailable);
        context.iqResponses(ID_PREFIX, AccessRule.AUTHENTICATED.costing(RequestCost.REPLICATED_WRITE), this::onResult);
        context.route().filter((stanza, source) -> {
            if (source != null
                    && !(source instanceof UserSession)
                    && (stanza instanceof Presence || stanza.isError())) {
                onRemoteStanza(stanza);
            }
            return null;
        });
    }

    private @Nullable NotificationInterests cached(EntityCapabilities capabilities) {
        synchronized (verified) {
            return verified.get(capabilities.key());
        }
    }

    private void ask(BareJid account, Jid resource, EntityCapabilities capabilities) {
        String id = ID_PREFIX + "-" + account + "/" + capabilities.key();
        context.router().route(Iq.of(Iq.Type.GET, Jid.of(account.domain()), resource, id, capabilities.query()), null);
    }

    private void onResult(Iq result) {
        String[] parts = result.id().substring(ID_PREFIX.length() + 1).split("/", 2);
        Element info = result.type() == Iq.Type.RESULT ? result.child("query", DiscoInfo.INFO) : null;
        Jid from = result.from();
        if (info == null || from == null || parts.length < 2 || parts[1].length() > EntityCapabilities.MAX_KEY_CHARS) {
            return;
        }
        String key = parts[1];
        NotificationInterests interests = EntityCapabilities.interests(info);
        if (EntityCapabilities.verifies(key, info)) {
            synchronized (verified) {
                verified.put(key, interests);
            }
        }
        UserSession session = scheduler.localSession(from);
        if (session != null) {
            session.onLoop(() -> {
                EntityCapabilities current = capabilities(session);
                if (current != null && current.key().equals(key)) {
                    publish(session, key, interests);
                }
            });
        } else if (Jid.parse(parts[0]) instanceof BareJid account && isRemoteContact(account, from)) {
            publishRemote(account, from, key, interests);
        }
    }

    // The following methods handle the sessions of this node, and run on the session's event loop.

    /**
     * Returns the entity capabilities in a session's presence, or null. Guests and anonymous users always get null,
     * because they have no PEP nodes or contacts to be notified about.
     */
    private @Nullable EntityCapabilities capabilities(UserSession session) {
        Presence presence = session.presence();
        return presence == null || session.priority() == Priority.ANONYMOUS ? null : EntityCapabilities.of(presence);
    }

    private void onAvailable(UserSession session) {
        EntityCapabilities capabilities = session.isClosed() ? null : capabilities(session);
        if (capabilities == null
                || session.get(HANDLED)
                        .equals(handled(
                                capabilities.key(), session.presenceState().interests()))) {
            return;
        }
        NotificationInterests interests = cached(capabilities);
        if (interests == null) {
            ask(session.address().bareJid(), session.address(), capabilities);
        } else {
            publish(session, capabilities.key(), interests);
        }
    }

    /**
     * Returns the value of {@link #HANDLED} that marks these capabilities as processed. The value includes the size of
     * the session's stored "+notify" list. Unavailable presence clears that list, so the value no longer matches and
     * the capabilities are processed again.
     */
    private static String handled(String key, byte[] interests) {
        return key + " " + interests.length;
    }

    private void publish(UserSession session, String key, NotificationInterests interests) {
        byte[] encoded = interests.encode();
        if (!busy.add(session)) {
            return; // A task is already running for this session, and rechecks the capabilities when it ends.
        }
        NotificationInterests added = session.get(HANDLED).equals(INCOMPLETE)
                ? interests
                : interests.without(
                        NotificationInterests.decode(session.presenceState().interests()));
        session.set(HANDLED, INCOMPLETE);
        // Replicate the "+notify" list first, and send the last published items afterwards. No item is missed in this
        // order: an item published earlier is sent here, and a later one is sent as a normal notification.
        session.presenceState()
                .setInterests(encoded)
                .thenComposeAsync(published -> lastItems.sendAll(session, added), session::runLater)
                .whenComplete((sent, failure) -> session.runLater(() -> {
                    busy.remove(session);
                    if (failure == null) {
                        session.set(HANDLED, handled(key, encoded));
                        onAvailable(session);
                    } else {
                        LOG.debug(
                                "could not send the last PEP items to {}; will retry: {}", session, failure.toString());
                        services.timers().after(RETRY_DELAY, () -> session.runLater(() -> onAvailable(session)));
                    }
                }));
    }

    // The following methods handle contacts on other servers and on components.

    private boolean isRemoteContact(BareJid account, Jid entity) {
        return services.domains().test(account.domain())
                && !services.domains().test(entity.domain())
                && context.presence().get().isInRoster(account, entity);
    }

    private void onRemoteStanza(Stanza stanza) {
        Jid from = stanza.from();
        Jid to = stanza.to();
        if (from == null || to == null || !(to.bare() instanceof BareJid account)) {
            return;
        }
        if (stanza instanceof Presence presence && presence.type() == Presence.Type.AVAILABLE) {
            if (isRemoteContact(account, from)) {
                onRemoteAvailable(account, from, presence);
            }
        } else if (stanza instanceof Presence presence
                ? presence.type() == Presence.Type.UNAVAILABLE
                : stanza instanceof Message && to.equals(account)) {
            // Delete the remote resource's "+notify" list, because the resource has become unavailable or a
            // notification to it has bounced.
            if (isRemoteContact(account, from) || remote.get(account, from) != null) {
                scheduler.background(from, loop -> remote.remove(account, from));
            }
        }
    }

    private void onRemoteAvailable(BareJid account, Jid resource, Presence presence) {
        EntityCapabilities capabilities = EntityCapabilities.of(presence);
        if (capabilities == null) {
            return;
        }
        RemotePepInterestStore.Entry known = remote.get(account, resource);
        NotificationInterests interests = known != null && known.capabilities().equals(capabilities.key())
                ? known.interests()
                : cached(capabilities);
        if (interests == null) {
            ask(account, resource, capabilities);
        } else {
            publishRemote(account, resource, capabilities.key(), interests);
        }
    }

    private void publishRemote(BareJid account, Jid resource, String key, NotificationInterests interests) {
        scheduler.background(resource, loop -> {
            RemotePepInterestStore.Entry known = remote.get(account, resource);
            if (known == null ? interests.isEmpty() : known.capabilities().equals(key) && !remote.needsRefresh(known)) {
                return CompletableFuture.completedFuture(null);
            }
            NotificationInterests added = known == null ? interests : interests.without(known.interests());
            return remote.put(account, resource, key, interests)
                    .thenComposeAsync(
                            stored -> context.presence().get().isSubscriber(account, resource)
                                    ? lastItems.send(account, resource, added, loop)
                                    : CompletableFuture.completedFuture(null),
                            loop);
        });
    }

    /**
     * Sends the last published items of the account's PEP nodes to the resources of a contact whose subscription the
     * account has just approved.
     */
    public void onSubscriberAdded(BareJid account, Jid contact) {
        notifier.interests(account, contact)
                .forEach((resource, interests) ->
                        scheduler.background(resource, loop -> lastItems.send(account, resource, interests, loop)));
    }
}
