package org.trestle.cluster.membership;

import java.io.IOException;
import java.nio.file.Files;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.Failures;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Role;
import org.trestle.cluster.disk.Durable;
import org.trestle.cluster.log.LogEngine;
import org.trestle.cluster.log.LogStatus;

/**
 * Leaves a cluster. Another member removes this node; then this node discards its log and restarts stand-alone with a
 * copy of the tables. If the node crashes before the others have confirmed the removal, it is still a member. After the
 * confirmation it never uses that identity again.
 */
final class Leaver {
    private static final Logger LOG = LoggerFactory.getLogger(Leaver.class);

    static final String BEGUN = "begun";
    static final String TOLD = "told";
    static final String SWAPPED = "swapped";
    private static final String FORCED = "forced";

    private static final Duration PAUSE = Duration.ofMillis(300);
    private static final Duration SERVING = Duration.ofSeconds(20);
    private static final Duration PATIENCE = Duration.ofSeconds(15);

    private final Host host;
    private final LeaveNotice leaveNotice;
    private final CrashPoint crashes;
    private final Journal journal;
    private final Places places;
    private final StateCopy copy;

    Leaver(Host host, MemberQueries guests, CrashPoint crashes) {
        this.host = host;
        this.leaveNotice = new LeaveNotice(host, guests);
        this.crashes = crashes;
        this.journal = new Journal(host.data());
        this.places = new Places(host.data());
        this.copy = new StateCopy(host.data());
    }

    /**
     * The options for leaving.
     *
     * @param force leave even if only two voters would remain or no member can be notified
     * @param resumed whether leaving began before this node restarted; the checks that passed then are not repeated
     * @param silence makes this node refuse connections
     */
    record Wish(boolean force, boolean resumed, Supplier<CompletionStage<Void>> silence, Consumer<String> progress) {}

    /**
     * Returns the options for resuming a leave that began before a restart and that the others have not confirmed. The
     * node has refused connections since then.
     */
    Wish again(Journal.Entry unfinished, Consumer<String> progress) {
        return new Wish(unfinished.facts().containsKey(FORCED), true, Leaver::nothing, progress);
    }

    /** @param expelled whether the others have already removed this node */
    CompletionStage<Void> leave(Wish wish, boolean expelled) {
        Consumer<String> progress = wish.progress();
        Journal.Entry unfinished;
        try {
            unfinished = journal.read();
        } catch (IOException unreadable) {
            return Steps.refuse(Failures.words(unreadable));
        }
        if (unfinished != null
                && unfinished.kind() == Journal.Kind.LEAVE
                && !unfinished.done().equals(BEGUN)) {
            return unfinished.done().equals(TOLD) ? restart(progress) : unload(progress);
        }
        ClusterStatus status = host.status();
        if (!status.clustered() && !expelled && status.peers().size() <= 1) {
            progress.accept("this node is in no cluster");
            return CompletableFuture.completedFuture(null);
        }
        boolean lost = status.role() == Role.NO_QUORUM && !expelled;
        String refusal = lost
                ? Verdicts.leaveLost(host.self(), wish.force())
                : Verdicts.leave(status.peers(), host.self(), wish.force() || wish.resumed() || expelled);
        if (refusal != null) {
            return Steps.refuse(refusal);
        }
        boolean silent = expelled || host.others().isEmpty() || lost;
        if (lost) {
            progress.accept("leaving without notifying the other members: if one of them comes back, run \"xmpp "
                    + "cluster remove " + host.self() + "\" there");
        }
        Map<String, String> facts = wish.force() ? Map.of(FORCED, "yes") : Map.of();
        // The node crashed after saving the copy. The others may have removed it since then, so its log alone is no
        // longer reliable.
        boolean kept = unfinished != null && unfinished.kind() == Journal.Kind.LEAVE && status.role() == Role.NO_QUORUM;
        return new Steps(host.files(), crashes, progress)
                .then(
                        "leave: silence",
                        "",
                        () -> status.peers().size() > 1 ? wish.silence().get() : nothing())
                .then("leave: read", "", () -> status.role() == Role.NO_QUORUM && !kept ? salvage(progress) : nothing())
                .work("leave: carry", "keeping a copy of domains, users and call bridges", () -> {
                    if (kept) {
                        return;
                    }
                    Durable.deleteTree(places.left);
                    Durable.deleteTree(places.next);
                    copy.save(host.tables(), host.tableNames());
                    journal.write(new Journal.Entry(Journal.Kind.LEAVE, BEGUN, facts));
                })
                .then("leave: hand over", "", () -> silent ? nothing() : handOver(progress))
                .then("leave: tell", "", () -> silent ? nothing() : tell(progress))
                .work("leave: told", "", () -> journal.write(new Journal.Entry(Journal.Kind.LEAVE, TOLD, Map.of())))
                .end()
                .thenCompose(told -> restart(progress));
    }

    /**
     * Recovers the state from the local log. Without a quorum, a node has applied only the entries that it knew to be
     * committed, which is almost none after a restart.
     */
    private CompletionStage<Void> salvage(Consumer<String> progress) {
        progress.accept("reading all data on this node's disk");
        return host.salvage()
                .exceptionallyCompose(failure -> host.stop()
                        .thenCompose(stopped -> host.start(LogEngine.Start.RESUME))
                        .thenCompose(open -> Steps.refuse("this node's log cannot be read without the other members ("
                                + Failures.words(failure) + "); nothing was changed, and the log is as it was")));
    }

    private CompletionStage<Void> handOver(Consumer<String> progress) {
        if (!host.log().status().leading()) {
            return nothing();
        }
        progress.accept("handing leadership to another node");
        return Steps.retry(
                host.timers(),
                PAUSE,
                PATIENCE,
                () -> host.log().handOver().thenCompose(done -> successor()),
                failure -> true);
    }

    private CompletionStage<Void> successor() {
        LogStatus status = host.log().status();
        boolean other = status.leader() != null && !status.leader().equals(host.self());
        return other
                ? nothing()
                : CompletableFuture.failedFuture(new IllegalStateException("no other node has become the leader yet"));
    }

    private CompletionStage<Void> tell(Consumer<String> progress) {
        progress.accept("notifying the other members that this node is leaving");
        return Steps.retry(host.timers(), PAUSE, PATIENCE, this::tellOnce, failure -> true);
    }

    private CompletionStage<Void> tellOnce() {
        List<NodeId> order = new ArrayList<>(host.others());
        NodeId leader = host.log().status().leader();
        if (leader != null && order.remove(leader)) {
            order.add(0, leader);
        }
        return leaveNotice.say(order);
    }

    /** Runs the steps from the others' confirmation to the start of the new membership. */
    CompletionStage<Void> restart(Consumer<String> progress) {
        return new Steps(host.files(), crashes, progress)
                .then("leave: stop", "dropping the cluster's data", host::stop)
                .work("leave: rename", "", () -> exchange(places, host.timers().now(), host.random(), crashes))
                .work(
                        "leave: commit",
                        "",
                        () -> journal.write(new Journal.Entry(Journal.Kind.LEAVE, SWAPPED, Map.of())))
                .then("leave: open", "starting as a stand-alone node", () -> host.start(LogEngine.Start.BOOTSTRAP))
                .end()
                .thenCompose(open -> unload(progress));
    }

    /**
     * Creates the new membership and swaps the directories. This needs nothing to be open, so it can also run at
     * startup.
     */
    static void exchange(Places places, Instant now, SecureRandom random, CrashPoint crashes) throws IOException {
        if (Files.exists(places.left) && Files.exists(places.present)) {
            return; // both renames are done
        }
        Places.found(places.next, now, random);
        places.swap(places.left, crashes);
    }

    /** Runs the remaining steps after the new membership has started. */
    CompletionStage<Void> unload(Consumer<String> progress) {
        return new Steps(host.files(), crashes, progress)
                .then("leave: serve", "", () -> host.serving(SERVING))
                .then("leave: unload", "", () -> copy.unload(host.tables()))
                .work("leave: clean", "", () -> {
                    Durable.deleteTree(places.left);
                    Durable.deleteTree(places.copy);
                    copy.clear();
                })
                .work("leave: done", "this node left the cluster and runs alone", () -> {
                    journal.clear();
                    host.notice(null);
                    LOG.info("left the cluster; stand-alone as node={}", host.self());
                })
                .end();
    }

    private static CompletionStage<Void> nothing() {
        return CompletableFuture.completedFuture(null);
    }

    /** Returns whether the journal entry belongs to an unfinished leave. */
    static boolean isLeaving(Journal.@Nullable Entry entry) {
        return entry != null && entry.kind() == Journal.Kind.LEAVE;
    }
}
