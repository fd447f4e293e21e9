package org.trestle.net;

import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The key and certificate chain that a node presents to clients and components.
 *
 * @param chain the node's certificate, followed by the intermediate certificates
 * @param keyFile the name of the key file; like the other file names, it is kept as the operator entered it
 * @param open whether the chain is incomplete: the files do not contain the issuer of its last certificate, either as
 *     an intermediate or as a root
 */
public record ServerIdentity(
        PrivateKey key,
        List<X509Certificate> chain,
        String keyFile,
        String certificateFile,
        @Nullable String bundleFile,
        boolean open) {

    public ServerIdentity {
        chain = List.copyOf(chain);
    }

    /** Creates an identity (a private key and its certificate chain) whose chain has no missing issuer. */
    public ServerIdentity(
            PrivateKey key,
            List<X509Certificate> chain,
            String keyFile,
            String certificateFile,
            @Nullable String bundleFile) {
        this(key, chain, keyFile, certificateFile, bundleFile, false);
    }

    /** Returns the node's own certificate. */
    public X509Certificate certificate() {
        return chain.get(0);
    }

    /** Whether the certificate is valid for this host. See {@link SubjectAltNames#covers}. */
    public boolean covers(String host) {
        return SubjectAltNames.covers(certificate(), host);
    }

    @Override
    public String toString() {
        return "ServerIdentity[" + certificateFile + "]";
    }
}
