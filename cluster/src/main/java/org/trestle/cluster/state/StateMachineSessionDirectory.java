package org.trestle.cluster.state;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.state.StateMachineResult.Status;

/**
 * Implements the session directory on top of the state machine. Input that exceeds one of the {@link StateLimits} is
 * rejected with {@link IllegalArgumentException} before it is sent.
 */
public final class StateMachineSessionDirectory implements ClusterSessionDirectory {
    private static final Logger log = LoggerFactory.getLogger(StateMachineSessionDirectory.class);

    private final ClusterState state;
    private final CommandSubmitter submission;
    private final Supplier<NodeId> self;
    private final ApplyBarrier others;
    private final InDoubtSessionBindTracker abandoned = new InDoubtSessionBindTracker();

    /**
     * Creates the directory. {@code log} and {@code self} are queried for each write, because both change when the node
     * joins or leaves a cluster.
     */
    public StateMachineSessionDirectory(
            ClusterState state, Supplier<ReplicatedLog> log, Supplier<NodeId> self, ApplyBarrier others) {
        this.state = state;
        this.submission = new CommandSubmitter(log, state.commitLatency()::record);
        this.self = self;
        this.others = others;
        state.listen(new Listener() {
            @Override
            public void bound(Binding binding) {
                if (abandoned.remove(binding.session())) {
                    release(binding.account(), binding.resource(), binding.session());
                }
            }

            @Override
            public void attached(ComponentConnectionEntry attachment) {
                if (abandoned.remove(attachment.connection())) {
                    release(attachment.domain(), attachment.connection());
                }
            }
        });
    }

    @Override
    public Map<String, Cause> disconnectedComponents() {
        return state.sessions().disconnectedComponents();
    }

    @Override
    public CompletionStage<Binding> bind(String account, String resource, String session, byte[] attributes) {
        NodeId node = self.get();
        long epoch = state.epochs().epoch(node);
        NodeId owner = owner(account, resource);
        CompletionStage<StateMachineResult> answer =
                submission.submit(new Command.Bind(node, epoch, account, resource, session, attributes));
        return awaitClaim(answer, owner, () -> abandon(account, resource, session))
                .thenApply(index -> new Binding(account, resource, node, session, attributes, index));
    }

    @Override
    public CompletionStage<Optional<Binding>> bindFree(
            String account, String resource, String session, byte[] attributes, @Nullable String replaceable) {
        NodeId node = self.get();
        long epoch = state.epochs().epoch(node);
        Command.Bind bind = new Command.Bind(node, epoch, account, resource, session, attributes);
        NodeId owner = owner(account, resource);
        Runnable abandon = () -> abandon(account, resource, session);
        return onFailure(
                        submission.submit(new Command.BindFree(bind, replaceable == null ? session : replaceable)),
                        abandon)
                .thenCompose(reply -> reply.status() == Status.CONFLICT
                        ? CompletableFuture.completedFuture(Optional.empty())
                        : awaitClaim(CompletableFuture.completedFuture(reply), owner, abandon)
                                .thenApply(index ->
                                        Optional.of(new Binding(account, resource, node, session, attributes, index))));
    }

    /** Returns the node whose session a bind would replace, or null. */
    private @Nullable NodeId owner(String account, String resource) {
        Binding former = state.sessions().binding(account, resource);
        return former == null ? null : former.node();
    }

    /**
     * Abandons a bind whose caller no longer waits for it. The JID is released whether the bind is already applied or
     * still in flight.
     */
    private void abandon(String account, String resource, String session) {
        abandoned.add(session);
        Binding binding = state.sessions().binding(account, resource);
        if (binding != null && binding.session().equals(session) && abandoned.remove(session)) {
            release(account, resource, session);
        }
    }

    @Override
    public CompletionStage<ComponentConnectionEntry> attach(String domain, String connection) {
        NodeId node = self.get();
        long epoch = state.epochs().epoch(node);
        CompletionStage<StateMachineResult> answer =
                submission.submit(new Command.Attach(node, epoch, domain, connection));
        return awaitClaim(answer, null, () -> {
                    abandoned.add(connection);
                    boolean attached = state.sessions().attachments(domain).stream()
                            .anyMatch(attachment -> attachment.connection().equals(connection));
                    if (attached && abandoned.remove(connection)) {
                        release(domain, connection);
                    }
                })
                .thenApply(index -> new ComponentConnectionEntry(domain, node, connection, index));
    }

    /**
     * Waits until all nodes have applied a session bind or component attach, and the previous {@code owner} no longer
     * serves the JID.
     *
     * <p>If the outcome is unknown, the returned stage fails and {@code abandon} runs. The command may still be
     * committed later, so {@code abandon} must remove its directory entry, which would otherwise have no stream.
     */
    private CompletionStage<Long> awaitClaim(
            CompletionStage<StateMachineResult> answer, @Nullable NodeId owner, Runnable abandon) {
        return onFailure(answer, abandon).thenCompose(reply -> switch (reply.status()) {
            case APPLIED, NOTHING ->
                onFailure(
                        (owner == null
                                        ? others.awaitAppliedEverywhere(reply.index())
                                        : others.awaitAppliedEverywhere(reply.index(), owner))
                                .thenApply(done -> reply.index()),
                        abandon);
            case FULL -> CommandSubmitter.full(reply);
            case DEPOSED -> CommandSubmitter.fail("the cluster has declared this node lost: nothing was bound");
            default -> CommandSubmitter.fail("the cluster refused, nothing was bound: " + reply.detail());
        });
    }

    private static <T> CompletionStage<T> onFailure(CompletionStage<T> stage, Runnable task) {
        return stage.whenComplete((value, failure) -> {
            if (failure != null) {
                task.run();
            }
        });
    }

    @Override
    public CompletionStage<Optional<Binding>> move(Binding from) {
        NodeId node = self.get();
        String account = from.account();
        String resource = from.resource();
        Command.Move move = new Command.Move(node, state.epochs().epoch(node), account, resource, from.session());
        return submission
                .submit(new Command.MoveFrom(move, from.node(), from.waiting()))
                .thenCompose(reply -> switch (reply.status()) {
                    case APPLIED -> CompletableFuture.completedFuture(Optional.ofNullable(binding(account, resource)));
                    case NOTHING -> CompletableFuture.completedFuture(Optional.<Binding>empty());
                    default -> CommandSubmitter.<Optional<Binding>>fail("the cluster has declared this node lost");
                });
    }

    @Override
    public CompletionStage<Void> update(String account, String resource, String session, byte[] attributes) {
        NodeId node = self.get();
        long epoch = state.epochs().epoch(node);
        return settle(submission.submit(new Command.Update(node, epoch, account, resource, session, attributes)));
    }

    @Override
    public CompletionStage<Void> unbind(String account, String resource, String session) {
        return settle(submission.submit(new Command.Unbind(account, resource, session)));
    }

    @Override
    public CompletionStage<Void> detach(String domain, String connection) {
        return settle(submission.submit(new Command.Detach(domain, connection)));
    }

    @Override
    public CompletionStage<Void> interrupt(String domain, String connection) {
        return settle(submission.submit(new Command.Detach(domain, connection, true)));
    }

    private static CompletionStage<Void> settle(CompletionStage<StateMachineResult> answer) {
        return answer.thenCompose(reply -> switch (reply.status()) {
            case FULL -> CommandSubmitter.<Void>full(reply);
            case REJECTED -> CommandSubmitter.<Void>fail("the cluster refused: " + reply.detail());
            default -> CompletableFuture.<Void>completedFuture(null);
        });
    }

    private void release(String account, String resource, String session) {
        unbind(account, resource, session).whenComplete((done, failure) -> {
            if (failure != null) {
                log.warn(
                        "account={} session={} could not be unbound; it stays bound without a stream until "
                                + "this node starts a new epoch",
                        account,
                        session);
            }
        });
    }

    private void release(String domain, String connection) {
        interrupt(domain, connection).whenComplete((done, failure) -> {
            if (failure != null) {
                log.warn(
                        "component={} connection={} could not be detached; it stays attached without a "
                                + "stream until this node starts a new epoch",
                        domain,
                        connection);
            }
        });
    }

    @Override
    public @Nullable Binding binding(String account, String resource) {
        return state.sessions().binding(account, resource);
    }

    @Override
    public List<Binding> bindings(String account) {
        return state.sessions().bindings(account);
    }

    @Override
    public List<Binding> waiting() {
        NodeId own = self.get();
        return state.sessions()
                .bindings(binding -> binding.waiting() && binding.node().equals(own));
    }

    @Override
    public List<Binding> matching(Predicate<Binding> filter) {
        return state.sessions().bindings(filter);
    }

    @Override
    public @Nullable ComponentConnectionEntry active(String domain) {
        List<ComponentConnectionEntry> attachments = state.sessions().attachments(domain);
        return attachments.isEmpty() ? null : attachments.get(0);
    }

    @Override
    public List<ComponentConnectionEntry> attachments(String domain) {
        return state.sessions().attachments(domain);
    }

    @Override
    public long appliedIndex() {
        return state.appliedIndex();
    }

    @Override
    public int size() {
        return state.sessions().size();
    }

    @Override
    public ListenerRegistration listen(Listener listener) {
        return state.listen(listener);
    }
}
