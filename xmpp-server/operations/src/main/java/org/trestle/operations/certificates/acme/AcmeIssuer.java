package org.trestle.operations.certificates.acme;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.certificates.NodeCertificates;
import org.trestle.net.ServerIdentity;
import org.trestle.runtime.pki.PkiException;

/** Provides the cluster's ACME certificate to the node's ports, if ACME is enabled. */
public record AcmeIssuer(AcmeConfig config, AcmeStore store, AcmeDnsNameSelector names)
        implements NodeCertificates.Issuer {
    @Override
    public @Nullable ServerIdentity issued(Instant now) throws PkiException {
        return config.enabled() ? store.identity(now) : null;
    }

    @Override
    public boolean omits(String domain) {
        return names.isInternal(domain);
    }
}
