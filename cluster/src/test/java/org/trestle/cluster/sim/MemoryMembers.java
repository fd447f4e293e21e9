package org.trestle.cluster.sim;

import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogStatus.Member;

/**
 * Membership changes of the in-memory engine: one at a time, each in one entry. A joining node becomes a voter when it
 * has caught up.
 */
final class MemoryMembers {
    /** How long joining and removing are retried. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final Duration TRANSFER_PAUSE = Duration.ofSeconds(1);

    private static final byte[] NOT_NOW = {0};
    private static final byte[] DONE = {1};

    private final MemoryLog log;
    private final MemoryApplier applier;
    private final Random random;
    private final Map<CompletableFuture<byte[]>, Long> committing = new HashMap<>();
    private long pausedUntilNanos;

    MemoryMembers(MemoryLog log, MemoryApplier applier, Random random) {
        this.log = log;
        this.applier = applier;
        this.random = random;
    }

    CompletionStage<Void> change(boolean joins, NodeId member, List<NodeId> seeds) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        byte[] body = MemoryWire.write(out -> {
            out.writeBoolean(joins);
            MemoryWire.node(out, member);
        });
        attempt(joins, body, seeds, done, log.nanos() + TIMEOUT.toNanos());
        return done;
    }

    private void attempt(boolean joins, byte[] body, List<NodeId> seeds, CompletableFuture<Void> done, long deadline) {
        if (joins && settled() && log.votes()) {
            done.complete(null);
            return;
        }
        if (log.nanos() > deadline) {
            done.completeExceptionally(new ClusterUnavailableException("the members could not be changed in time"));
            return;
        }
        request(body, seeds).whenComplete((taken, failure) -> {
            if (!joins && failure == null && taken[0] == 1) {
                done.complete(null);
            } else {
                log.afterHeartbeat(() -> attempt(joins, body, seeds, done, deadline));
            }
        });
    }

    private CompletionStage<byte[]> request(byte[] body, List<NodeId> seeds) {
        NodeId leader = log.leader();
        if (log.leading()) {
            return MemoryWire.read(body, this::asked);
        } else if (leader != null) {
            return log.ask(leader, "log.members", body);
        }
        return seeds.isEmpty()
                ? CompletableFuture.completedFuture(NOT_NOW)
                : log.ask(seeds.get(random.nextInt(seeds.size())), "log.members", body);
    }

    /** Whether the last change is committed, and may be followed by another. */
    boolean settled() {
        return applier.membersIndex() <= log.commit();
    }

    CompletionStage<byte[]> asked(DataInputStream in) throws IOException {
        boolean joins = in.readBoolean();
        NodeId member = MemoryWire.node(in);
        NodeId leader = log.leader();
        if (!log.leading() && leader != null) {
            return log.ask(leader, "log.members", MemoryWire.write(out -> {
                out.writeBoolean(joins);
                MemoryWire.node(out, member);
            }));
        }
        if (!log.leading() || !settled() || !log.committedInTerm()) {
            return CompletableFuture.completedFuture(NOT_NOW);
        }
        List<Member> members = new ArrayList<>(applier.members());
        if (members.stream().anyMatch(each -> each.id().equals(member)) == joins) {
            return CompletableFuture.completedFuture(DONE);
        }
        if (joins) {
            members.add(new Member(member, false));
        } else {
            members.removeIf(each -> each.id().equals(member));
        }
        CompletableFuture<byte[]> done = new CompletableFuture<>();
        committing.put(done, log.lastIndex() + 1);
        log.appendMembers(members);
        return done;
    }

    /** Promotes a member that has caught up to voter. */
    void promote() {
        List<Member> members = new ArrayList<>(applier.members());
        for (Member member : members) {
            if (!member.voting() && settled() && log.committedInTerm() && log.has(member.id()) >= log.commit()) {
                members.replaceAll(each -> each.equals(member) ? new Member(member.id(), true) : each);
                log.appendMembers(members);
                return;
            }
        }
    }

    /** Completes the callers whose change is now committed. */
    void committed(long commit) {
        for (Map.Entry<CompletableFuture<byte[]>, Long> waiter :
                Map.copyOf(committing).entrySet()) {
            if (waiter.getValue() <= commit) {
                committing.remove(waiter.getKey());
                waiter.getKey().complete(DONE);
            }
        }
    }

    /** Called on losing leadership. The waiting callers must retry with the new leader. */
    void deposed() {
        List<CompletableFuture<byte[]>> waiters = List.copyOf(committing.keySet());
        committing.clear();
        waiters.forEach(waiter -> waiter.complete(NOT_NOW));
    }

    /** Asks the first up-to-date member to start an election immediately. */
    CompletionStage<Void> transfer(long deadline) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        pausedUntilNanos = log.nanos() + TRANSFER_PAUSE.toNanos();
        done.whenComplete((none, failure) -> pausedUntilNanos = 0);
        transfer(done, deadline);
        return done;
    }

    /** Returns whether the leader refuses commands, so that its successor can catch up. */
    boolean isPausedForTransfer() {
        return pausedUntilNanos != 0 && log.nanos() - pausedUntilNanos < 0;
    }

    private void transfer(CompletableFuture<Void> done, long deadline) {
        if (!log.leading()) {
            done.complete(null);
        } else if (log.nanos() > deadline) {
            done.completeExceptionally(new ClusterUnavailableException("no other member could take over"));
        } else {
            log.voters().stream()
                    .filter(voter -> !voter.equals(log.self()) && log.has(voter) == log.lastIndex())
                    .findFirst()
                    .ifPresent(voter -> log.ask(voter, "log.lead", new byte[0]));
            log.afterHeartbeat(() -> transfer(done, deadline));
        }
    }
}
