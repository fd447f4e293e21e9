package org.trestle.feature.federation.connect;

import io.netty.channel.EventLoop;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.trestle.feature.federation.policy.FederationPolicy;
import org.trestle.feature.federation.stream.DialbackKeys;
import org.trestle.feature.federation.stream.FederationTls;
import org.trestle.feature.federation.stream.PeerCertificateVerifier;
import org.trestle.net.buffer.ConnectionResourceBudgets;

/**
 * The dependencies that all server-to-server connections of a node share.
 *
 * @param loop the event loop of all these connections
 * @param isLocalDomain whether a domain belongs to this server, so that no peer may claim it
 * @param isFederated whether a domain of this server is available to other servers
 * @param worker validates certificates
 */
public record S2sConnectionDependencies(
        EventLoop loop,
        Supplier<FederationPolicy> policy,
        Predicate<String> isLocalDomain,
        Predicate<String> isFederated,
        RemoteServerDialer network,
        FederationTls tls,
        PeerCertificateVerifier verifier,
        DialbackKeys dialback,
        ConnectionResourceBudgets buffers,
        Executor worker) {

    /** Returns whether stanzas may be exchanged with a remote domain. */
    public boolean allows(String remote) {
        return policy.get().allows(remote) && !isLocalDomain.test(remote);
    }

    /** Validates a certificate chain off the event loop. See {@link PeerCertificateVerifier#objection}. */
    public CompletionStage<Optional<String>> objection(List<X509Certificate> chain, String domain) {
        try {
            return CompletableFuture.supplyAsync(() -> verifier.objection(chain, domain), worker);
        } catch (RejectedExecutionException overloaded) {
            return CompletableFuture.failedFuture(overloaded);
        }
    }
}
