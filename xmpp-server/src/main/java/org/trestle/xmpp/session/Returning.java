package org.trestle.xmpp.session;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.AnonymousNames;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stream.ResumeResult;
import org.trestle.xmpp.stream.XmppStream;

/**
 * Sessions that go on with another node than the one that had them: their client comes here, or nobody has asked for them since
 * their node was lost. One entry of the log moves a session; then the node that knew it last says what it knows.
 */
final class Returning implements Directory.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(Returning.class);

    /** Between the identity of a session and the name of who has no account, who has another name the next time. */
    private static final char OF = '/';
    /** How long others keep what is for a session that waits for its client; afterwards its heir does. */
    private static final Duration SOON = Duration.ofSeconds(10);
    /** How long a client waits here until the node that it comes from is declared lost. */
    private static final Duration PATIENCE = Duration.ofSeconds(8);

    private static final Duration LOOK = Duration.ofMillis(50);
    private static final Duration ASK = Duration.ofMillis(250);

    /** A node that lives sends on what others sent there before they knew of the move: that is waited for, and sorted in. */
    private static final int STRAGGLERS_MILLIS = 150;

    /** A session that is about to be here. */
    private record Coming(ClientSession session, CompletableFuture<SessionCopy> copy) {}

    private final Sessions sessions;
    private final Cluster cluster;
    private final Endpoints endpoints;
    private final Copies copies;
    private final Timers timers;
    private final Map<String, Coming> coming = new ConcurrentHashMap<>();

    /** False while a starting node replays old log entries. */
    private volatile boolean hasServed;

    Returning(Sessions sessions, Cluster cluster, Endpoints endpoints) {
        this.sessions = sessions;
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.copies = sessions.context().copies();
        this.timers = sessions.context().timers();
    }

    /** What a client is told, to resume the session by (XEP-0198 3). */
    static String nameOf(ClientSession session) {
        String local = session.address().bareJid().local();
        return AnonymousNames.isLike(local) ? session.id() + OF + local : session.id();
    }

    static String identity(String name) {
        int of = name.indexOf(OF);
        return of < 0 ? name : name.substring(0, of);
    }

    /** The session of this name, wherever it is; null when there is none. */
    @Nullable
    Binding find(BareJid account, String name) {
        int of = name.indexOf(OF);
        String owner = of < 0 ? account.toString() : name.substring(of + 1) + '@' + account.domain();
        for (Binding binding : cluster.directory().bindings(owner)) {
            if (binding.session().equals(identity(name))) {
                return binding;
            }
        }
        return null;
    }

    /** Whether somebody has asked for the session here, and has no answer yet. Any thread. */
    boolean isComing(String session) {
        return coming.containsKey(session);
    }

    /** Runs {@code task} a moment later, to look again. */
    <T> CompletionStage<T> soon(Supplier<? extends CompletionStage<T>> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        timers.after(
                LOOK,
                () -> task.get().whenComplete((value, failed) -> {
                    if (failed == null) {
                        result.complete(value);
                    } else {
                        result.completeExceptionally(failed);
                    }
                }));
        return result;
    }

    /**
     * Resumes a session of another node for a client that has connected to this one.
     *
     * @param acknowledged how many stanzas the client has received
     */
    CompletionStage<ResumeResult> resume(XmppStream stream, Binding known, int acknowledged) {
        return take(stream, known, acknowledged, () -> claim(known, timers.nanos() + PATIENCE.toNanos()));
    }

    /** Moves the session here, and retries from its new location if another node moved it first. */
    private CompletionStage<Optional<Binding>> claim(Binding known, long end) {
        return locate(known, end)
                .thenCompose(from -> from.isEmpty()
                        ? CompletableFuture.completedFuture(from)
                        : cluster.directory()
                                .move(from.get())
                                .thenCompose(moved -> moved.isEmpty() && isAtAnotherNode(known)
                                        ? soon(() -> claim(known, end))
                                        : CompletableFuture.completedFuture(moved)));
    }

    private boolean isAtAnotherNode(Binding known) {
        Binding now = cluster.directory().binding(known.account(), known.resource());
        return now != null
                && now.session().equals(known.session())
                && (now.waiting() || !now.node().equals(cluster.self()));
    }

    /** Takes over a session without its client, if it is still where {@code from} says. It stays detached here. */
    CompletionStage<ResumeResult> adopt(Binding from, EventLoop loop) {
        return take(new NoStream(loop), from, null, () -> cluster.directory().move(from));
    }

    private CompletionStage<ResumeResult> take(
            XmppStream stream,
            Binding known,
            @Nullable Integer acknowledged,
            Supplier<CompletionStage<Optional<Binding>>> move) {
        ClientSession session = new ClientSession(known.session(), jid(known), stream, sessions);
        session.awaitCopy();
        Coming now = new Coming(session, new CompletableFuture<>());
        if (coming.putIfAbsent(session.id(), now) != null) {
            return CompletableFuture.completedFuture(new ResumeResult.NotNow());
        }
        endpoints.expect(session.id(), true);
        CompletableFuture<ResumeResult> result = new CompletableFuture<>();
        move.get()
                .thenCompose(moved -> moved.isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : now.copy.thenApply(copy -> (Runnable) () -> session.restore(copy, moved.get(), acknowledged)))
                .whenComplete((restore, failed) -> session.onLoop(() -> {
                    coming.remove(session.id());
                    endpoints.expect(session.id(), false);
                    result.complete(restore == null ? failed(session, failed) : restored(session, restore));
                }));
        return result;
    }

    private ResumeResult restored(ClientSession session, Runnable restore) {
        restore.run();
        if (session.isSuperseded()) {
            session.cut();
            return new ResumeResult
                    .NotNow(); // The node was fenced meanwhile; it keeps the session for the next attempt.
        }
        sessions.context().meters().resumed();
        return new ResumeResult.Resumed(session, session.management().handled());
    }

    private ResumeResult failed(ClientSession session, @Nullable Throwable why) {
        sessions.context().meters().notResumed();
        if (endpoints.get(session.id()) != session) {
            return why == null ? none() : new ResumeResult.NotNow();
        }
        LOG.info(
                "session={} ends: the node that knew it has not handed it over: {}",
                session.address().bareJid(),
                String.valueOf(why));
        session.closed();
        return none();
    }

    private static FullJid jid(Binding binding) {
        return BareJid.of(binding.account()).withResource(binding.resource());
    }

    private static ResumeResult none() {
        return new ResumeResult.Failed(StanzaError.Condition.ITEM_NOT_FOUND, null);
    }

    /**
     * Waits until the session can be taken, because its node was lost or has confirmed that it can hand it over. The result
     * is its location at that moment, or empty if it has ended. Fails if its node does not answer in time.
     */
    private CompletionStage<Optional<Binding>> locate(Binding known, long end) {
        CompletableFuture<Optional<Binding>> left = new CompletableFuture<>();
        AtomicBoolean denied = new AtomicBoolean();
        lookWhetherLost(known, end, left, denied);
        askItsNode(known, left, denied);
        return left;
    }

    /** One that does not have it may be about to get it, or have left it to its heir a moment ago, which the directory will tell. */
    private void askItsNode(Binding known, CompletableFuture<Optional<Binding>> left, AtomicBoolean denied) {
        Binding now = cluster.directory().binding(known.account(), known.resource());
        if (now != null && !left.isDone()) {
            copies.has(now.node(), known.session()).whenComplete((has, failed) -> {
                if (Boolean.TRUE.equals(has)) {
                    left.complete(Optional.of(now));
                } else {
                    denied.set(failed == null);
                    timers.after(ASK, () -> askItsNode(known, left, denied));
                }
            });
        }
    }

    private void lookWhetherLost(
            Binding known, long end, CompletableFuture<Optional<Binding>> left, AtomicBoolean denied) {
        Binding now = cluster.directory().binding(known.account(), known.resource());
        if (now == null || !now.session().equals(known.session())) {
            left.complete(Optional.empty());
        } else if (now.waiting()) {
            left.complete(Optional.of(now));
        } else if (timers.nanos() - end >= 0) {
            if (denied.get()) {
                left.complete(Optional.empty());
            } else {
                // The session may still exist, so the client must keep its resumption ID and retry.
                left.completeExceptionally(new ClusterUnavailableException("the session's node does not answer"));
            }
        } else if (!left.isDone()) {
            timers.after(LOOK, () -> lookWhetherLost(known, end, left, denied));
        }
    }

    /** On the heir: who cannot go on ends now; who is not asked for soon waits here like any other session. */
    @Override
    public void waits(Binding before, Binding after) {
        if (before.node().equals(cluster.self()) && endpoints.get(before.session()) instanceof ClientSession session) {
            session.suspend();
            session.cut(); // A stream error would make the client forget its resumption ID.
            // A node that has recovered from fencing keeps the session as its own replica.
            if (!after.node().equals(cluster.self()) || !(session.isResumable() || session.isArriving())) {
                session.onLoop(session::giveAway);
            }
        }
        if (!after.node().equals(cluster.self())) {
            return;
        }
        if (hasState(after.session()) || before.node().equals(cluster.self())) {
            inherit(after);
        } else {
            cluster.bus().whenSilent(before.node(), () -> inherit(after));
        }
    }

    /** This node serves again, and sees to what has come to wait here meanwhile. */
    void serves() {
        hasServed = true;
        cluster.directory().waiting().forEach(this::inherit);
    }

    /** Not before it serves: a node that starts reads old entries again, of sessions that have long gone on elsewhere. */
    private void inherit(Binding known) {
        if (!cluster.serving() || waiting(known) == null) {
            return;
        }
        if (hasState(known.session())) {
            takeSoon(known);
        } else {
            sessions.giveBack(jid(known), known.session());
        }
    }

    /** Whether this node has a replica of the session, or the session itself from before it was fenced. */
    private boolean hasState(String id) {
        return copies.keeps(id)
                || (endpoints.get(id) instanceof ClientSession session
                        && (session.isResumable() || session.isArriving()));
    }

    /** Null when it does not wait here any more. */
    private @Nullable Binding waiting(Binding known) {
        Binding now = cluster.directory().binding(known.account(), known.resource());
        return now != null
                        && now.waiting()
                        && now.session().equals(known.session())
                        && now.node().equals(cluster.self())
                ? now
                : null;
    }

    private void takeSoon(Binding known) {
        timers.after(SOON, () -> {
            Binding now = waiting(known);
            if (now != null && cluster.bus().loop() instanceof EventLoop loop) {
                adopt(now, loop);
            }
        });
    }

    @Override
    public void moved(Binding before, Binding after) {
        if (!after.node().equals(cluster.self())) {
            return;
        }
        if (!isComing(after.session()) && hasServed && cluster.bus().loop() instanceof EventLoop loop) {
            // The move has committed after its timeout, possibly while this node is fenced. The client will retry.
            take(new NoStream(loop), after, null, () -> CompletableFuture.completedFuture(Optional.of(after)));
        }
        Coming now = coming.get(after.session());
        if (now != null) {
            boolean isRecovered = endpoints.get(after.session()) != null;
            sessions.begun(now.session);
            sessions.context().switchboard().arrived(after);
            copies.fetch(before.node(), after.session()).whenComplete((copy, failed) -> {
                if (failed != null) {
                    now.copy.completeExceptionally(failed);
                } else if (before.waiting() && !isRecovered) {
                    now.copy.complete(copy);
                } else {
                    now.session
                            .loop()
                            .schedule(() -> now.copy.complete(copy), STRAGGLERS_MILLIS, TimeUnit.MILLISECONDS);
                }
            });
        }
    }
}
