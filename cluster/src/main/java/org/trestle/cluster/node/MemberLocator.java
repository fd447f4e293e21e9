package org.trestle.cluster.node;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.liveness.Liveness;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.membership.AdmissionProtocol;
import org.trestle.cluster.membership.MembershipRequestHandler;
import org.trestle.cluster.transport.PeerException;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Brings the {@link AddressBook} and the members' real addresses together while the log cannot. It tests the book's
 * hints, and tells the others where a node is that does not serve. Such a node cannot know whether they have recorded
 * another address for it, such as that of a clone or of the time before its snapshot. Thread-safe.
 */
final class MemberLocator {
    /** The request and its response each hold the sender's name and addresses. */
    private static final String SUBJECT = "member.locate";

    private static final Duration TIMEOUT = Duration.ofSeconds(4);

    private final AddressBook book;
    private final PeerTransport transport;
    private final ReplicatedLog log;
    private final Liveness liveness;
    private final Supplier<AdmissionProtocol.Member> self;
    private final Runnable bookChanged;
    private final Set<NodeId> inFlight = ConcurrentHashMap.newKeySet();

    MemberLocator(
            AddressBook book,
            PeerTransport transport,
            ReplicatedLog log,
            Liveness liveness,
            Supplier<AdmissionProtocol.Member> self,
            Runnable bookChanged) {
        this.book = book;
        this.transport = transport;
        this.log = log;
        this.liveness = liveness;
        this.self = self;
        this.bookChanged = bookChanged;
    }

    /** Answers the other members, and commits an address of theirs that the cluster has not recorded. */
    void listen(MembershipRequestHandler requests) {
        transport.handle(SUBJECT, (from, body) -> {
            NodeAddress address =
                    MembershipRequestHandler.movedMember(from, body).cluster();
            if (liveness.serving() && !address.equals(recordedAddress(from))) {
                requests.moved(from, body); // The member repeats its request until it serves.
            }
            return CompletableFuture.completedFuture(MembershipRequestHandler.moved(self.get()));
        });
    }

    /** Runs periodically. It sends nothing while this node serves and has no hints. */
    void check() {
        for (LogStatus.Member member : log.status().members()) {
            NodeId id = member.id();
            boolean needed = book.hasUnrecordedHint(id) || (!liveness.serving() && liveness.up(id));
            if (needed && !id.equals(transport.self()) && inFlight.add(id)) {
                locate(id).whenComplete((answered, failure) -> inFlight.remove(id));
            }
        }
    }

    /** Completes with those of the other members that answer. */
    CompletionStage<Set<NodeId>> probe(Map<NodeId, NodeAddress> members) {
        Set<NodeId> answering = ConcurrentHashMap.newKeySet();
        return CompletableFuture.allOf(members.keySet().stream()
                        .filter(Predicate.not(transport.self()::equals))
                        .map(member -> locate(member)
                                .thenAccept(answers -> {
                                    if (answers) {
                                        answering.add(member);
                                    }
                                })
                                .toCompletableFuture())
                        .toArray(CompletableFuture[]::new))
                .thenApply(all -> answering);
    }

    /** Drops the member's hint if the cluster has a quorum, and the hint does not work or the member disowns it. */
    private CompletionStage<Boolean> locate(NodeId member) {
        NodeAddress hint = book.hint(member);
        return transport
                .request(member, SUBJECT, MembershipRequestHandler.moved(self.get()), TIMEOUT)
                .handle((body, failure) -> {
                    boolean answers = failure == null
                            || (FailureCauses.cause(failure) instanceof PeerException peer && peer.isUnknownSubject());
                    boolean obsolete = answers
                            ? liveness.serving() && (failure != null || isRecorded(member, body))
                            : log.status().leader() != null;
                    if (obsolete && hint != null && book.dropHint(member, hint)) {
                        bookChanged.run();
                    }
                    return answers;
                });
    }

    private boolean isRecorded(NodeId member, byte[] response) {
        return MembershipRequestHandler.movedMember(member, response).cluster().equals(recordedAddress(member));
    }

    private @Nullable NodeAddress recordedAddress(NodeId member) {
        AdmissionProtocol.@Nullable Member recorded = book.recorded(member);
        return recorded == null ? null : recorded.cluster();
    }
}
