package org.trestle.runtime.pki;

import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.net.ServerIdentity;

/**
 * Lets a node prove its membership to connectors and call bridges. Such a program names the cluster's CA in its TLS server
 * name (RFC 6066 3), and gets the node's certificate for the cluster port instead of the one for clients. Thread-safe.
 */
public final class MemberCertificateSelector {
    private static final String SUFFIX = ".cluster-ca.invalid";

    /** A whole fingerprint would exceed the length of a DNS label. */
    private static final int LABEL_CHARS = 32;

    private final Supplier<@Nullable NodeIdentity> member;

    /** @param member supplies the node's present identity, or null while it has none */
    public MemberCertificateSelector(Supplier<@Nullable NodeIdentity> member) {
        this.member = member;
    }

    /** Returns the server name that asks for a certificate from the CA with this fingerprint, or from a successor. */
    public static String serverName(String clusterCa) {
        return clusterCa.substring(0, LABEL_CHARS) + SUFFIX;
    }

    /** Returns the member's identity if the name is that of its CA or of a predecessor, and otherwise null. */
    public @Nullable ServerIdentity select(String name) {
        NodeIdentity identity = name.endsWith(SUFFIX) ? member.get() : null;
        if (identity == null) {
            return null;
        }
        List<X509Certificate> chain = identity.chain();
        return chain.stream().anyMatch(each -> name.equals(serverName(CertificateFingerprint.of(each))))
                ? new ServerIdentity(identity.key(), chain, "node.key", "node.crt", null)
                : null;
    }
}
