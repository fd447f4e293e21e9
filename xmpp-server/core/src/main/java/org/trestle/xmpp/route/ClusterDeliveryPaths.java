package org.trestle.xmpp.route;

import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.archive.ArchiveRules;
import org.trestle.xmpp.endpoint.DeliveryServices;
import org.trestle.xmpp.endpoint.order.DeliveryPaths;
import org.trestle.xmpp.endpoint.order.StanzaPath;
import org.trestle.xmpp.route.delivery.FailoverBuffer;
import org.trestle.xmpp.route.delivery.StanzaBouncer;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/** Predicts the path on which {@link Router} sends a stanza, and confirms that the stanzas on a path have arrived. */
final class ClusterDeliveryPaths implements DeliveryPaths {
    private static final String ROSTER = "jabber:iq:roster";
    private static final String ARCHIVE = "urn:xmpp:mam:2";
    private static final String ROOM_ADMIN = "http://jabber.org/protocol/muc#admin";

    /** A confirmation that all senders share who ask for one during the same iteration of an event loop. */
    private static final class Confirmation {
        final CompletableFuture<Void> received = new CompletableFuture<>();
        boolean urgent;
    }

    private final Cluster cluster;
    private final DeliveryServices delivery;
    private final DomainClassifier domains;
    private final Function<Jid, List<Jid>> realAddresses;
    private final FailoverBuffer failoverBuffer;
    private final LocalStanzaHandler services;
    private final RouteHooks hooks;
    private final Map<EventLoop, Confirmation> requested = new ConcurrentHashMap<>();

    ClusterDeliveryPaths(
            Cluster cluster,
            DeliveryServices delivery,
            DomainClassifier domains,
            Function<Jid, List<Jid>> realAddresses,
            FailoverBuffer failoverBuffer,
            LocalStanzaHandler services,
            RouteHooks hooks) {
        this.cluster = cluster;
        this.delivery = delivery;
        this.domains = domains;
        this.realAddresses = realAddresses;
        this.failoverBuffer = failoverBuffer;
        this.services = services;
        this.hooks = hooks;
    }

    @Override
    public StanzaPath pathOf(Stanza stanza, Jid from, Priority sender) {
        Jid to = stanza.to();
        if (to == null) {
            return StanzaPath.BROADCAST;
        }
        if (stanza instanceof Presence presence && StanzaBouncer.isSubscription(presence.type())) {
            return StanzaPath.CHANGE;
        }
        return switch (domains.of(to.domain())) {
            case SERVICE -> pathToService(stanza, to, sender);
            case ACCOUNTS -> pathToAccounts(stanza, to, from, sender);
            case COMPONENT, ANOTHER_SERVER -> StanzaPath.DIRECT;
        };
    }

    /**
     * A service's changes of roles and affiliations count as using only the log, so that they need no confirmations between
     * them. The room sends its notices to absent users when every node has applied the change.
     */
    private StanzaPath pathToService(Stanza stanza, Jid to, Priority sender) {
        StanzaPath path = isArchivedPrivateMessage(stanza, to)
                ? StanzaPath.CHANGE
                : services.domains().pathOf(stanza, to);
        return path == StanzaPath.CHANGE
                        && sender == Priority.RESERVED
                        && stanza instanceof Iq
                        && stanza.content().hasChild("query", ROOM_ADMIN)
                ? StanzaPath.ROOM_CHANGE
                : path;
    }

    /** Returns whether the occupant of a room may get this stanza from the log, although others get it over the bus. */
    private boolean isArchivedPrivateMessage(Stanza stanza, Jid to) {
        MessageArchiver archiver = hooks.archiver();
        return archiver != null
                && to instanceof FullJid
                && stanza instanceof Message message
                && services.domains().archivesPrivateMessages(to.domain())
                && ArchiveRules.isArchivable(message)
                && realAddresses.apply(to).stream()
                        .anyMatch(each -> each.bare() instanceof BareJid account && archiver.hasArchive(account));
    }

    private StanzaPath pathToAccounts(Stanza stanza, Jid to, Jid from, Priority sender) {
        if (stanza instanceof Message message) {
            MessageArchiver archiver = hooks.archiver();
            if (archiver != null && archiver.isArchivedByRecipient(message, from, sender)) {
                return StanzaPath.ARCHIVED;
            }
            return isForOfflineStorage(message, to) ? StanzaPath.STORED : StanzaPath.DIRECT;
        }
        if (!(stanza instanceof Iq iq) || to instanceof FullJid) {
            return StanzaPath.DIRECT;
        }
        // An archive query has the type set, although it changes nothing (XEP-0313 4).
        if (iq.type() != Iq.Type.SET || iq.content().hasChild("query", ARCHIVE)) {
            return StanzaPath.QUERY;
        }
        // Removing a contact cancels subscriptions, which the contact's node announces from the log.
        return iq.content().hasChild("query", ROSTER) ? StanzaPath.CHANGE : StanzaPath.BROADCAST;
    }

    /**
     * Returns whether no session can receive the message now (RFC 6121 8.5.2.2.1). The recipient may become available at any
     * moment, and then gets it from the log.
     */
    private boolean isForOfflineStorage(Message message, Jid to) {
        boolean isStorable =
                message.type() == Message.Type.CHAT || (message.type() == Message.Type.NORMAL && to instanceof BareJid);
        if (!isStorable || !(to.bare() instanceof BareJid account)) {
            return false;
        }
        List<Binding> sessions = cluster.directory().bindings(account.toString());
        for (int i = 0; i < sessions.size(); i++) {
            Binding session = sessions.get(i);
            if (SessionAvailabilityCodec.priority(session) >= 0
                    || session.resource().equals(to.resource())) {
                return false;
            }
        }
        return true;
    }

    @Override
    public @Nullable List<Jid> audienceOf(Stanza stanza, Jid from, Jid to, StanzaPath path) {
        DomainKind kind = domains.of(to.domain());
        if (kind != DomainKind.SERVICE) {
            // The answer of the server or of the sender's own account confirms that all earlier stanzas were handled.
            boolean isForServer = kind == DomainKind.ACCOUNTS
                    && (to.local() == null || to.bare().equals(from.bare()));
            return isForServer || path.reachesAnybody() ? null : List.of(recipientAt(to, kind));
        }
        List<Jid> others = services.domains().otherUsersAffectedBy(stanza, to);
        if (others == null) {
            return null;
        }
        List<Jid> audience = new ArrayList<>();
        others.forEach(each -> audience.add(recipientAt(each, domains.of(each.domain()))));
        if (to.local() != null) {
            audience.add(to);
        }
        // Every occupant sees what a room commits, even if it is addressed to one of them, as presence is.
        Jid sender = recipientAt(from, domains.of(from.domain()));
        for (Jid each : services.domains().realAddressesOf(path.usesLog() ? to.bare() : to)) {
            Jid recipient = recipientAt(each, domains.of(each.domain()));
            if (!recipient.equals(sender) || (!path.usesLog() && to.resource() != null)) {
                audience.add(recipient);
            }
        }
        return audience;
    }

    private static Jid recipientAt(Jid address, DomainKind kind) {
        return kind == DomainKind.ACCOUNTS ? address.bare() : Jid.of(address.domain());
    }

    @Override
    public long appliedIndex() {
        return cluster.directory().appliedIndex();
    }

    @Override
    public CompletionStage<?> awaitLogDeliveries(long index, @Nullable List<Jid> addressees) {
        return cluster.tables()
                .awaitAppliedBy(
                        index, slow -> addressees == null || addressees.stream().anyMatch(to -> mayServe(slow, to)));
    }

    /** Returns whether a node may deliver what the log holds for an account, or for the occupants of a room. */
    private boolean mayServe(NodeId node, Jid addressee) {
        return switch (domains.of(addressee.domain())) {
            case ACCOUNTS -> hasSession(node, addressee);
            case SERVICE ->
                realAddresses.apply(addressee).stream()
                        .anyMatch(each -> domains.of(each.domain()) != DomainKind.ACCOUNTS || hasSession(node, each));
            case COMPONENT, ANOTHER_SERVER -> false;
        };
    }

    private boolean hasSession(NodeId node, Jid account) {
        return cluster.directory().bindings(account.bare().toString()).stream()
                .anyMatch(session -> session.node().equals(node));
    }

    @Override
    public CompletionStage<?> awaitDirectDeliveries(EventLoop loop, boolean urgent) {
        Confirmation confirmation = requested.get(loop);
        if (confirmation == null) {
            Confirmation first = new Confirmation();
            try {
                loop.execute(() -> {
                    requested.remove(loop);
                    confirm(first);
                });
            } catch (RejectedExecutionException stopped) {
                return first.received; // The node is shutting down, and confirms nothing more.
            }
            requested.put(loop, first);
            confirmation = first;
        }
        confirmation.urgent |= urgent;
        return confirmation.received;
    }

    @Override
    public @Nullable CompletionStage<?> awaitBuffered(EventLoop loop, Jid sender, Jid to, boolean servicesOnly) {
        return failoverBuffer.awaitRelease(
                loop,
                sender,
                servicesOnly,
                account -> realAddresses.apply(to.bare()).stream()
                        .anyMatch(each -> each.bare().toString().equals(account)));
    }

    private void confirm(Confirmation confirmation) {
        CompletableFuture<Void> fromThisLoop = new CompletableFuture<>();
        CompletableFuture<Void> fromFederation = new CompletableFuture<>();
        awaitFrames(confirmation.urgent, fromThisLoop);
        // Stanzas for other servers go from federation's event loop to the nodes that own the links.
        delivery.remoteDomains().afterSent(() -> awaitFrames(confirmation.urgent, fromFederation));
        fromThisLoop.runAfterBoth(fromFederation, () -> confirmation.received.complete(null));
    }

    private void awaitFrames(boolean urgent, CompletableFuture<Void> acknowledged) {
        cluster.bus().onAcknowledged(() -> acknowledged.complete(null));
        if (urgent && !acknowledged.isDone()) {
            cluster.bus().requestAcknowledgements();
        }
    }
}
