package org.trestle.cluster.membership;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.Failures;
import org.trestle.cluster.api.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.disk.Durable;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.cluster.pki.ClusterCa;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.cluster.pki.NodeKey;
import org.trestle.cluster.transport.PeerException;

/**
 * The joining node's side of a join. If the node crashes before the journal records {@value #SWAPPED}, it restarts in
 * its previous state. After that point the cluster may count it as a member, so it continues until it is a member or
 * the cluster has confirmed that it is not.
 */
final class Joiner {
    static final String BEGUN = "begun";
    static final String PREPARED = "prepared";
    static final String SWAPPED = "swapped";

    private static final String AUTHORITY = "authority";
    private static final String MEMBER = "member";
    private static final Duration PAUSE = Duration.ofMillis(300);
    private static final Duration ADMISSION = Duration.ofSeconds(10);

    /** The timeout for retrying a rejected connection. A member limits connections from non-members per minute. */
    private static final Duration MINUTE = Duration.ofSeconds(75);

    private static final Duration CROWDED = Duration.ofSeconds(2);

    private final Host host;
    private final MemberQueries guests;
    private final CrashPoint crashes;
    private final JoinCompletion completion;
    private final Journal journal;
    private final Places places;

    /**
     * The arguments of the operator's join command.
     *
     * @param heard whether the member has answered at least one request
     */
    private record Order(
            NodeAddress member,
            JoinCredential credential,
            boolean dropData,
            boolean expelled,
            Consumer<String> progress,
            AtomicBoolean heard) {
        boolean leadsTo(@Nullable String authority) {
            return authority != null && authority.equals(credential.authority());
        }
    }

    Joiner(Host host, MemberQueries guests, JoinCompletion completion, CrashPoint crashes) {
        this.host = host;
        this.guests = guests;
        this.completion = completion;
        this.crashes = crashes;
        this.journal = new Journal(host.data());
        this.places = new Places(host.data());
    }

    CompletionStage<Void> join(
            NodeAddress member,
            JoinCredential credential,
            boolean dropData,
            boolean expelled,
            Consumer<String> progress) {
        Order order = new Order(member, credential, dropData, expelled, progress, new AtomicBoolean());
        Journal.Entry unfinished;
        try {
            unfinished = journal.read();
        } catch (IOException unreadable) {
            return Steps.refuse(Failures.words(unreadable));
        }
        if (unfinished != null && unfinished.kind() == Journal.Kind.LEAVE) {
            return Steps.refuse("this node is in the middle of leaving its cluster. Complete that first with \"xmpp "
                    + "cluster remove\".");
        }
        boolean same = unfinished != null && facts(order).equals(unfinished.facts());
        if (unfinished != null && unfinished.done().equals(SWAPPED)) {
            return same || order.leadsTo(unfinished.facts().get(AUTHORITY))
                    ? completion.finish(progress)
                    : Steps.refuse("this node is in the middle of joining another cluster, through "
                            + unfinished.facts().get(MEMBER)
                            + ". Finish that with its token, or cancel it with \"xmpp cluster remove\".");
        }
        String refusal = expelled ? null : refusal(order);
        if (refusal != null) {
            return Steps.refuse(refusal);
        }
        if (isMember(order) && !expelled) {
            progress.accept("this node is a member of that cluster already");
            return CompletableFuture.completedFuture(null);
        }
        return begin(
                order,
                same || (unfinished != null && order.leadsTo(unfinished.facts().get(AUTHORITY))));
    }

    /**
     * Completes a join through {@code member} that is in progress or already finished. Returns null if there is no such
     * join.
     */
    @Nullable
    CompletionStage<Void> joinedThrough(NodeAddress member, Consumer<String> progress) throws IOException {
        Journal.Entry unfinished = journal.read();
        if (unfinished != null
                && unfinished.kind() == Journal.Kind.JOIN
                && unfinished.done().equals(SWAPPED)) {
            return member.toString().equals(unfinished.facts().get(MEMBER)) ? completion.finish(progress) : null;
        }
        if (unfinished != null || !listed(member)) {
            return null;
        }
        progress.accept("this node is a member of that cluster already");
        return CompletableFuture.completedFuture(null);
    }

    private boolean listed(NodeAddress member) {
        return host.status().peers().stream()
                .anyMatch(peer -> peer.cluster().equals(member) && !peer.id().equals(host.self()));
    }

    private static Map<String, String> facts(Order order) {
        Map<String, String> facts = new TreeMap<>();
        String authority = order.credential().authority();
        facts.put(AUTHORITY, authority == null ? "bundle" : authority);
        facts.put(MEMBER, order.member().toString());
        return facts;
    }

    private boolean isMember(Order order) {
        return order.leadsTo(host.authority()) || (order.credential().authority() == null && listed(order.member()));
    }

    private @Nullable String refusal(Order order) {
        ClusterStatus status = host.status();
        boolean own = isMember(order) || order.member().equals(host.cluster());
        if (own && status.peers().size() <= 1) {
            return "that address belongs to this node's own cluster. Run the command on the node that "
                    + "is to join, with the address of this one.";
        }
        if (!own && status.clustered() && status.peers().size() > 1) {
            return "this node is a member of another cluster, with "
                    + (status.peers().size() - 1) + " other nodes. Leave it first: \"xmpp cluster remove\".";
        }
        return null;
    }

    private CompletionStage<Void> begin(Order order, boolean same) {
        Journal.Entry entry = new Journal.Entry(Journal.Kind.JOIN, BEGUN, facts(order));
        Steps steps = new Steps(host.files(), crashes, order.progress());
        steps.work("join: key", "", () -> {
            if (!same) {
                Durable.deleteTree(places.next);
            }
            Durable.deleteTree(places.former);
            journal.write(entry);
            if (!NodeIdentity.present(places.next)) {
                ClusterCa none = ClusterCa.create(host.timers().now());
                NodeIdentity.create(
                                NodeId.random(host.random()),
                                none,
                                host.timers().now())
                        .save(places.next);
            }
        });
        steps.then(
                "join: compare",
                "comparing this node's data with the cluster's",
                () -> order.expelled()
                        ? CompletableFuture.completedFuture(null) // its data is only an old copy of the cluster's data
                        : compare(order));
        steps.then(
                "join: hello",
                "asking " + order.member() + " to be admitted",
                () -> admitted(order).thenAcceptAsync(answer -> prepare(order, answer, entry), host.files()));
        steps.then("join: stop", "stopping the stand-alone node", host::stop);
        steps.work("join: rename", "", () -> places.swap(places.former, crashes));
        steps.work("join: commit", "", () -> journal.write(entry.after(SWAPPED)));
        return steps.end().thenCompose(swapped -> completion.finish(order.progress()));
    }

    private CompletionStage<Void> compare(Order order) {
        Comparison comparison =
                new Comparison(order.credential().invitation(), question -> ask(order, Compare.SUBJECT, question));
        return comparison.run(host.tables(), host.tableNames()).thenCompose(losses -> {
            if (!comparison.replaced().isEmpty()) {
                order.progress()
                        .accept("the cluster has accounts with the same names; their passwords in the cluster apply "
                                + "from now on: " + String.join(", ", comparison.replaced()));
            }
            if (losses.none()) {
                return CompletableFuture.completedFuture(null);
            }
            if (order.dropData()) {
                order.progress().accept("dropping data that only this node has: " + losses);
                return CompletableFuture.completedFuture(null);
            }
            return Steps.refuse("this node has data that is missing or different in the cluster: " + losses
                    + ". Joining would drop it. Add it to the cluster first, or repeat the command with "
                    + "--drop-data to discard it.");
        });
    }

    private CompletionStage<Hello.Answer> admitted(Order order) throws IOException {
        NodeIdentity identity = NodeIdentity.load(places.next);
        Hello.Request request = new Hello.Request(
                order.credential().invitation(),
                identity.node(),
                host.name(),
                host.cluster(),
                host.client(),
                NodeKey.of(identity).request(),
                true);
        AtomicBoolean waiting = new AtomicBoolean();
        return Steps.retry(
                host.timers(),
                PAUSE,
                ADMISSION,
                () -> ask(order, Hello.SUBJECT, request.encode()).thenCompose(bytes -> {
                    Hello.Answer answer = Hello.Answer.decode(bytes);
                    return switch (answer.verdict()) {
                        case ADMITTED -> CompletableFuture.completedFuture(answer);
                        case LATER -> {
                            if (waiting.compareAndSet(false, true)) {
                                order.progress().accept("waiting: " + answer.words());
                            }
                            yield CompletableFuture.failedFuture(new NotYet(answer.words()));
                        }
                        case REFUSED -> Steps.refuse(answer.words());
                    };
                }),
                NotYet.class::isInstance);
    }

    private void prepare(Order order, Hello.Answer answer, Journal.Entry entry) {
        try {
            NodeIdentity identity =
                    NodeKey.of(NodeIdentity.load(places.next)).certified(answer.certificate(), answer.ca());
            boolean expected = order.credential().authority() == null
                    || identity.authorities().stream().anyMatch(ca -> order.leadsTo(CertificateFingerprint.of(ca)));
            if (!expected) {
                throw new IOException("the member answered with the certificate of another cluster");
            }
            identity.save(places.next);
            Book.write(places.next, answer.members());
            journal.write(entry.after(PREPARED));
        } catch (IOException failure) {
            throw new java.io.UncheckedIOException(failure);
        }
    }

    /**
     * Sends a request to the member. A member that has answered once accepts this node's credential, so a later
     * rejection is caused by its per-minute rate limit and is retried.
     */
    private CompletionStage<byte[]> ask(Order order, String subject, byte[] question) {
        AtomicBoolean waiting = new AtomicBoolean();
        return Steps.retry(
                        host.timers(),
                        CROWDED,
                        MINUTE,
                        () -> order.credential().ask(guests, order.member(), subject, question),
                        failure -> {
                            boolean again = order.heard().get()
                                    && failure instanceof PeerException peer
                                    && peer.kind() == PeerException.Kind.UNREACHABLE;
                            if (again && waiting.compareAndSet(false, true)) {
                                order.progress().accept("waiting until " + order.member() + " accepts more requests");
                            }
                            return again;
                        })
                .thenApply(answer -> {
                    order.heard().set(true);
                    return answer;
                })
                .exceptionallyCompose(failure -> Steps.refuse(Failures.words(failure)));
    }
}
