package org.trestle.xmpp.feature.muc;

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
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Switchboard;
import org.trestle.xmpp.session.Unwritten;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError.Condition;

/**
 * Brings what was decided into the log. Who changes something in a room waits for it before his next stanza is looked at, because
 * that one may depend on it; messages do not wait for each other. All methods are called on the sender's loop.
 */
final class RoomWork {
    /** Somebody else changed the same thing first so many times in a row. */
    private static final int ATTEMPTS = 20;

    /** Messages of this node that the log has not answered for: who sends more is not read meanwhile. */
    private static final int MANY = 500;

    /** Milliseconds between the entries that messages go into, and in a room with many readers, who are told of all in an entry at once. */
    private static final int PERIOD = 5;

    private static final int CROWD_PERIOD = 20;

    /** What is to be changed, as the room is now; null when nothing is. */
    interface Decision {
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

    RoomWork(Tables tables, Switchboard switchboard, RoomPace pace, RoomWriter writer, RoomBacklog backlog) {
        this.writer = writer;
        this.backlog = backlog;
        this.tables = tables;
        this.switchboard = switchboard;
        this.pace = pace;
    }

    /** Refuses a stanza if too many are waiting already. */
    void admit(Stanza stanza, Endpoint sender) throws Refused {
        backlog.admit(stanza, sender);
    }

    /** Does this behind what the sender asked for before; {@code done} runs when it is there. */
    void change(Stanza stanza, Endpoint sender, Decision decision, Runnable done) {
        inTurn(stanza, sender, decision, done, this::attemptNow);
    }

    /** Like {@link #change}, for a request to join a room, which must be admitted first. */
    void join(Stanza stanza, Endpoint sender, BareJid room, JoinScheduler joins, Decision decision) {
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
     * The same for what counts for others: it is decided when this node knows who has come in over another one, and {@code done} runs
     * when every node that can be reached goes by it.
     */
    void changeForAll(Stanza stanza, Endpoint sender, Decision decision, Runnable done) {
        Runnable told = () -> tables.everywhere().whenComplete((there, lost) -> sender.afterwards(done));
        inTurn(stanza, sender, decision, told, this::catchUp);
    }

    /** How a decision is first tried. */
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

    /** Another node may know more already: that of who has just opened the room, say. */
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
                        new Refused(Condition.RESOURCE_CONSTRAINT, "too many change this room now; try again"));
                over.complete(null);
            }
        }));
    }

    /** Null when nothing is to be changed. */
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
        return new Refused(Condition.POLICY_VIOLATION, "this is longer than what a room takes");
    }

    /** With the other messages that come at this time. */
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

    /** A message: it goes into the log at once, unless its sender still waits for something else. */
    void say(Stanza stanza, Endpoint sender, boolean toCrowd, Decision decision) {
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

    /** A part of what a stanza asks for. */
    interface Step {
        void take() throws Refused;
    }

    /** At once, or behind what the sender has asked for before: it may depend on that. */
    void inOrder(Stanza stanza, Endpoint sender, Step step) throws Refused {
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

    void refuse(Stanza stanza, Endpoint sender, Refused refused) {
        Stanza error = sender.willResend() ? null : refused.answer(stanza);
        if (error != null && sender.deliver(error, null) == Endpoint.Delivery.CLOSED) {
            switchboard.route(error, null);
        }
    }
}
