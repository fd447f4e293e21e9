package org.trestle.cluster.membership;

import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Failures;
import org.trestle.cluster.api.Membership;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Role;
import org.trestle.cluster.pki.InviteToken;
import org.trestle.cluster.pki.StoredInvite;

/**
 * Implements the operator's membership commands. A node runs one at a time, and every failure carries a message for the
 * operator.
 */
public final class MembershipCommands implements Membership {
    /** The logger keeps the name that operators know from existing logs. */
    private static final Logger LOG = LoggerFactory.getLogger("org.trestle.cluster.membership.Commands");

    /** The maximum validity of an invitation, which is limited because an invitation grants access to the cluster. */
    public static final Duration LONGEST_VALIDITY = Duration.ofDays(7);

    /** The maximum number of invitations that are open at the same time. */
    public static final int MOST_INVITATIONS = 100;

    private static final Duration PATIENCE = Duration.ofSeconds(4);

    private final Host host;
    private final MemberQueries guests;
    private final Removal removal;
    private final Trust trust;
    private final JoinCompletion completion;
    private final Joiner joiner;
    private final Leaver leaver;
    private final StandingQuestion standingQuestion;
    private final AtomicBoolean busy = new AtomicBoolean();
    private volatile @Nullable MemberStanding standing;
    private volatile CompletionStage<Void> resuming = CompletableFuture.completedFuture(null);

    public MembershipCommands(Host host, MemberQueries guests, Trust trust, CrashPoint crashes) {
        this.host = host;
        this.guests = guests;
        this.removal = new Removal(host, crashes);
        this.trust = trust;
        this.completion = new JoinCompletion(host, guests, crashes);
        this.joiner = new Joiner(host, guests, completion, crashes);
        this.leaver = new Leaver(host, guests, crashes);
        this.standingQuestion = new StandingQuestion(host, guests);
    }

    @Override
    public CompletionStage<Void> initialize(Consumer<String> progress) {
        return alone(() -> {
            if (MembershipRows.clustered(host.tables())) {
                progress.accept("this node is a member of a cluster already");
                return CompletableFuture.completedFuture(null);
            }
            progress.accept("making this node the first member of a cluster");
            return host.tables()
                    .commit(Change.of()
                            .put(MembershipRows.TABLE, MembershipRows.CLUSTERED, new byte[] {1}, Change.ABSENT)
                            .build())
                    .thenAccept(outcome -> LOG.info("first member of a cluster: node={}", host.self()));
        });
    }

    @Override
    public CompletionStage<Invitation> invite(Duration validity) {
        if (validity.isNegative() || validity.isZero() || validity.compareTo(LONGEST_VALIDITY) > 0) {
            return Steps.refuse("an invitation is valid for up to " + LONGEST_VALIDITY.toDays() + " days, not "
                    + validity.toSeconds() + " s");
        }
        if (!MembershipRows.clustered(host.tables())) {
            return Steps.refuse("this node is in no cluster, so there is nothing to invite to. Run \"xmpp cluster "
                    + "initialize\" first.");
        }
        Instant now = host.timers().now();
        long open = MembershipRows.invitations(host.tables()).stream()
                .filter(invitation -> invitation.usedBy() == null && now.isBefore(invitation.expires()))
                .count();
        if (open >= MOST_INVITATIONS) {
            return Steps.refuse(open + " invitations are open already; wait until some of them expire.");
        }
        Instant expires = now.plus(validity);
        InviteToken token = InviteToken.create(host.authority(), new SecureRandom());
        StoredInvite stored = token.stored(expires);
        MembershipRows.Invitation row =
                new MembershipRows.Invitation(stored.id(), stored.digest(), stored.expires(), null);
        Change change = Change.of()
                .put(MembershipRows.TABLE, MembershipRows.invitationKey(row.id()), row.encode(), Change.ABSENT)
                .build();
        return inWords(host.tables().commit(change).thenApply(outcome -> new Invitation(token.encode(), expires)));
    }

    @Override
    public CompletionStage<Void> join(NodeAddress member, String token, boolean dropData, Consumer<String> progress) {
        JoinCredential.@Nullable Invited invited;
        try {
            invited = token.isBlank() ? null : new JoinCredential.Invited(InviteToken.parse(token));
        } catch (IllegalArgumentException notAToken) {
            return Steps.refuse(Failures.words(notAToken));
        }
        return alone(() -> {
            if (invited != null) {
                return joiner.join(member, invited, dropData, expelled(), progress);
            }
            // The node's certificate may have changed by now, but a join that is in progress or finished needs no
            // credential.
            CompletionStage<Void> begun = expelled() ? null : joiner.joinedThrough(member, progress);
            return begun != null ? begun : joiner.join(member, trust.joinCredential(), dropData, expelled(), progress);
        });
    }

    @Override
    public CompletionStage<Void> form(List<NodeAddress> nodes, Consumer<String> progress) {
        if (MembershipRows.clustered(host.tables())) {
            progress.accept("this node is a member of a cluster already");
            return CompletableFuture.completedFuture(null);
        }
        List<NodeAddress> others = new ArrayList<>(nodes);
        if (!others.removeIf(host.cluster()::equals)) {
            return Steps.refuse(
                    "this node's address is " + host.cluster() + " (trestle.node.address), which is none of " + nodes);
        }
        CompletionStage<Gathering> asked;
        try {
            asked = Gathering.ask(others, trust.joinCredential(), guests);
        } catch (MembershipException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
        return inWords(asked.thenCompose(found -> {
            if (found.member() != null) {
                return join(found.member(), "", false, progress);
            }
            if (!found.silent().isEmpty()) {
                return Steps.refuse("a cluster is created only when all of its nodes have confirmed that they are new: "
                        + String.join("; ", found.silent()));
            }
            return nodes.get(0).equals(host.cluster())
                    ? initialize(progress)
                    : Steps.refuse("all of these nodes are new; " + nodes.get(0)
                            + " must create the cluster. Try again when it has.");
        }));
    }

    @Override
    public CompletionStage<Void> leave(
            boolean force, Supplier<CompletionStage<Void>> silence, Consumer<String> progress) {
        return alone(() -> {
            Journal.Entry unfinished = new Journal(host.data()).read();
            boolean joining = unfinished != null
                    && unfinished.kind() == Journal.Kind.JOIN
                    && unfinished.done().equals(Joiner.SWAPPED);
            if (!joining) {
                return leaving(new Leaver.Wish(force, false, silence, progress));
            }
            progress.accept("cancelling the join");
            return completion
                    .giveUp(progress)
                    .exceptionallyCompose(failure -> force
                            ? completion.back(progress)
                            : Steps.refuse(
                                    "no member confirmed that it has removed this node (" + Failures.words(failure)
                                            + "). Try again when the members can be reached; or repeat the command with --force, "
                                            + "and run \"xmpp cluster remove " + host.self()
                                            + "\" on a member if there still is one."));
        });
    }

    @Override
    public CompletionStage<Void> remove(NodeId node, boolean force, Consumer<String> progress) {
        return node.equals(host.self())
                ? leave(force, progress)
                : alone(() -> settled().thenCompose(asked -> removeOther(node, force, progress)));
    }

    private CompletionStage<Void> leaving(Leaver.Wish wish) {
        CompletableFuture<Void> known = new CompletableFuture<>();
        if (host.status().role() == Role.NO_QUORUM && !expelled()) {
            // Wait until the node accepts connections, learns that it was removed, or times out.
            settled().whenComplete((asked, late) -> known.complete(null));
            learnStanding().thenAccept(expelled -> {
                if (expelled) {
                    known.complete(null);
                }
            });
        } else {
            known.complete(null);
        }
        return known.thenComposeAsync(ready -> leaver.leave(wish, expelled()), host.files());
    }

    /**
     * Waits briefly for a quorum. A node that has just started may not have heard from the others yet, which is no
     * reason to refuse or abandon a command.
     */
    private CompletionStage<Void> settled() {
        return host.status().role() == Role.NO_QUORUM && !expelled()
                ? host.serving(PATIENCE).handleAsync((serves, late) -> null, host.files())
                : CompletableFuture.completedFuture(null);
    }

    private CompletionStage<Void> removeOther(NodeId node, boolean force, Consumer<String> progress) {
        ClusterStatus status = host.status();
        Peer peer = Verdicts.find(status.peers(), node);
        MembershipRows.Removed removed = MembershipRows.removed(host.tables(), node);
        if (peer == null && removed == null) {
            return Steps.refuse(Verdicts.unknown(status.peers(), node));
        }
        if (status.role() == Role.NO_QUORUM) {
            return Steps.refuse("this cluster has no quorum (" + status.votersUp() + " of " + status.voters()
                    + " voters are up), and no node can be removed without one. Bring another node back "
                    + "first; \"xmpp cluster status\" says what to do if the others are permanently lost.");
        }
        String refusal = Verdicts.remove(status.peers(), node, force);
        if (refusal != null) {
            return Steps.refuse(refusal);
        }
        String name = peer == null ? node.value() : peer.name();
        progress.accept(peer == null ? "that node was removed already" : "removing " + Verdicts.named(peer));
        return removal.takeOut(node, name).thenAccept(done -> {
            LOG.info("removed node={} name={}", node, name);
            String warning = Verdicts.warning(status.peers(), node);
            if (peer != null && warning != null) {
                progress.accept(warning);
            }
        });
    }

    @Override
    public List<Former> former() {
        return MembershipRows.removed(host.tables()).stream()
                .map(gone -> new Former(gone.id(), gone.name(), gone.at()))
                .toList();
    }

    @Override
    public CompletionStage<Void> trust(String bundle) {
        return inWords(trust.install(bundle));
    }

    /** Resumes a procedure that was interrupted before the restart. Called once the current membership is open. */
    public CompletionStage<Void> resume() {
        resuming = alone(() -> {
            Journal.Entry unfinished = new Journal(host.data()).read();
            Consumer<String> progress = words -> LOG.info("resuming: {}", words);
            if (unfinished == null) {
                return CompletableFuture.completedFuture(null);
            }
            if (unfinished.kind() == Journal.Kind.JOIN && unfinished.done().equals(Joiner.SWAPPED)) {
                LOG.info("joining a cluster was interrupted; resuming it");
                return completion.finish(progress);
            }
            if (Leaver.isLeaving(unfinished) && unfinished.done().equals(Leaver.BEGUN)) {
                LOG.info("leaving the cluster was interrupted before the other members confirmed it; resuming it");
                return leaving(leaver.again(unfinished, progress))
                        .whenComplete((done, failure) -> host.notice(
                                failure == null
                                        ? null
                                        : "this node is in the middle of leaving its cluster, and could not continue: "
                                                + Failures.words(failure)));
            }
            if (Leaver.isLeaving(unfinished)) {
                LOG.info("leaving the cluster was interrupted; resuming it");
                return leaver.unload(progress);
            }
            return CompletableFuture.completedFuture(null);
        });
        return resuming;
    }

    /**
     * Queries this node's membership status after it has lost contact with the others. Completes with true if it is no
     * longer a member.
     */
    public CompletionStage<Boolean> checkStanding() {
        if (busy.get() || expelled()) {
            return CompletableFuture.completedFuture(expelled());
        }
        return learnStanding();
    }

    private CompletionStage<Boolean> learnStanding() {
        NodeId asked = host.self();
        return standingQuestion.ask().thenApply(answer -> {
            if (answer == null || answer.member() || !asked.equals(host.self())) {
                return false;
            }
            standing = answer;
            host.notice(answer.notice());
            LOG.warn("{}", answer.notice());
            return true;
        });
    }

    private boolean expelled() {
        return standing != null;
    }

    /** A command that may read files before it begins. */
    private interface Procedure {
        CompletionStage<Void> begin() throws IOException, MembershipException;
    }

    private CompletionStage<Void> alone(Procedure procedure) {
        // A command that is repeated right after a restart waits for the procedure that the node resumes by itself.
        return resuming.handle((done, failure) -> begin(procedure)).thenCompose(stage -> stage);
    }

    private CompletionStage<Void> begin(Procedure procedure) {
        if (!busy.compareAndSet(false, true)) {
            return Steps.refuse("another membership change is in progress on this node; try again when it is done.");
        }
        CompletionStage<Void> running = CompletableFuture.completedFuture("")
                .thenComposeAsync(
                        begun -> {
                            try {
                                return procedure.begin();
                            } catch (IOException | MembershipException refusal) {
                                return Steps.refuse(Failures.words(refusal));
                            }
                        },
                        host.files());
        return inWords(running.whenComplete((done, failure) -> {
            if (failure == null) {
                standing = null;
            }
            busy.set(false);
        }));
    }

    /** Converts any failure into a message for the operator. */
    private static <T> CompletionStage<T> inWords(CompletionStage<T> stage) {
        Supplier<String> lost = () -> "the cluster has no quorum at this moment, so nothing can be changed";
        return stage.exceptionallyCompose(failure -> {
            Throwable cause = Failures.cause(failure);
            if (cause instanceof MembershipException) {
                return CompletableFuture.failedFuture(cause);
            }
            LOG.debug("a membership command failed", cause);
            return cause instanceof ClusterUnavailableException
                    ? Steps.refuse(lost.get() + ": " + Failures.words(cause) + ". See \"xmpp cluster status\".")
                    : Steps.refuse(Failures.words(cause));
        });
    }
}
