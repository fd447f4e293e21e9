package org.trestle.xmpp.feature.muc.commit;

import java.io.UncheckedIOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.xmpp.feature.muc.delivery.RoomPace;
import org.trestle.xmpp.feature.muc.model.Refused;
import org.trestle.xmpp.feature.muc.store.RoomWriter;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Switchboard;
import org.trestle.xmpp.session.Unwritten;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError.Condition;

/**
 * Commits room changes to the log, and retries them after conflicts. A sender's next stanza waits until the sender's
 * previous change has been committed, because it may depend on that change. Groupchat messages do not wait for each
 * other. All methods are called on the sender's event loop.
 */
public final class RoomWork {
    /** A request is refused after this many consecutive conflicts. */
    private static final int ATTEMPTS = 20;

    /** Senders get backpressure while this node has more than this many uncommitted messages. */
    private static final int MANY = 500;

    /**
     * The milliseconds between two batches of messages. A large room uses the longer period, because its occupants
     * receive all messages of a log entry in one write.
     */
    private static final int PERIOD = 5;

    private static final int CROWD_PERIOD = 20;

    /** Computes a change from the current state of the room. Returns null if nothing changes. */
    public interface Decision {
        @Nullable
        Change decide() throws Refused;
    }

    private static final CompletionStage<Void> NOTHING = CompletableFuture.completedFuture(null);

    private final Tables tables;
    private final Switchboard switchboard;
    private final RoomPace pace;
    private final RoomWriter writer;
    private final RoomBacklog backlog;
    private final Map<String, CompletableFuture<Void>> turns = new ConcurrentHashMap<>();
    private final AtomicInteger underWay = new AtomicInteger();

    public RoomWork(Tables tables, Switchboard switchboard, RoomPace pace, RoomWriter writer, RoomBacklog backlog) {
        this.writer = writer;
        this.backlog = backlog;
        this.tables = tables;
        this.switchboard = switchboard;
        this.pace = pace;
    }

    /** Refuses a stanza if too many are waiting already. */
    public void admit(Stanza stanza, Endpoint sender) throws Refused {
        backlog.admit(stanza, sender);
    }

    /** Commits a change after the sender's earlier requests. {@code done} runs when it has been applied. */
    public void change(Stanza stanza, Endpoint sender, Decision decision, Runnable done) {
        inTurn(stanza, sender, decision, done, this::attemptNow);
    }

    /** Like {@link #change}, for a request to join a room, which must be admitted first. */
    public void join(Stanza stanza, Endpoint sender, BareJid room, JoinScheduler joins, Decision decision) {
        inTurn(
                stanza,
                sender,
                decision,
                () -> {},
                (arrived, by, enters, entered, over) -> joins.schedule(
                        room,
                        arrived,
                        by,
                        over,
                        () -> attemptNow(arrived, by, enters, entered, over),
                        refused -> refuse(arrived, by, refused)));
    }

    /**
     * Like {@link #change}, for changes that affect other users. The change is computed after this node has caught up
     * with joins through other nodes, and {@code done} runs when every reachable node has applied it.
     */
    public void changeForAll(Stanza stanza, Endpoint sender, Decision decision, Runnable done) {
        Runnable told = () -> tables.everywhere().whenComplete((there, lost) -> sender.afterwards(done));
        inTurn(stanza, sender, decision, told, this::catchUp);
    }

    /** Starts the first attempt of a change. */
    private interface Way {
        void take(Stanza stanza, Endpoint sender, Decision decision, Runnable done, CompletableFuture<Void> over);
    }

    private void inTurn(Stanza stanza, Endpoint sender, Decision decision, Runnable done, Way way) {
        CompletableFuture<Void> over = new CompletableFuture<>();
        backlog.track(stanza, sender, over);
        Runnable thenOver = () -> {
            done.run();
            over.complete(null);
        };
        inTurn(sender, () -> {
            way.take(stanza, sender, decision, thenOver, over);
            return over;
        });
    }

    private void attemptNow(
            Stanza stanza, Endpoint sender, Decision decision, Runnable done, CompletableFuture<Void> over) {
        attempt(stanza, sender, decision, done, over, 1);
    }

    /**
     * Catches up with the log before the attempt. Another node may already have applied more, such as the creation of
     * the room.
     */
    private void catchUp(
            Stanza stanza, Endpoint sender, Decision decision, Runnable done, CompletableFuture<Void> over) {
        tables.barrier()
                .whenComplete((caughtUp, failed) ->
                        sender.afterwards(() -> attempt(stanza, sender, decision, done, over, 2)));
    }

    private void attempt(
            Stanza stanza,
            Endpoint sender,
            Decision decision,
            Runnable done,
            CompletableFuture<Void> over,
            int number) {
        CompletionStage<Tables.Outcome> written;
        pace.finish(sender.loop());
        try {
            written = write(sender, decision, change -> writer.committed(change, sender.commit(tables, change)));
        } catch (Refused refused) {
            if (number == 1) {
                catchUp(stanza, sender, decision, done, over);
                return;
            }
            refuse(stanza, sender, refused);
            over.complete(null);
            return;
        }
        if (written == null) {
            done.run();
            return;
        }
        written.whenComplete((outcome, failed) -> sender.afterwards(() -> {
            if (failed != null) {
                refuse(stanza, sender, new Refused(Unwritten.error(failed, "the cluster did not answer; try again")));
                over.complete(null);
            } else if (outcome.applied()) {
                done.run();
            } else if (number < ATTEMPTS) {
                attempt(stanza, sender, decision, done, over, number + 1);
            } else {
                refuse(
                        stanza,
                        sender,
                        new Refused(
                                Condition.RESOURCE_CONSTRAINT, "too many concurrent changes to this room; try again"));
                over.complete(null);
            }
        }));
    }

    /** Computes and submits the change. Returns null if nothing changes. */
    private @Nullable CompletionStage<Tables.Outcome> write(
            Endpoint sender, Decision decision, Function<Change, CompletionStage<Tables.Outcome>> way) throws Refused {
        try {
            Change change = decision.decide();
            return change == null ? null : writer.admit(change, sender.priority(), sender.id(), way);
        } catch (IllegalArgumentException | UncheckedIOException tooLong) {
            throw tooLong();
        }
    }

    private static Refused tooLong() {
        return new Refused(Condition.POLICY_VIOLATION, "this stanza is too large for a room");
    }

    /** Commits a message in one batch with the other messages that arrive at about the same time. */
    private CompletionStage<Tables.Outcome> commit(Change change, Endpoint sender, boolean toCrowd) {
        CompletableFuture<Tables.Outcome> written = new CompletableFuture<>();
        pace.add(sender.loop(), () -> {
            try {
                writer.committed(change, sender.commit(tables, change)).whenComplete((outcome, failed) -> {
                    if (failed == null) {
                        written.complete(outcome);
                    } else {
                        written.completeExceptionally(failed);
                    }
                });
            } catch (IllegalArgumentException | UncheckedIOException tooLong) {
                written.completeExceptionally(tooLong());
            }
        });
        pace.plan(sender.loop(), toCrowd ? CROWD_PERIOD : PERIOD);
        return written;
    }

    /** Commits a groupchat message immediately, unless an earlier request of its sender is still pending. */
    public void say(Stanza stanza, Endpoint sender, boolean toCrowd, Decision decision) {
        if (turns.containsKey(sender.id())) {
            CompletableFuture<Void> said = new CompletableFuture<>();
            backlog.track(stanza, sender, said);
            inTurn(sender, () -> {
                saying(stanza, sender, toCrowd, decision).whenComplete((done, failed) -> said.complete(null));
                return CompletableFuture.completedFuture(null);
            });
        } else {
            backlog.track(stanza, sender, saying(stanza, sender, toCrowd, decision));
        }
    }

    /** A part of the handling of a stanza that commits nothing. */
    public interface Step {
        void take() throws Refused;
    }

    /** Runs a step immediately, or after the sender's pending requests, on which it may depend. */
    public void inOrder(Stanza stanza, Endpoint sender, Step step) throws Refused {
        if (!turns.containsKey(sender.id())) {
            step.take();
            return;
        }
        CompletableFuture<Void> taken = new CompletableFuture<>();
        backlog.track(stanza, sender, taken);
        inTurn(sender, () -> {
            try {
                if (!sender.willResend()) {
                    step.take();
                }
            } catch (Refused refused) {
                refuse(stanza, sender, refused);
            }
            taken.complete(null);
            return NOTHING;
        });
    }

    private CompletionStage<?> saying(Stanza stanza, Endpoint sender, boolean toCrowd, Decision decision) {
        CompletionStage<Tables.Outcome> written;
        try {
            written = write(sender, decision, change -> commit(change, sender, toCrowd));
        } catch (Refused refused) {
            refuse(stanza, sender, refused);
            return NOTHING;
        }
        if (written == null) {
            return NOTHING;
        }
        boolean many = underWay.incrementAndGet() > MANY;
        if (many) {
            sender.hold(written);
        }
        written.whenComplete((outcome, failed) -> {
            underWay.decrementAndGet();
            if (many) {
                sender.release(written);
            }
            if (failed != null) {
                Refused why = failed instanceof Refused refused
                        ? refused
                        : new Refused(Unwritten.error(failed, "the cluster did not answer; try again"));
                sender.onLoop(() -> refuse(stanza, sender, why));
            }
        });
        return written;
    }

    private void inTurn(Endpoint sender, Supplier<CompletionStage<Void>> work) {
        turns.compute(sender.id(), (id, before) -> {
            CompletableFuture<Void> now = new CompletableFuture<>();
            Runnable begin =
                    () -> sender.afterwards(() -> work.get().whenComplete((done, failed) -> over(sender, now)));
            if (before == null) {
                begin.run();
            } else {
                before.whenComplete((done, failed) -> begin.run());
            }
            return now;
        });
    }

    private void over(Endpoint sender, CompletableFuture<Void> now) {
        turns.remove(sender.id(), now);
        now.complete(null);
    }

    public void refuse(Stanza stanza, Endpoint sender, Refused refused) {
        Stanza error = sender.willResend() ? null : refused.answer(stanza);
        if (error != null && sender.deliver(error, null) == Endpoint.Delivery.CLOSED) {
            switchboard.route(error, null);
        }
    }
}
