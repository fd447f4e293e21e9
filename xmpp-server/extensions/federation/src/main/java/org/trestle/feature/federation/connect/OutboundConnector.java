package org.trestle.feature.federation.connect;

import io.netty.channel.Channel;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.feature.federation.connect.ConnectionStepResult.Kind;
import org.trestle.feature.federation.connect.HappyEyeballsConnector.Candidate;
import org.trestle.feature.federation.connect.RemoteServerDialer.Target;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.policy.DomainRule;
import org.trestle.feature.federation.stream.ServerConnection;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.peer.OutboundAddressPolicy;

/**
 * Makes one attempt to establish a stream with a remote domain: it finds the servers, and tries them until one completes
 * the negotiation. Confined to the event loop.
 */
public final class OutboundConnector {
    // The maximum number of DNS targets to try. It bounds the connections that a domain's DNS records can cause.
    private static final int MAX_TARGETS = 8;
    private static final int MAX_CANDIDATES = 16;

    /** Receives the result of each connection step, and then exactly one call that reports success or failure. */
    public interface Listener {
        default void step(ConnectionStepResult step) {}

        /** The listener must replace the connection's handler or close the connection before it returns. */
        void established(EstablishedStream stream);

        void failed(ConnectionStepResult step);
    }

    /** A dialback key that the domain's authoritative server is asked to verify (XEP-0220 2.2). */
    record Verification(String streamId, String key) {}

    private final S2sConnectionDependencies context;
    private final DomainPair pair;
    private final @Nullable Verification verification;
    private final Listener listener;
    private final List<Candidate> candidates = new ArrayList<>();
    private ConnectionStepResult failure;
    private boolean useExternal = true;
    private boolean useBidirectional;

    private OutboundConnector(
            S2sConnectionDependencies context,
            DomainPair pair,
            @Nullable Verification verification,
            Listener listener) {
        this.context = context;
        this.pair = pair;
        this.verification = verification;
        this.listener = listener;
        this.failure = ConnectionStepResult.failed(Kind.DNS, pair.remote() + " has no address");
    }

    /**
     * Connects to the remote domain and authenticates as the local domain.
     *
     * @param probe whether this is a connection test. A test stream is closed at once, so it is not offered to the peer
     *     as a bidirectional stream.
     */
    public static void connect(S2sConnectionDependencies context, DomainPair pair, Listener listener, boolean probe) {
        OutboundConnector connector = new OutboundConnector(context, pair, null, listener);
        connector.useBidirectional = !probe;
        connector.start();
    }

    /**
     * Connects to the domain's authoritative server to verify a dialback key. The stream is reported to the listener as
     * established only if the key is valid.
     */
    static void verify(
            S2sConnectionDependencies context, DomainPair pair, Verification verification, Listener listener) {
        new OutboundConnector(context, pair, verification, listener).start();
    }

    private void start() {
        DomainRule.Route route = context.policy().get().rule(pair.remote()).route();
        CompletionStage<List<Target>> targets = route == null
                ? context.network().targets(pair.remote())
                : CompletableFuture.completedFuture(List.of(new Target(route.host(), route.port(), route.directTls())));
        targets.whenCompleteAsync(
                (found, failed) -> {
                    if (failed != null) {
                        finish(
                                Kind.DNS,
                                "cannot look up the SRV records of " + pair.remote() + ": "
                                        + FailureCauses.cause(failed).getMessage());
                    } else if (found.isEmpty()) {
                        finish(
                                Kind.ADDRESS,
                                "the SRV records of " + pair.remote() + " state that it does not federate");
                    } else {
                        resolve(found.subList(0, Math.min(found.size(), MAX_TARGETS)), route != null);
                    }
                },
                context.loop());
    }

    private void resolve(List<Target> targets, boolean isStatic) {
        report(ConnectionStepResult.done(
                Kind.DNS,
                (isStatic ? "the static route of " : "DNS for ") + pair.remote() + " names "
                        + targets.stream()
                                .map(target -> new DomainRule.Route(target.host(), target.port(), target.directTls())
                                        .toString())
                                .collect(Collectors.joining(", "))));
        CompletionStage<Void> all = CompletableFuture.completedFuture(null);
        for (Target target : targets) {
            CompletionStage<List<InetAddress>> lookup = context.network().addresses(target.host());
            all = all.thenCompose(previous -> lookup.handleAsync(
                    (addresses, failed) -> {
                        if (failed == null) {
                            addCandidates(target, addresses, isStatic);
                        } else {
                            report(ConnectionStepResult.failed(
                                    Kind.DNS,
                                    "cannot look up " + target.host() + ": "
                                            + FailureCauses.cause(failed).getMessage()));
                        }
                        return null;
                    },
                    context.loop()));
        }
        all.whenCompleteAsync((done, failed) -> race(), context.loop());
    }

    private void addCandidates(Target target, List<InetAddress> addresses, boolean isStatic) {
        if (addresses.isEmpty()) {
            report(ConnectionStepResult.failed(Kind.ADDRESS, target.host() + " has no address in DNS"));
        }
        for (InetAddress address : addresses) {
            if (!isStatic
                    && !OutboundAddressPolicy.permits(
                            address, context.policy().get().networks())) {
                report(ConnectionStepResult.failed(
                        Kind.ADDRESS,
                        target.host() + " has the address " + NetUtil.toAddressString(address)
                                + ", which is not public"));
            } else if (candidates.size() < MAX_CANDIDATES) {
                candidates.add(new Candidate(new InetSocketAddress(address, target.port()), target.directTls()));
            }
        }
    }

    private void race() {
        new HappyEyeballsConnector(context, candidates, this::report, this::negotiate, () -> listener.failed(failure))
                .next();
    }

    private void negotiate(Candidate candidate, Channel channel) {
        ServerConnection connection =
                new ServerConnection(channel, ConnectionPeer.direct(candidate.address()), context.buffers());
        new OutboundNegotiation(
                        context,
                        connection,
                        pair,
                        verification,
                        useExternal,
                        useBidirectional,
                        new OutboundNegotiation.Result() {
                            @Override
                            public void step(ConnectionStepResult step) {
                                report(step);
                            }

                            @Override
                            public void established(EstablishedStream stream) {
                                listener.established(stream);
                            }

                            @Override
                            public void failed(boolean retryWithDialback) {
                                if (retryWithDialback) {
                                    useExternal = false;
                                    candidates.add(0, candidate);
                                }
                                race();
                            }
                        })
                .start(candidate.directTls());
        channel.config().setAutoRead(true);
    }

    /**
     * Reports a connection step to the listener. Also remembers the failure that occurred latest in the negotiation,
     * because it best explains why the whole attempt failed.
     */
    private void report(ConnectionStepResult step) {
        if (!step.success() && step.kind().compareTo(failure.kind()) >= 0) {
            failure = step;
        }
        listener.step(step);
    }

    private void finish(Kind kind, String description) {
        report(ConnectionStepResult.failed(kind, description));
        listener.failed(failure);
    }
}
