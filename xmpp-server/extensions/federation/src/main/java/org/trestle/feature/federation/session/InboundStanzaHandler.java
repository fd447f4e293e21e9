package org.trestle.feature.federation.session;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedMap;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.session.FederationMeters.Event;
import org.trestle.feature.federation.stream.ServerConnection;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaParseResult;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.endpoint.PendingCommits;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer.StreamPosition;
import org.trestle.xmpp.stream.StreamError.Condition;

/**
 * Checks, counts and routes the stanzas that arrive on one authenticated stream. This is the only way by which a remote
 * address enters the server. Confined to the event loop.
 */
final class InboundStanzaHandler {
    /**
     * The namespaces of the IQ requests that a remote user may address to the server itself. This is an allow list, so
     * all other requests (TURN credentials, calls, commands and any future feature) are available only to local users.
     */
    private static final Set<String> PUBLIC_REQUESTS = Set.of(
            "http://jabber.org/protocol/disco#info",
            "http://jabber.org/protocol/disco#items",
            "urn:xmpp:ping",
            "urn:xmpp:time",
            "jabber:iq:version",
            "vcard-temp");

    private static final StanzaError OVER_QUOTA = StanzaError.of(
            StanzaError.Condition.RESOURCE_CONSTRAINT,
            "your server has used up its daily quota on this server; try again later");

    /**
     * The number of bytes added to each stanza's payload size when it is counted against the rate limit and the quota.
     */
    private static final int STANZA_OVERHEAD_BYTES = 200;

    /** A stanza that is stored is logged and written by at least three nodes, each of which has its own rate limit. */
    private static final int STORED_WEIGHT = 3;

    private static final int MAX_CACHED_SENDERS = 64;
    private static final long MAX_RESEND_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * The shortest pause that the rate limit imposes. Pausing a connection has a cost, so shorter delays accumulate
     * until they reach this length.
     */
    private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final S2sSessionDependencies services;
    private final ServerConnection connection;
    private final DomainPair pair;
    private final StanzaReader reader = StanzaReader.ofServer();
    private final PendingCommits pendingCommits = new PendingCommits();
    private final SenderStanzaSequencer order;

    /** Maps each authenticated remote domain to the principal whose rate limit and quota it uses. */
    private final Map<String, Principal> domains = new HashMap<>(2);

    private final Map<Jid, FederatedStanzaSender> serviceSenders = BoundedMap.lru(MAX_CACHED_SENDERS);
    private FederatedStanzaSender streamSender;

    /** Null unless the stream is resumable. */
    private volatile @Nullable InboundJournalWriter journal;

    /** Null unless the stream has acknowledgements. */
    private volatile @Nullable String acknowledgementScope;

    private volatile boolean superseded;
    private int received;
    private long total;

    /** The number of the first copy of the stanza that is being received, or 0 if the journal has none. */
    private int originalNumber;

    /** Completes when the journal has dropped the stanzas that are safe. */
    private CompletableFuture<Void> trimmed = CompletableFuture.completedFuture(null);

    /** When the stream was resumed, if the peer may resend stanzas that are not in the journal. */
    private OptionalLong resumedNanos = OptionalLong.empty();

    InboundStanzaHandler(S2sSessionDependencies services, ServerConnection connection, DomainPair pair) {
        this.services = services;
        this.connection = connection;
        this.pair = pair;
        this.order = new SenderStanzaSequencer(
                services.endpoints().router().paths(), connection.loop(), SenderStanzaSequencer.Scope.SENDER);
        this.streamSender = newSender(DomainJid.of(pair.remote()), true);
        connection.gateInput(services.endpoints().replication()::pendingLeaseDecision);
    }

    /** Accepts stanzas from one more domain. */
    void authorize(String domain) {
        // If a rule names a parent of the registrable domain, all domains below that parent share one allowance.
        Principal server =
                Principal.remote(domain, services.policy().rule(domain).domain());
        if (domains.isEmpty()) {
            connection.chargeTo(server);
        }
        domains.put(domain, server);
    }

    Set<String> domains() {
        return domains.keySet();
    }

    /**
     * Starts to count inbound stanzas (XEP-0198).
     *
     * @param key identifies the stream, or is null if it is not resumable
     * @param previous the state of the stream that is resumed, or null for a new one
     */
    void startCounting(@Nullable String key, @Nullable InboundStreamState previous) {
        received = previous == null ? 0 : previous.handled();
        if (key != null) {
            journal = new InboundJournalWriter(
                    services, key, previous == null ? InboundStreamState.ofCount(key, 0) : previous);
        }
        acknowledgementScope = UUID.randomUUID().toString();
        streamSender.continueBehindOwedStanzas();
    }

    @Nullable
    String acknowledgementScope() {
        return acknowledgementScope;
    }

    /** @param isJournalComplete whether the journal has every stanza that the peer may resend */
    void onResumed(boolean isJournalComplete) {
        if (!isJournalComplete) {
            resumedNanos = OptionalLong.of(services.nanos());
        }
        replicateSnapshot();
        if (!domains.isEmpty()) {
            // Unlike a session, a stream moves without a commit, so this node may not have applied its earlier stanzas.
            connection.await(services.counts().catchUp(), applied -> order.continueFromOtherNode());
        }
    }

    void replicateSnapshot() {
        Objects.requireNonNull(journal).replicateSnapshot();
    }

    int received() {
        return received;
    }

    long total() {
        return total;
    }

    boolean isResumable() {
        return journal != null;
    }

    /**
     * Returns the numbers of the stanza that is being received. Until the stream's journal is replicated, a stanza for a
     * service has none, because the node on which the stream resumes might not use them.
     */
    StreamPosition position(String senderId, boolean toAccounts) {
        InboundJournalWriter writer = journal;
        boolean mayBeResent = originalNumber != 0
                || (resumedNanos.isPresent() && services.nanos() - resumedNanos.getAsLong() < MAX_RESEND_NANOS);
        if (writer == null || !(toAccounts || writer.isReplicated())) {
            return new StreamPosition(senderId, 0, mayBeResent);
        }
        return new StreamPosition(
                writer.sequenceId(),
                originalNumber == 0 ? writer.newNumberAt(received + 1) : originalNumber,
                mayBeResent);
    }

    @Nullable
    CompletionStage<?> awaitJournal() {
        InboundJournalWriter writer = journal;
        return writer == null ? null : writer.awaitAdded();
    }

    InboundRefusals refusals() {
        return services.counts().refusals();
    }

    /** Returns the sequencer that all senders of this stream share. */
    SenderStanzaSequencer order() {
        return order;
    }

    /** Counts a waiting stanza against one limit for the whole stream, however many senders the peer names. */
    void pending(Stanza stanza, CompletionStage<?> handled) {
        sender(streamSender.address(), true).pending(stanza, handled);
    }

    void deferAckUntil(CompletionStage<?> written) {
        pendingCommits.add(received + 1, written, services::execute);
    }

    /**
     * Returns whether this node has been without a lease during this stream, or another connection has resumed it. The node may then
     * have dropped stanzas for the peer to resend, so the stream's count must not advance even when the node serves again. Thread-safe.
     */
    boolean isSuperseded() {
        if (services.endpoints().replication().mayHaveFailedOver()) {
            superseded = true;
        }
        return superseded;
    }

    /** Records the count of a resumable stream whose connection has closed. */
    void recordFinalCount() {
        InboundJournalWriter writer = Objects.requireNonNull(journal);
        int count = received;
        if (!isSuperseded()) {
            services.counts()
                    .recordFinal(
                            writer.key(),
                            () -> writer.replicateCount(count, () -> {}),
                            this::whenSafe,
                            () -> superseded = true);
        }
    }

    /** Closes a superseded stream, so that the peer resumes it. The connection may still be dispatching its input. */
    void abortSuperseded() {
        services.execute(() -> {
            if (connection.isOpen() || connection.hasFinalInput()) {
                connection.abort("this node has lost its lease");
            }
        });
    }

    /** Runs {@code task} when the stanzas received so far would survive a failure of this node. */
    private void whenSafe(Runnable task) {
        pendingCommits.whenSettled(() -> services.endpoints().replication().whenSafe(streamSender, () -> {
            if (!isSuperseded()) {
                task.run();
            }
        }));
    }

    /** Like {@link #whenSafe}, but also replicates the count of a resumable stream. */
    void whenCountIsSafe(Runnable task) {
        InboundJournalWriter writer = journal;
        int count = received;
        whenSafe(writer == null ? task : () -> writer.replicateCount(count, task));
    }

    /** Keeps the journal short even if the peer requests no acknowledgements. */
    private void trimJournal() {
        InboundJournalWriter writer = journal;
        if (writer != null && writer.handled() != received && trimmed.isDone()) {
            CompletableFuture<Void> next = new CompletableFuture<>();
            trimmed = next;
            whenCountIsSafe(() -> next.complete(null));
        }
    }

    /**
     * Runs the periodic checks of the {@link FederatedStanzaSender} through which this stream routes all stanzas for local
     * accounts.
     */
    void tick() {
        streamSender.tick();
        trimJournal();
        if (superseded && isResumable()) {
            abortSuperseded(); // A full journal would otherwise pause the connection forever.
        }
    }

    void handle(Token.Child child) {
        InboundJournalWriter writer = journal;
        StanzaParseResult result = reader.read(child);
        int cost = child.content().length + STANZA_OVERHEAD_BYTES;
        if (result instanceof StanzaParseResult.Valid valid) {
            Stanza stanza = valid.stanza();
            if (!hasValidAddresses(stanza.from(), stanza.to())) {
                return;
            }
            originalNumber = writer == null ? 0 : writer.add(stanza, received + 1);
            cost = route(stanza, cost);
            originalNumber = 0;
        } else if (result instanceof StanzaParseResult.Refused refused) {
            Stanza reply = refused.reply();
            services.meters().count(Event.STANZA_REFUSED);
            if (reply != null
                    && reply.to() != null
                    && domains.containsKey(reply.to().domain())) {
                boolean hasSender = reply.from() != null
                        && services.connections()
                                .isFederated()
                                .test(reply.from().domain());
                services.endpoints()
                        .router()
                        .route(hasSender ? reply : reply.withFrom(DomainJid.of(pair.local())), null);
            }
        } else {
            connection.fail(
                    Condition.UNSUPPORTED_STANZA_TYPE, "expected a message, presence or iq stanza in jabber:server");
            return;
        }
        received++;
        total++;
        applyRateLimit(cost);
        if (writer != null && writer.isFull()) {
            trimJournal();
            connection.await(trimmed, done -> {});
        }
    }

    /** Ends the stream unless the stanza is from an authenticated domain to a federated one (RFC 6120 8.1.1.2, 8.1.2.2). */
    private boolean hasValidAddresses(@Nullable Jid from, @Nullable Jid to) {
        if (from == null || to == null) {
            connection.fail(Condition.IMPROPER_ADDRESSING, "a stanza between servers needs 'from' and 'to'");
        } else if (!domains.containsKey(from.domain())
                || !services.connections().allows(from.domain())) {
            connection.fail(Condition.INVALID_FROM, "this stream is not authenticated for " + from.domain());
        } else if (!services.connections().isFederated().test(to.domain())) {
            connection.fail(Condition.HOST_UNKNOWN, "this server does not federate " + to.domain());
        } else {
            return true;
        }
        return false;
    }

    /** Routes or refuses a stanza of {@code bytes} bytes, and returns its cost for the rate limit. */
    private int route(Stanza stanza, int bytes) {
        Jid from = Objects.requireNonNull(stanza.from());
        Jid to = Objects.requireNonNull(stanza.to());
        boolean toAccounts = services.isAccountDomain().test(to.domain());
        boolean mayBeStored = mayBeStored(stanza, toAccounts);
        if (toAccounts && isClosedToOtherServers(stanza, to)) {
            StanzaError error = StanzaError.of(StanzaError.Condition.SERVICE_UNAVAILABLE);
            streamSender.reportRefusal(stanza, error);
            // As for an unknown account, presence gets no error (RFC 6121 8.5.1).
            if (!(stanza instanceof Presence)) {
                refuse(stanza, error);
            }
        } else if (mayBeStored
                && !services.limiter().admitsStored(Objects.requireNonNull(domains.get(from.domain())), bytes)) {
            refuseOverQuota(stanza);
        } else {
            services.meters().count(Event.STANZA_RECEIVED);
            sender(from, toAccounts).stanza(stanza);
            return mayBeStored ? STORED_WEIGHT * bytes : bytes;
        }
        return bytes;
    }

    /** Guests and anonymous users cannot answer other servers, and most requests to the server are for its own users. */
    private boolean isClosedToOtherServers(Stanza stanza, Jid to) {
        return to.local() == null
                ? stanza instanceof Iq iq
                        && iq.isRequest()
                        && !PUBLIC_REQUESTS.contains(String.valueOf(iq.content().firstNamespace()))
                : services.endpoints().priorities().of(to) == Priority.ANONYMOUS;
    }

    /** Returns whether the stanza can end up in an archive, in offline storage, in a roster or in a service's data. */
    private static boolean mayBeStored(Stanza stanza, boolean toAccounts) {
        if (stanza instanceof Message message) {
            return !message.isError()
                    && !(toAccounts
                            && (message.type() == Message.Type.GROUPCHAT || message.type() == Message.Type.HEADLINE));
        }
        if (stanza instanceof Presence presence) {
            return presence.type() == Presence.Type.SUBSCRIBE;
        }
        return ((Iq) stanza).type() == Iq.Type.SET && !(stanza.to() instanceof FullJid);
    }

    /** Another node may decide differently, so the error has the stanza's number, which the journal must have first. */
    private void refuseOverQuota(Stanza stanza) {
        StreamPosition position = streamSender.receivedPosition();
        StanzaError error = position.mayBeResent() ? OVER_QUOTA.withUnknownOutcome() : OVER_QUOTA;
        CompletionStage<?> journaled = awaitJournal();
        if (journaled == null) {
            refuse(stanza, error);
            return;
        }
        CompletionStage<?> refused = journaled.thenRun(() -> {
            if (!isSuperseded()) {
                services.meters().count(Event.STANZA_REFUSED);
                services.endpoints().router().refuse(stanza, error, position.sequenceId(), position.sequenceNumber());
            }
        });
        deferAckUntil(refused);
        pending(stanza, refused);
    }

    private void refuse(Stanza stanza, StanzaError error) {
        services.meters().count(Event.STANZA_REFUSED);
        Stanza reply = error.error(stanza);
        if (reply != null) {
            services.endpoints().router().route(reply, null);
        }
    }

    /**
     * Returns the {@link FederatedStanzaSender} that the router sees as the source of a stanza. All stanzas for local accounts
     * share one instance. Stanzas for services, such as rooms, get one instance per sender address, because services
     * use the source to tell users apart.
     */
    private FederatedStanzaSender sender(Jid from, boolean toAccounts) {
        if (toAccounts) {
            if (streamSender.isClosed()) {
                streamSender = newSender(streamSender.address(), true);
            }
            return streamSender;
        }
        FederatedStanzaSender sender = serviceSenders.get(from);
        if (sender == null || sender.isClosed()) {
            sender = newSender(from, false);
            serviceSenders.put(from, sender);
        }
        return sender;
    }

    private FederatedStanzaSender newSender(Jid address, boolean toAccounts) {
        return new FederatedStanzaSender(
                address,
                toAccounts,
                this,
                new FederatedSenderReplyStream(connection, services.endpoints().router()),
                services.endpoints());
    }

    /** Charges input to the rate limit, and pauses the connection if the peer is too fast. Nothing is dropped. */
    void applyRateLimit(int bytes) {
        Principal peer = domains.get(pair.remote());
        long delay = services.limiter().received(peer == null ? streamSender.principal() : peer, bytes);
        if (delay >= MIN_PAUSE_NANOS) {
            Object holder = new Object();
            services.meters().count(Event.RATE_LIMITED);
            connection.pause(holder);
            services.after(Duration.ofNanos(delay), () -> connection.resume(holder));
        }
    }
}
