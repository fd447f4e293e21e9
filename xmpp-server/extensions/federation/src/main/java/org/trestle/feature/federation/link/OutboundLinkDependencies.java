package org.trestle.feature.federation.link;

import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.policy.FederationLimit;
import org.trestle.feature.federation.session.FederationMeters.Event;
import org.trestle.feature.federation.session.S2sSessionDependencies;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.StanzaRouter;

/** The dependencies that the outbound links of a node share. Confined to the event loop, except for the accessors. */
final class OutboundLinkDependencies {
    static final StanzaError QUEUE_FULL = StanzaError.of(
            StanzaError.Condition.RESOURCE_CONSTRAINT,
            "too much is queued for the recipient's server; try again later");
    /** Only the owner of a link can tell whether a stanza is the duplicate of one that it has sent. */
    static final StanzaError NO_ROOM_BEFORE_OWNER = QUEUE_FULL.withUnknownOutcome();

    static final StanzaError TOO_LATE = StanzaError.of(
            StanzaError.Condition.RESOURCE_CONSTRAINT,
            "too many later stanzas were sent to recognize a duplicate; this stanza may or may not have been delivered");

    private static final int SMALL_SENDER_DIVISOR = 256;
    private static final int RESERVED_QUEUE_DIVISOR = 16;

    final S2sSessionDependencies federation;
    final Cluster cluster;
    final LinkOwnerNodeStore owners;
    final StandbyNodeFrameSender standby;
    final BudgetShares budget;
    final BackgroundTaskHealth claims;
    final TakeoverPoll takeovers;
    final LinkConnector connector;
    final RandomGenerator random;

    /**
     * This node's outbound links whose remote server has been unreachable for longer than a stanza may wait in the
     * queue. Thread-safe.
     */
    final Set<DomainPair> unreachable = ConcurrentHashMap.newKeySet();

    /** Numbers the stanzas that this node routes, unless they carry a sequence number of their sender. */
    final StanzaSequence routedSequence;

    /**
     * Numbers the unavailable presence that this node's links generate for ended sessions. Such presence enters a link's
     * queue directly, and so overtakes the routed stanzas that are buffered during a failover.
     */
    final StanzaSequence sessionEndSequence;

    private long lastToken;

    OutboundLinkDependencies(
            S2sSessionDependencies federation,
            Cluster cluster,
            StandbyNodeFrameSender standby,
            ResourceBudget budget,
            BackgroundTaskHealth claims,
            LinkConnector connector,
            RandomGenerator random) {
        this.federation = federation;
        this.cluster = cluster;
        this.owners = new LinkOwnerNodeStore(cluster.tables());
        this.standby = standby;
        this.budget = budget.perPrincipal();
        this.claims = claims;
        this.takeovers = new TakeoverPoll(cluster);
        this.lastToken = random.nextLong();
        this.connector = connector;
        this.random = random;
        this.routedSequence = new StanzaSequence(random);
        this.sessionEndSequence = new StanzaSequence(random);
    }

    /** Returns a token for a request to another node. It differs from the tokens of this node's earlier runs. */
    long nextToken() {
        return ++lastToken;
    }

    long maxQueueBytes() {
        return (long) federation.policy().limit(FederationLimit.QUEUE_KIB) << 10;
    }

    long queueTimeoutNanos() {
        return TimeUnit.SECONDS.toNanos(federation.policy().limit(FederationLimit.QUEUE_SECONDS));
    }

    /**
     * Returns the principal that pays for an outbound stanza. It depends only on the stanza, so that every node that
     * queues the stanza charges the same principal. An account pays for what it sends. The remote recipient pays for
     * what it can provoke, so that it cannot use up an account's share: answers, PEP notifications, and the stanzas of
     * rooms and other services.
     */
    Principal payerOf(Stanza stanza) {
        Jid from = Objects.requireNonNull(stanza.from());
        Jid to = Objects.requireNonNull(stanza.to());
        boolean isProvoked = stanza.isError()
                || (stanza instanceof Iq iq && !iq.isRequest())
                || (stanza instanceof Message && from instanceof BareJid);
        return from.local() != null
                        && !isProvoked
                        && federation.isAccountDomain().test(from.domain())
                ? Principal.account(from.bare().toString())
                : Principal.remote(to.bare().toString(), to.domain());
    }

    /**
     * Returns whether a queue that holds {@code queued} bytes, and the share of the stanza's principal, have room for the
     * stanza. The end of each queue is reserved for principals that have queued little.
     */
    boolean admits(QueuedStanza stanza, long queued) {
        long limit = maxQueueBytes();
        long reserved =
                budget.held(stanza.principal()) > limit / SMALL_SENDER_DIVISOR ? limit / RESERVED_QUEUE_DIVISOR : 0;
        boolean fits = (queued == 0 || queued + stanza.bytes() <= limit - reserved)
                && budget.admits(stanza.principal(), stanza.bytes());
        if (!fits) {
            budget.budget().recordRefusal();
        }
        return fits;
    }

    /**
     * Returns an undeliverable stanza to its sender as an error. Broadcast presence and stanzas sent by rooms are
     * dropped silently, because no user is waiting for an answer to them.
     */
    void bounce(QueuedStanza queued, StanzaError error) {
        Stanza stanza = queued.stanza();
        federation.meters().count(Event.STANZA_BOUNCED);
        boolean silent = queued.isFromLog()
                || (stanza instanceof Presence presence
                        && presence.type() != Presence.Type.SUBSCRIBE
                        && (presence.type() != Presence.Type.AVAILABLE || !(presence.to() instanceof FullJid)));
        Stanza reply = silent ? null : error.error(stanza);
        if (reply != null) {
            federation.execute(() -> route(reply));
        }
    }

    /**
     * Routes an error stanza to a local sender. A presence error for a bare JID, such as the reply to a subscription
     * request, is sent to each of the account's sessions, because the router would drop it otherwise.
     */
    private void route(Stanza error) {
        StanzaRouter router = federation.endpoints().router();
        if (error instanceof Presence && error.to() instanceof BareJid account) {
            cluster.directory()
                    .bindings(account.toString())
                    .forEach(each -> router.route(error.withTo(account.withResource(each.resource())), null));
        } else {
            router.route(error, null);
        }
    }
}
