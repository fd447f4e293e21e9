package org.trestle.xmpp.route;

import io.netty.buffer.ByteBuf;
import java.time.Instant;
import java.util.Set;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.DomainJid;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.LocalDomains;
import org.trestle.xmpp.session.PeerPriorities;
import org.trestle.xmpp.session.SessionCopy;
import org.trestle.xmpp.session.Source;
import org.trestle.xmpp.session.Switchboard;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;

/**
 * Routes stanzas (RFC 6120 10, RFC 6121 8) by their address and this node's view of the directory. It runs on any event
 * loop, takes no locks, and does not parse payloads.
 */
public final class Router implements Switchboard {
    private final Directory directory;
    private final LocalDomains domains;
    private final DomainServers servers;
    private final LocalServices services;
    private final PeerPriorities priorities;
    private final RouteMeters meters;
    private final Bounces bounces;
    private final NodeBus bus;
    private final BusLink link;
    private final PresenceWatch watch;
    private final RemoteHolds holds;
    private final Delivery delivery;
    private final AccountRules accounts;
    private final ComponentRoutes components;
    private final RouteHooks hooks;
    private final CopyRules copies;
    private final Undelivered undelivered;
    private final Returns returns;
    private final Waiting waiting;
    private volatile BiPredicate<NodeId, ByteBuf> others = (node, frame) -> false;
    private final Subscription subscription;
    private final Subscription ofWaiting;

    /**
     * Offers every frame from another node to {@code taker} first, which returns whether it has consumed the frame.
     * Must be called before the first frame arrives.
     */
    public void frames(BiPredicate<NodeId, ByteBuf> taker) {
        others = taker;
        bus.receiveLast((node, frame) -> last(node, frame));
    }

    /** Creates the router and starts receiving frames from other nodes. */
    public Router(RouterParts parts) {
        directory = parts.cluster().directory();
        domains = parts.domains();
        hooks = parts.hooks();
        priorities = parts.priorities();
        services = parts.services();
        servers = new DomainServers(domains, directory, parts.isComponent(), services.domains()::serves);
        meters = new RouteMeters(parts.registry());
        bounces = new Bounces((reply, source) -> decide(new Transit(reply, source, 0), null), meters);
        link = new BusLink(parts.cluster().bus(), domains, meters);
        watch = new PresenceWatch(parts, link, meters);
        holds = new RemoteHolds(parts);
        waiting = new Waiting(
                directory, parts.cluster().bus(), parts.memory(), parts.endpoints()::isExpected, new Waiting.Then() {
                    @Override
                    public void deliver(Binding to, Recipient recipient, Transit transit) {
                        if (!delivery.to(to, recipient, transit)) {
                            ended(to.session(), recipient, transit);
                        }
                    }

                    @Override
                    public void ended(String session, Recipient recipient, Transit transit) {
                        delivery.lost(session, recipient, transit);
                    }
                });
        delivery = new Delivery(parts, waiting, link, watch, bounces, meters, this::decide);
        copies = new CopyRules(directory, hooks, delivery);
        accounts = new AccountRules(directory, delivery, copies, hooks, services, bounces, meters);
        watch.announceWith((endpoint, unavailable) -> {
            if (hooks.screened(unavailable, null) == null) {
                delivery.hand(endpoint, Recipient.EACH, new Transit(unavailable, null, 0));
            }
        });
        undelivered = new Undelivered(directory, bounces, meters);
        components = new ComponentRoutes(parts, link, delivery, bounces, meters, this::unknown);
        returns = new Returns(
                directory, domains, delivery, undelivered, bounces, meters, this::decide, components::isOwn);
        subscription = directory.listen(watch);
        ofWaiting = directory.listen(waiting);
        parts.endpoints().onRemoved(watch::removed);
        bus = parts.cluster().bus();
        bus.giveBack(returns::returned);
        bus.receive(this::received);
    }

    @Override
    public void route(Stanza stanza, @Nullable Source source) {
        RouteHooks.Refusal refusal = hooks.screened(stanza, source);
        if (refusal != null) {
            refused(Transit.of(stanza, source), refusal);
        } else if (stanza instanceof Message message) {
            message(message, source);
        } else {
            decide(Transit.of(stanza, source), null);
        }
    }

    @Override
    public void tellWritten() {
        components.tellWritten();
    }

    @Override
    public void unwritten(Stanza stanza, Source source, String connection) {
        components.unwritten(stanza, source, connection);
    }

    @Override
    public void away(String domain) {
        components.away(domain);
    }

    @Override
    public void over(String connection) {
        components.over(connection);
    }

    @Override
    public void arrived(Binding here) {
        waiting.arrived(here);
    }

    @Override
    public Set<SessionCopy.Present> presentTo(ClientSession session) {
        return watch.presentTo(session);
    }

    @Override
    public void present(ClientSession session, Set<SessionCopy.Present> known) {
        watch.present(session, known);
    }

    @Override
    public boolean later(Message message) {
        return link.keep(new Frame.Carried(Recipient.ADDRESS, 0, null, "", 0, message));
    }

    @Override
    public void later(String session, Stanza stanza, String sender, int number) {
        if (!link.keep(new Frame.Carried(Recipient.ONLY, 0, session, sender, number, stanza))) {
            meters.dropped(Drop.FRAME);
        }
    }

    @Override
    public void undelivered(Stanza stanza, boolean copy, Instant at, long position, String session) {
        if (!(stanza instanceof Message message)) {
            undelivered.other(stanza);
        } else if (undelivered.isElsewhere(message, copy, position, session)) {
            meters.dropped(Drop.ELSEWHERE);
        } else {
            // The hop count is 1 because the message was already stamped and carbon-copied when it was first routed.
            decide(new Transit(undelivered.delayed(message, at), null, 1), session);
        }
    }

    /** Handles a stanza that a component may or may not have received. */
    private void unknown(Transit transit) {
        returns.ofComponent(transit.stanza());
    }

    private void refused(Transit transit, RouteHooks.Refusal refusal) {
        StanzaError error = refusal.error();
        if (error == null) {
            meters.dropped(Drop.SCREENED);
        } else {
            bounces.bounce(transit.asSent(), error);
        }
    }

    /** Routes a message. The server's own messages, which have no source, get no stanza ID here and no sent carbons. */
    private void message(Message message, @Nullable Source source) {
        Jid to = receiver(message);
        DomainServer server = servers.of(to.domain());
        Message marked = message;
        BareJid account = source == null || server != DomainServer.ACCOUNTS ? null : account(to);
        if (account != null) {
            marked = hooks.cleaned(message, account);
            if (directory.bindings(account.toString()).size() > 1) {
                marked = hooks.marked(marked, account);
            }
        }
        Transit transit = Transit.of(marked, source);
        decide(server, to, transit, null);
        if (source instanceof ClientSession session) {
            copies.sent(session.address(), message, transit);
        }
    }

    private static @Nullable BareJid account(Jid to) {
        if (to instanceof FullJid full) {
            return full.bareJid();
        }
        return to instanceof BareJid bare ? bare : null;
    }

    static Jid receiver(Stanza stanza) {
        Jid to = stanza.to();
        if (to == null) {
            throw new IllegalArgumentException("a routed stanza must have a recipient");
        }
        return to;
    }

    /** @param without an endpoint that was found to be closed, although the directory may still list it */
    private void decide(Transit transit, @Nullable String without) {
        Jid to = receiver(transit.stanza());
        decide(servers.of(to.domain()), to, transit, without);
    }

    private void decide(DomainServer server, Jid to, Transit transit, @Nullable String without) {
        switch (server) {
            case ACCOUNTS -> here(to, transit, without);
            case COMPONENT -> components.take(to.domain(), transit, without);
            case SERVICE -> {
                meters.count(RouteOutcome.SERVED);
                services.domains().take(transit.stanza(), to, transit.source());
            }
            case ANOTHER_SERVER ->
                bounces.bounce(
                        transit.asSent(),
                        Condition.REMOTE_SERVER_NOT_FOUND,
                        "this server does not reach " + to.domain());
        }
    }

    private void here(Jid to, Transit transit, @Nullable String without) {
        if (to instanceof FullJid full) {
            full(full, transit, without);
        } else if (to instanceof BareJid account) {
            account(account, transit, without);
        } else {
            domain((DomainJid) to, transit);
        }
    }

    /** RFC 6121 8.5.3. */
    private void full(FullJid to, Transit transit, @Nullable String without) {
        if (transit.stanza() instanceof Presence presence && AccountRules.isSubscription(presence.type())) {
            account(to.bareJid(), transit, without);
            return;
        }
        Binding binding = directory.binding(to.bareJid().toString(), to.resource());
        if (binding == null || binding.session().equals(without)) {
            absent(to, transit, without);
        } else if (!delivery.to(binding, Recipient.ADDRESS, transit)) {
            if (delivery.isHere(binding.node())) {
                absent(to, transit, binding.session());
            } else {
                bounces.bounce(transit.stanza(), Bounces.NODE_UNREACHABLE);
            }
        } else if (transit.stanza() instanceof Message message) {
            String receiver = binding.session();
            copies.received(
                    to.bareJid(), message, transit, other -> other.session().equals(receiver));
        }
    }

    /**
     * Handles a stanza for a resource that is not bound (RFC 6121 8.5.3.2). A chat message goes to the account,
     * presence is dropped, and anything else is bounced.
     */
    private void absent(FullJid to, Transit transit, @Nullable String without) {
        Stanza stanza = transit.stanza();
        if (stanza instanceof Message message && message.type() == Message.Type.CHAT) {
            accounts.message(to.bareJid(), message, transit, without);
        } else if (stanza instanceof Presence) {
            meters.dropped(Drop.PRESENCE_TO_NOBODY);
        } else {
            bounces.bounce(stanza, Bounces.SERVICE_UNAVAILABLE);
        }
    }

    /** RFC 6121 8.5.2. */
    private void account(BareJid to, Transit transit, @Nullable String without) {
        Stanza stanza = transit.stanza();
        if (stanza instanceof Message message) {
            accounts.message(to, message, transit, without);
        } else if (stanza instanceof Presence presence) {
            accounts.presence(to, presence, transit);
        } else {
            meters.count(RouteOutcome.SERVED);
            services.account((Iq) stanza, to, transit.source());
        }
    }

    /** RFC 6121 8.3 and 8.4: the server itself. */
    private void domain(DomainJid to, Transit transit) {
        Stanza stanza = transit.stanza();
        if (stanza instanceof Iq iq && (to.resource() == null || !iq.isRequest())) {
            meters.count(RouteOutcome.SERVED);
            services.server(iq, transit.source());
        } else if (stanza instanceof Presence) {
            meters.dropped(Drop.PRESENCE_TO_NOBODY);
        } else {
            bounces.bounce(stanza, Bounces.SERVICE_UNAVAILABLE);
        }
    }

    /**
     * Handles the last frames of a lost node. Stanzas among them are dropped, because they were returned to that node
     * or will be resent by its clients.
     */
    private void last(NodeId node, ByteBuf bytes) {
        if (!others.test(node, bytes)) {
            Frame frame = decoded(bytes);
            if (frame != null && !components.hear(frame)) {
                meters.dropped(Drop.FRAME);
            }
        }
    }

    private @Nullable Frame decoded(ByteBuf bytes) {
        try {
            return FrameCodec.decode(bytes);
        } catch (IllegalArgumentException malformed) {
            meters.dropped(Drop.FRAME);
            return null;
        }
    }

    private void received(NodeId node, ByteBuf bytes) {
        if (others.test(node, bytes)) {
            return;
        }
        Frame frame = decoded(bytes);
        if (frame == null || components.hear(frame)) {
            return;
        }
        if (frame instanceof Frame.Carried carried) {
            carried(node, carried, null);
        } else if (frame instanceof Frame.Tracked tracked) {
            carried(node, tracked.carried(), components.receipt(tracked));
        } else if (frame instanceof Frame.Flow flow) {
            holds.flow(node, flow);
        } else if (frame instanceof Frame.Seen seen) {
            watch.seen(seen);
        }
    }

    private void carried(NodeId node, Frame.Carried carried, RemoteSource.@Nullable Receipt receipt) {
        Stanza stanza = carried.stanza();
        Source source = new RemoteSource(link, node, sourceOf(stanza), carried.session(), priorityOf(carried), receipt);
        Transit transit = new Transit(stanza, source, carried.hops() + 1, carried.session(), carried.number());
        if (carried.recipient() == Recipient.ADDRESS) {
            decide(transit, null);
        } else {
            delivery.arrived(carried.endpoint(), carried.recipient(), transit);
        }
    }

    private Priority priorityOf(Frame.Carried carried) {
        Priority sender = carried.sender() == null ? priorities.ofUnknownSender(carried.stanza()) : carried.sender();
        return sender == null ? Priority.RESERVED : sender;
    }

    /** Returns the address to pause: a session's full JID, or a component's domain for any address in it. */
    private Jid sourceOf(Stanza stanza) {
        Jid from = stanza.from();
        if (from == null) {
            throw new IllegalArgumentException("a stanza on the bus must have a sender");
        }
        return domains.test(from.domain()) ? from : Jid.of(from.domain());
    }

    /** Returns whether an audience on this node has the presence of an address. For tests and the console. */
    public boolean isRemembered(String audience, Jid from) {
        return watch.isRemembered(audience, from);
    }

    /** Called about once a second. */
    public void tick() {
        watch.makeSure();
        components.tick();
    }

    /**
     * Stops listening to the directory and accepting returned frames. The next server on this node receives those
     * frames.
     */
    public void close() {
        bus.giveBack(null);
        subscription.close();
        components.close();
        ofWaiting.close();
    }
}
