package org.trestle.feature.offline;

import io.micrometer.core.instrument.Counter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.replica.StoreLimits;
import org.trestle.xmpp.archive.ArchiveIds;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.Outbox;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.endpoint.order.RecipientDeliverySequencer;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.MessageStorageHooks;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionAttribute;
import org.trestle.xmpp.session.SessionAvailabilityCodec;
import org.trestle.xmpp.session.SessionReplication;

/**
 * Delivers an account's offline messages to one of its sessions. The session first records a claim in the replicated
 * state, so that no other session receives the messages at the same time. The messages are deleted once there is
 * evidence that the client has received them: it acknowledges them (XEP-0198), sends any data a few seconds later, or
 * closes its stream gracefully. A client that stays silent is pinged (XEP-0199). If the session ends without such
 * evidence, the account's next session receives the messages.
 *
 * <p>The messages of the {@link OfflineOverflowStore} follow the others, one page for each confirmation.
 */
final class OfflineDelivery implements ClusterSessionDirectory.Listener {
    /** The ID prefix of the pings that check whether a client has received its offline messages. */
    static final String PING_ID_PREFIX = "offline";

    /**
     * Records which session receives an account's messages. The key is the account, and the value is the session ID.
     */
    private static final String CLAIMS = Accounts.DATA_TABLE_PREFIX + "offline-taker";

    /**
     * The version of the newest row that the session has been sent. The rows are deleted only later, and the session's next
     * node must not send them again.
     */
    private static final SessionAttribute<Long> SENT_VERSION =
            SessionAttribute.of("offline-sent", 0L, Long::valueOf, String::valueOf);

    /** The ID of the last message from the disk that the session has been sent, for the same purpose. */
    private static final SessionAttribute<String> SENT_OVERFLOW_ID =
            SessionAttribute.of("offline-overflow-sent", "", id -> id, id -> id);

    private static final long ALL_VERSIONS = Long.MAX_VALUE;

    private static final Element PING = Element.of("ping", "urn:xmpp:ping").build();

    /** The interval between checks of whether a client has confirmed the offline messages that it was sent. */
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    /**
     * The interval between checks of whether a client with stream management (XEP-0198) has acknowledged its offline
     * messages. Such a client is asked for an acknowledgement every second.
     */
    private static final Duration MANAGED_CHECK_INTERVAL = Duration.ofMillis(1200);

    /**
     * The shorter interval during the {@link #READ_DELAY}, in which that acknowledgement is expected. The messages are deleted only at the
     * next check, and would be delivered again if the node failed before then.
     */
    private static final Duration EARLY_CHECK_INTERVAL = Duration.ofMillis(100);

    /** The delay before sending again to a stream that is not writable. */
    private static final Duration BACKPRESSURE_DELAY = Duration.ofMillis(200);

    /**
     * If the client sends any data at least this long after it was sent its offline messages, it is assumed to have
     * received them.
     */
    private static final Duration READ_DELAY = Duration.ofSeconds(3);

    /** How long a client may be silent before it is pinged. */
    static final Duration PING_AFTER = Duration.ofSeconds(30);

    /** The delivery to one session. Confined to the session's event loop. */
    private static final class SessionDelivery {
        final ClientSession session;
        String pingId = "";
        boolean busy;

        /** Whether the commit of the session's claim is in flight. */
        boolean claiming;

        /**
         * The keys of the offline messages that were sent to the client but whose receipt is not yet confirmed. Any
         * thread may read this field.
         */
        volatile Set<String> sent = Set.of();

        /** The messages from the disk that were sent but are not yet confirmed. Any thread may read this field. */
        volatile OfflineOverflowStore.@Nullable Page page;

        /**
         * The monotonic time at which the last offline message was sent. The field {@code count} holds the total number
         * of stanzas that the session had been sent at that time.
         */
        long since;

        int count;

        /**
         * The number of the most recently scheduled check for the client's confirmation. A scheduled check with a
         * different number has been superseded.
         */
        int checks;

        SessionDelivery(ClientSession session) {
            this.session = session;
        }
    }

    private final Tables tables;
    private final ClusterSessionDirectory directory;
    private final Endpoints endpoints;
    private final Timers timers;
    private final RouteHooks route;
    private final MessageStorageHooks storedMessages;
    private final OfflineStore store;
    private final OfflineOverflowStore overflow;
    private final Map<String, SessionDelivery> deliveries = new ConcurrentHashMap<>();

    /** The number of pauses in effect for each account; see {@link #pauseAccount}. */
    private final Map<String, Integer> pauses = new ConcurrentHashMap<>();

    /** The sessions whose delivery waits for archived messages that are queued for them. */
    private final Set<String> behindLog = ConcurrentHashMap.newKeySet();

    /**
     * For each account with offline messages, the last session that was {@linkplain #isAlone alone}. It may have been sent
     * the messages before its claim was committed, so a session that becomes available later claims them for that one.
     */
    private final Map<String, String> lastAlone = new ConcurrentHashMap<>();

    private final AtomicLong pings = new AtomicLong();
    private final Counter delivered;

    OfflineDelivery(FeatureContext context, OfflineStore store, OfflineOverflowStore overflow) {
        this.overflow = overflow;
        this.tables = context.services().cluster().tables();
        this.directory = context.services().cluster().directory();
        this.endpoints = context.services().endpoints();
        this.timers = context.services().timers();
        this.route = context.route();
        this.storedMessages = context.storedMessages();
        this.store = store;
        this.delivered = context.services().registry().counter("xmpp.offline.delivered");
    }

    /** Starts a delivery if one of this node's sessions can receive the account's messages. Thread-safe. */
    void check(String account) {
        if (isEmpty(account)) {
            lastAlone.remove(account);
            return;
        }
        for (Binding binding : directory.bindings(account)) {
            if (SessionAvailabilityCodec.priority(binding) >= 0
                    && endpoints.get(binding.session()) instanceof ClientSession session) {
                session.onLoop(() -> available(session));
            }
        }
    }

    private boolean isEmpty(String account) {
        return store.isEmpty(account) && overflow.isEmpty(account);
    }

    /** Starts no delivery for the account until the returned task has run. Pauses may overlap. Thread-safe. */
    Runnable pauseAccount(String account) {
        pauses.merge(account, 1, Integer::sum);
        return () -> {
            if (pauses.computeIfPresent(account, (same, count) -> count == 1 ? null : count - 1) == null) {
                check(account);
            }
        };
    }

    @Override
    public void updated(Binding before, Binding after) {
        recordIfAlone(after.account());
        if (SessionAvailabilityCodec.priority(before) >= 0 && SessionAvailabilityCodec.priority(after) < 0) {
            check(after.account());
        }
    }

    @Override
    public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
        recordIfAlone(binding.account());
        behindLog.remove(binding.session());
        SessionDelivery last = deliveries.remove(binding.session());
        if (last != null
                && (!last.sent.isEmpty() || last.page != null)
                && last.session.stream().endedByPeer()) {
            deleteSent(binding.account(), last).whenComplete((outcome, failed) -> check(binding.account()));
        } else {
            check(binding.account());
        }
    }

    /** Runs on the thread that applies the log, so that all nodes record the same session. */
    private void recordIfAlone(String account) {
        List<Binding> receivers = isEmpty(account) ? List.of() : receivers(account);
        if (receivers.isEmpty()) {
            lastAlone.remove(account);
        } else if (receivers.size() == 1) {
            lastAlone.put(account, receivers.get(0).session());
        }
    }

    /** Starts a delivery to the session if it is available and its priority allows it. Runs on its event loop. */
    void available(ClientSession session) {
        if (session.presence() == null) {
            return;
        }
        RecipientDeliverySequencer order = session.congestion().queued();
        if (!order.isBehindLog(order.position())) {
            start(session, ALL_VERSIONS);
            return;
        }
        // An archived message that is queued for the session may be older than some of the offline messages.
        if (!isEmpty(session.address().bareJid().toString()) && behindLog.add(session.id())) {
            order.deliver(order.position(), () -> {
                behindLog.remove(session.id());
                start(session, ALL_VERSIONS);
            });
        }
    }

    /**
     * Starts sending a session its offline messages just before a newer, archived message is delivered to it from the
     * replicated log. This keeps the messages in order.
     *
     * <p>Normally the session's initial presence starts the offline delivery. But delivery from the log begins as soon
     * as the session directory lists the session as available, which can be earlier. Runs on the session's event loop.
     *
     * @param index the log index of that message; offline messages of later entries must not overtake it
     */
    void beforeLogDelivery(ClientSession session, long index) {
        if ((session.presence() == null || behindLog.contains(session.id())) && !session.isRestoring()) {
            start(session, index);
        }
    }

    private void start(ClientSession session, long maxVersion) {
        String account = session.address().bareJid().toString();
        if (session.isClosed()
                || !canReceive(account, session.id())
                || pauses.containsKey(account)
                || isEmpty(account)) {
            return;
        }
        // A session that has moved away and back is a new object, and the checks of the previous one have stopped.
        SessionDelivery now = deliveries.compute(
                session.id(),
                (id, known) -> known == null || known.session.isClosed() ? new SessionDelivery(session) : known);
        if (!now.busy) {
            claim(session, account, now, maxVersion);
        } else if (now.claiming && isAlone(account)) {
            send(session, account, now, maxVersion);
        }
    }

    /** Returns whether the session belongs to the account and has a non-negative priority (RFC 6121 8.5.2.2). */
    private boolean canReceive(String account, String session) {
        for (Binding binding : directory.bindings(account)) {
            if (binding.session().equals(session)) {
                return SessionAvailabilityCodec.priority(binding) >= 0;
            }
        }
        return false;
    }

    /**
     * Returns whether exactly one session of the account can receive offline messages. With no competing session, the
     * messages are sent at once, before the commit that reserves them for this session has finished.
     */
    private boolean isAlone(String account) {
        return receivers(account).size() == 1;
    }

    private List<Binding> receivers(String account) {
        return directory.bindings(account).stream()
                .filter(each -> SessionAvailabilityCodec.priority(each) >= 0)
                .toList();
    }

    private void claim(ClientSession session, String account, SessionDelivery now, long maxVersion) {
        Row row = tables.get(CLAIMS, account);
        String claimant = row == null ? "" : new String(row.value(), StandardCharsets.UTF_8);
        if (claimant.equals(session.id())) {
            send(session, account, now, maxVersion);
        } else if (canReceive(account, claimant)) {
            deliveries.remove(session.id());
        } else {
            if (now.sent.isEmpty() && isAlone(account)) {
                // Send at once, so that no live message overtakes the offline ones.
                send(session, account, now, maxVersion);
            }
            now.busy = true;
            now.claiming = true;
            String earlier = lastAlone.getOrDefault(account, "");
            byte[] id = (canReceive(account, earlier) ? earlier : session.id()).getBytes(StandardCharsets.UTF_8);
            long expected = row == null ? Change.ABSENT : row.version();
            Change claim = Change.of().put(CLAIMS, account, id, expected).build();
            tables.commit(claim)
                    .whenComplete((outcome, failed) -> session.onLoop(() -> {
                        now.busy = false;
                        now.claiming = false;
                        if (failed == null) {
                            // Continue the delivery whether or not this session obtained the reservation of the offline
                            // messages. If another session obtained it first, that session may have ended since.
                            available(session);
                        } else {
                            deliveries.remove(session.id());
                        }
                    }));
        }
    }

    /**
     * Sends the offline messages that have not been sent yet. As long as the stream is writable, they are all sent in
     * one pass, so that no live message overtakes them.
     */
    private void send(ClientSession session, String account, SessionDelivery now, long maxVersion) {
        Set<String> sent = new LinkedHashSet<>(now.sent);
        int before = sent.size();
        boolean more = false;
        long sentEarlier = session.get(SENT_VERSION);
        long sentVersion = sentEarlier;
        List<Row> rows = store.of(account);
        for (int i = 0; i < rows.size() && rows.get(i).version() <= maxVersion; i++) {
            Row row = rows.get(i);
            if (!now.sent.contains(row.key()) && row.version() > sentEarlier) {
                more = sent.size() > before && !session.stream().writable();
                if (more) {
                    break;
                }
                if (!deliver(session, OfflineMessage.decode(row.value()))) {
                    return;
                }
            }
            sent.add(row.key());
            if (i + 1 == rows.size() || rows.get(i + 1).version() > row.version()) {
                sentVersion = Math.max(sentVersion, row.version()); // The rows of one import share their version.
            }
        }
        session.set(SENT_VERSION, sentVersion);
        if (sent.size() > before) {
            now.sent = Collections.unmodifiableSet(sent);
            now.pingId = ""; // The answer to an earlier ping does not confirm these messages.
            now.since = timers.nanos();
            now.count = session.management().sent();
            later(session, account, now, more ? BACKPRESSURE_DELAY : pause(session, now));
        }
        if (awaitsPage(account, now)) {
            if (!now.busy && isClaimedBy(account, session) && rows.stream().allMatch(row -> sent.contains(row.key()))) {
                readPage(session, account, now);
            }
        } else if (sent.isEmpty() && rows.isEmpty() && now.page == null) {
            finish(session, account);
        }
    }

    private boolean awaitsPage(String account, SessionDelivery now) {
        return now.page == null && !overflow.isEmpty(account);
    }

    private boolean isClaimedBy(String account, ClientSession session) {
        Row row = tables.get(CLAIMS, account);
        return row != null && session.id().equals(new String(row.value(), StandardCharsets.UTF_8));
    }

    private void readPage(ClientSession session, String account, SessionDelivery now) {
        now.busy = true;
        now.pingId = "";
        overflow.oldest(account)
                .whenComplete((page, failed) -> session.onLoop(() -> {
                    now.busy = false;
                    if (session.isClosed() || !canReceive(account, session.id())) {
                        deliveries.remove(session.id(), now);
                    } else if (failed != null || pauses.containsKey(account)) {
                        later(session, account, now, CHECK_INTERVAL);
                    } else {
                        sendPage(session, account, now, page);
                    }
                }));
    }

    private void sendPage(ClientSession session, String account, SessionDelivery now, OfflineOverflowStore.Page page) {
        List<ArchiveRecord> records = page.records();
        int first = records.stream().map(ArchiveRecord::id).toList().indexOf(session.get(SENT_OVERFLOW_ID)) + 1;
        for (ArchiveRecord record : records.subList(first, records.size())) {
            if (!deliver(session, OfflineMessage.decode(record.payload()))) {
                later(session, account, now, CHECK_INTERVAL);
                return;
            }
            session.set(SENT_OVERFLOW_ID, record.id());
        }
        now.page = page;
        if (records.isEmpty() && now.sent.isEmpty()) {
            remove(session, account, now);
            return;
        }
        now.since = timers.nanos();
        now.count = session.management().sent();
        if (!page.isLast()) {
            ping(session, now);
        }
        later(session, account, now, pause(session, now));
    }

    private void ping(ClientSession session, SessionDelivery now) {
        now.pingId = PING_ID_PREFIX + "-" + pings.incrementAndGet();
        FullJid jid = session.address();
        session.deliver(Iq.of(Iq.Type.GET, Jid.of(jid.domain()), jid, now.pingId, PING), null);
    }

    private Duration pause(ClientSession session, SessionDelivery now) {
        if (!session.management().isEnabled()) {
            return CHECK_INTERVAL;
        }
        return timers.nanos() - now.since < READ_DELAY.toNanos() ? EARLY_CHECK_INTERVAL : MANAGED_CHECK_INTERVAL;
    }

    private void later(ClientSession session, String account, SessionDelivery now, Duration when) {
        int check = ++now.checks;
        timers.after(
                when,
                () -> session.onLoop(() -> {
                    if (check != now.checks || session.isClosed() || deliveries.get(session.id()) != now) {
                        return;
                    }
                    if (now.claiming) {
                        later(session, account, now, when);
                    } else if (!now.busy) {
                        proceed(session, account, now);
                    }
                }));
    }

    /**
     * Continues a delivery after a delay. It sends any remaining offline messages; if there are none, it checks whether
     * the client has confirmed them.
     */
    private void proceed(ClientSession session, String account, SessionDelivery now) {
        boolean all = !awaitsPage(account, now)
                && now.sent.containsAll(store.of(account).stream().map(Row::key).toList());
        if (!all && session.stream().writable()) {
            send(session, account, now, ALL_VERSIONS);
            return;
        }
        if (all && session.hasRead(now.count, now.since + READ_DELAY.toNanos())) {
            remove(session, account, now);
            return;
        }
        if (all && now.pingId.isEmpty() && timers.nanos() - now.since >= PING_AFTER.toNanos()) {
            ping(session, now);
        }
        later(session, account, now, all ? pause(session, now) : BACKPRESSURE_DELAY);
    }

    /**
     * Delivers one offline message. Returns false if the session accepts no more stanzas. A message that cannot be
     * decoded, or whose sender has been blocked since, is dropped silently. So is one that its sender has
     * resent to this session after a failover.
     */
    private boolean deliver(ClientSession session, @Nullable OfflineMessage kept) {
        if (kept == null || route.applyFilters(kept.message(), null) != null) {
            return true;
        }
        StanzaOrigin origin = Objects.requireNonNullElse(kept.sequence(), StanzaOrigin.none());
        SessionReplication replication = session.management().replication();
        if (replication.hasReceived(origin.sequenceId(), origin.sequenceNumber())) {
            return true;
        }
        // The clients of an account with an archive start their next query at the last stanza ID that they have seen.
        BareJid account = session.address().bareJid();
        Message message = isInArchive(kept) || !storedMessages.hasArchive(account)
                ? kept.delivered()
                : ArchiveIds.unstamped(kept.delivered(), account);
        // Mark the message as a copy, so that it is not rerouted if the session ends. Rerouting is unnecessary, because
        // the message stays in offline storage until the client has confirmed it.
        boolean accepted = session.outbox().deliver(message, null, true, null, origin) == Outbox.Delivery.ACCEPTED;
        if (accepted) {
            delivered.increment();
            if (origin.sequenceNumber() != 0) {
                replication.recordArrival(origin.sequenceId(), origin.sequenceNumber());
            }
        }
        return accepted;
    }

    private boolean isInArchive(OfflineMessage message) {
        int retentionDays = StoreLimits.of(tables).retentionDays();
        return message.archived()
                && (retentionDays == 0
                        || message.since().plus(Duration.ofDays(retentionDays)).isAfter(timers.confirmedNow()));
    }

    /** Handles the client's response to a ping. Runs on its event loop. */
    void answered(Iq answer) {
        if (!(answer.from() instanceof FullJid jid)) {
            return;
        }
        String account = jid.bareJid().toString();
        Binding binding = directory.binding(account, jid.resource());
        if (binding == null || !(endpoints.get(binding.session()) instanceof ClientSession session)) {
            return;
        }
        SessionDelivery now = deliveries.get(session.id());
        if (now == null || !now.pingId.equals(answer.id())) {
            return;
        }
        remove(session, account, now);
    }

    /** Deletes the offline messages whose receipt the client has confirmed. */
    private void remove(ClientSession session, String account, SessionDelivery now) {

        now.pingId = "";
        now.busy = true;
        deleteSent(account, now)
                .whenComplete((outcome, failed) -> session.onLoop(() -> {
                    now.busy = false;
                    if (failed == null && !session.isClosed() && canReceive(account, session.id())) {
                        now.sent = Set.of();
                        now.page = null;
                        send(session, account, now, ALL_VERSIONS);
                    } else {
                        deliveries.remove(session.id());
                    }
                }));
    }

    private CompletionStage<?> deleteSent(String account, SessionDelivery now) {
        OfflineOverflowStore.Page page = now.page;
        CompletionStage<?> rows = now.sent.isEmpty() ? CompletableFuture.completedFuture(null) : store.remove(now.sent);
        return page == null ? rows : rows.thenCompose(done -> overflow.remove(account, page));
    }

    /**
     * Ends the delivery when no offline messages are left, and deletes the row that reserved them for this session. A
     * message that is stored later starts a new delivery.
     */
    private void finish(ClientSession session, String account) {
        deliveries.remove(session.id());
        Row row = tables.get(CLAIMS, account);
        if (row != null && session.id().equals(new String(row.value(), StandardCharsets.UTF_8))) {
            tables.commit(Change.of().delete(CLAIMS, account, row.version()).build())
                    .whenComplete((outcome, failed) -> check(account));
        }
    }
}
