package org.trestle.cluster.node;

import io.netty.channel.EventLoop;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.bus.HeldFrames;
import org.trestle.cluster.bus.TransportBus;
import org.trestle.cluster.liveness.Lease;
import org.trestle.cluster.liveness.Liveness;
import org.trestle.cluster.log.LastWord;
import org.trestle.cluster.log.LogEngine;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.membership.Book;
import org.trestle.cluster.membership.Compare;
import org.trestle.cluster.membership.Hello;
import org.trestle.cluster.membership.JoinRequests;
import org.trestle.cluster.membership.MembershipRows;
import org.trestle.cluster.membership.Places;
import org.trestle.cluster.membership.Trust;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.cluster.state.MemberRecord;
import org.trestle.cluster.state.Memory;
import org.trestle.cluster.state.NodeListener;
import org.trestle.cluster.transport.PeerTransport;
import org.trestle.cluster.transport.TlsCredential;

/**
 * This node as a member of one cluster: everything that runs under one identity, from opening its log to closing it.
 */
final class LocalMember {
    /** Keeps the logger name that operators know from earlier releases. */
    private static final Logger LOG = LoggerFactory.getLogger("org.trestle.cluster.node.Life");

    /** Limits how long an unresponsive peer can delay this node's shutdown. */
    private static final Duration PARTING = Duration.ofSeconds(1);

    private final Parts parts;
    private final NodeIdentity identity;
    private final Links.Link link;
    private final ReplicatedLog log;
    private final AddressBook book;
    private final boolean joining;
    private final MemberViews members;
    private final Liveness liveness;
    private final TransportBus bus;
    private final HeldFrames held;
    private final LeaderWatch leaders;
    private final NodeAnnouncer announcer;
    private final StateAlarm alarm;
    private final List<Subscription> subscriptions = new ArrayList<>();
    private final AtomicBoolean refreshing = new AtomicBoolean();
    private volatile List<LogStatus.Member> configuration = List.of();
    private volatile boolean closed;
    private List<Hello.Member> known = List.of();

    private LocalMember(
            Parts parts, NodeIdentity identity, Links.Link link, ReplicatedLog log, AddressBook book, boolean joining) {
        this.parts = parts;
        this.identity = identity;
        this.link = link;
        this.log = log;
        this.book = book;
        this.joining = joining;
        ClusterSettings settings = parts.settings();
        PeerTransport transport = link.transport();
        alarm = new StateAlarm(parts.state()::use);
        members = new MemberViews(identity.node(), log, parts.state());
        MemberRecord record = new MemberRecord(identity.node(), settings.name(), settings.cluster(), settings.client());
        Lease lease = settings.lease().equals(Lease.LAN.lease()) ? Lease.LAN : Lease.of(settings.lease());
        long bears = Memory.admitted(Runtime.getRuntime().maxMemory());
        announcer = new NodeAnnouncer(
                parts.nodes(),
                parts.tables(),
                () -> parts.state().bears(identity.node(), bears),
                parts.state()::level,
                record);
        EventLoop control = parts.links().control();
        liveness = Liveness.start(
                transport.control(),
                log,
                members,
                announcer,
                lease,
                parts.timers().on(control),
                control,
                parts.loop());
        leaders = new LeaderWatch(parts.timers(), identity.node(), liveness::stoodStill, parts.witnesses()::elected);
        bus = new TransportBus(
                transport,
                members,
                () -> liveness.serving() ? liveness.epoch() : 0,
                parts.state()::appliedIndex,
                parts.timers(),
                parts.metrics());
        held = new HeldFrames(parts.places().present);
        bus.resume(held, parts.files());
        parts.bus().follow(bus);
        parts.questions().follow(transport);
        subscriptions.add(liveness.onServing(parts.serving()::set));
        subscriptions.add(liveness.onServing(now -> bus.look()));
        subscriptions.add(log.onChange(this::changed));
        Testimony testimony =
                new Testimony(identity.node(), settings.name(), parts.state(), liveness, parts.witnesses());
        LastWord.hear(transport, testimony::diskFull);
        subscriptions.add(liveness.onServing(testimony::serving));
        subscriptions.add(parts.state().onNodes(testimony));
        subscriptions.add(parts.tables().watch(MembershipRows.TABLE, (before, after) -> refresh()));
        subscriptions.add(parts.state().onNodes(new NodeListener() {
            @Override
            public void up(MemberRecord member, long epoch) {
                refresh();
                bus.look();
            }

            @Override
            public void lost(MemberRecord member, long index) {
                bus.look();
            }

            @Override
            public void gone(NodeId node) {
                refresh();
                bus.look();
            }
        }));
        refresh();
    }

    /** Opens the membership stored in the current directory. */
    static CompletionStage<LocalMember> open(Parts parts, JoinRequests requests, LogEngine.Start how) {
        Places places = parts.places();
        NodeIdentity identity;
        AddressBook book;
        LogEngine.Start start;
        try {
            identity = NodeIdentity.load(places.present);
            book = new AddressBook(identity.node(), parts.state(), parts.tables(), Book.read(places.present));
            if (how == LogEngine.Start.JOIN) {
                start = how;
            } else {
                start = places.founding() ? LogEngine.Start.BOOTSTRAP : LogEngine.Start.RESUME;
            }
        } catch (IOException unusable) {
            return CompletableFuture.failedFuture(unusable);
        }
        return parts.links()
                .listen(identity, parts.settings().bind(), new GuestQuestions(requests, parts.trust()))
                .thenCompose(link -> {
                    PeerTransport transport = link.transport();
                    transport.handle(JoinRequests.RELAY, (from, body) -> requests.relayed(body));
                    transport.handle(JoinRequests.REMOVE, (from, body) -> requests.remove(from));
                    transport.handle(JoinRequests.MOVED, requests::moved);
                    transport.addresses(book.addresses(book.contacts(NoLog.INSTANCE.status())));
                    return parts.engine()
                            .open(
                                    identity.node(),
                                    places.present.resolve("log"),
                                    start,
                                    transport,
                                    parts.state(),
                                    parts.settings().tuning(),
                                    parts.timers().on(parts.links().control()))
                            .thenApply(log ->
                                    new LocalMember(parts, identity, link, log, book, start == LogEngine.Start.JOIN))
                            .exceptionallyCompose(failure -> link.close()
                                    .handle((closed, second) -> failure)
                                    .thenCompose(CompletableFuture::failedFuture));
                });
    }

    /** Runs after every applied batch, so it must be cheap if the members have not changed. */
    private void changed(LogStatus status) {
        leaders.see(status, liveness::sinceHeard);
        alarm.look();
        if (!status.members().equals(configuration)) {
            configuration = status.members();
            refresh();
        }
    }

    private void refresh() {
        if (refreshing.compareAndSet(false, true)) {
            parts.links().control().execute(this::refreshNow);
        }
    }

    /**
     * Updates the transport's address book and the members file. Runs on the control loop, because elections need the
     * addresses.
     */
    private void refreshNow() {
        refreshing.set(false);
        LogStatus status = log.status();
        List<Hello.Member> contacts = book.contacts(status);
        if (closed || contacts.equals(known)) {
            return;
        }
        known = contacts;
        link.transport().addresses(book.addresses(contacts));
        if (!contacts.isEmpty()) {
            parts.files().execute(() -> file(contacts));
        }
    }

    private void file(List<Hello.Member> contacts) {
        if (closed) {
            return; // the directory may belong to another membership by now
        }
        try {
            Book.write(parts.places().present, contacts);
        } catch (IOException failure) {
            LOG.warn("the list of members was not written, the old one stays: {}", failure.getMessage());
        }
    }

    NodeId self() {
        return identity.node();
    }

    String authority() {
        return CertificateFingerprint.of(identity.authorities().get(0));
    }

    /** Returns the credential that this node presents to its peers. */
    TlsCredential credential() {
        List<X509Certificate> chain = new ArrayList<>(List.of(identity.certificate()));
        chain.addAll(identity.authorities());
        return new TlsCredential(identity.key(), chain);
    }

    ReplicatedLog log() {
        return log;
    }

    PeerTransport transport() {
        return link.transport();
    }

    Liveness liveness() {
        return liveness;
    }

    /** Returns whether the other members may have an outdated name or address for this node. */
    boolean moved(Hello.Member now) {
        Hello.@Nullable Member known = book.find(identity.node());
        return known != null && !known.equals(now);
    }

    /** Whether this membership began by joining. */
    boolean joining() {
        return joining;
    }

    /** Returns why this node and its cluster reject each other, or an empty string if they do not. */
    String complaint() {
        String clock = link.transport().complaint();
        return clock == null ? announcer.complaint() : clock;
    }

    LeaderWatch leaders() {
        return leaders;
    }

    AddressBook book() {
        return book;
    }

    /** Waits for frames in flight to be acknowledged, fences the node, and stops it. The state is empty afterwards. */
    CompletionStage<Void> close() {
        closed = true;
        return bus.settled(PARTING).thenComposeAsync(settled -> stop(), parts.loop());
    }

    private CompletionStage<Void> stop() {
        subscriptions.forEach(Subscription::close);
        parts.loop().execute(() -> parts.serving().set(false));
        liveness.close();
        parts.questions().follow(null);
        // The bus holds the stanzas that the log could no longer accept, so it is closed after the log.
        return log.close()
                .handle((closed, failure) -> bus.close(held, parts.files()))
                .thenCompose(stage -> stage)
                .handle((kept, failure) -> {
                    parts.bus().follow(null);
                    return link.close();
                })
                .thenCompose(stage -> stage)
                .thenRun(() -> parts.state().reset());
    }

    /** Dispatches the requests of joining nodes. */
    private record GuestQuestions(JoinRequests requests, Trust trust) implements Links.Reception {
        @Override
        public List<String> subjects() {
            return List.of(Hello.SUBJECT, Compare.SUBJECT, JoinRequests.STANDING, JoinRequests.CLUSTERED);
        }

        @Override
        public boolean open() {
            return requests.expectsGuests();
        }

        @Override
        public CompletionStage<byte[]> answer(String subject, byte[] body, byte[] binding, boolean trusted) {
            return switch (subject) {
                case Hello.SUBJECT -> requests.hello(body, binding, trusted);
                case Compare.SUBJECT -> requests.compare(body, binding, trusted);
                case JoinRequests.CLUSTERED -> requests.clustered(trusted);
                default -> requests.standing(body);
            };
        }
    }
}
