package org.trestle.runtime.pki;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.net.ServerIdentity;
import org.trestle.net.ServerTls;
import org.trestle.net.TlsHandshakeSelfTest;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.config.NodeConfig;

/**
 * Validates a certificate from any source before it is used. It applies the checks that clients make and then performs
 * a trial handshake.
 *
 * @param tls the TLS provider of this node's ports
 * @param host the public name or else the host name of this node; null if it has only an IP address, which CAs rarely certify
 */
public record CertificateValidator(
        ServerTls.Provider tls, @Nullable String host) {

    public static CertificateValidator of(NodeConfig config) {
        return new CertificateValidator(
                config.tlsProvider(),
                HostName.configured(
                        config.node().publicName(), config.node().client().host()));
    }

    /**
     * Returns the reasons why clients could not connect with this certificate, or an empty list. Each reason is a
     * phrase to print after the certificate's name.
     *
     * @param domain the domain that clients expect; null if there is no specific one
     */
    public List<String> objections(ServerIdentity identity, @Nullable String domain, Instant now) {
        List<String> found = CertificateChecks.problems(identity, domain, now);
        String failure = found.isEmpty() ? TlsHandshakeSelfTest.failure(identity, tls) : null;
        return failure == null ? found : List.of("a trial handshake with it fails: " + failure);
    }

    /**
     * Checks that a renewal does not replace a working certificate with a broken one. Fails if clients accept
     * {@code present} but would reject {@code fresh}.
     */
    public void checkRenewal(ServerIdentity present, ServerIdentity fresh, @Nullable String domain, Instant now)
            throws PkiException {
        if (present.equals(fresh)) {
            return;
        }
        List<String> found = objections(fresh, domain, now);
        if (!found.isEmpty() && CertificateChecks.problems(present, domain, now).isEmpty()) {
            throw new PkiException("clients would refuse " + fresh.certificateFile() + ": " + String.join("; ", found));
        }
    }

    /**
     * Returns a warning if the node's certificate lacks the node's host name, otherwise null. The name of a Kubernetes
     * pod is exempt, because only other nodes use it and no public CA certifies it.
     */
    public @Nullable String missingName(ServerIdentity own) {
        return host == null || host.endsWith(".svc") || host.endsWith(".svc.cluster.local") || own.covers(host)
                ? null
                : "the certificate " + own.certificateFile() + " is not for " + host + ", the name of this node:"
                        + " browsers that open its pages refuse it, and so do call bridges that are given this name";
    }
}
