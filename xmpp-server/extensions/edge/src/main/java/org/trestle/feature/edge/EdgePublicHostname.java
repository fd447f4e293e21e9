package org.trestle.feature.edge;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import org.trestle.admin.certificates.DomainCertificateRenewer;
import org.trestle.admin.settings.HostedDomain;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;
import org.trestle.net.ServerIdentity;
import org.trestle.runtime.pki.CertificateSubject;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.pki.PkiException;

/**
 * A host name or IP address under which outside clients reach the web page for joining calls through the edge proxies.
 *
 * @param name the name in lower-case ASCII, or the address
 * @param identity the key and certificate for the name; they are never sent to an edge
 * @param generated whether the certificate is a self-signed fallback, which is used only if the node's certificate does
 *     not cover the name
 * @param complete whether the operator's files included the root certificate of the chain; the root itself is not
 *     stored
 */
public record EdgePublicHostname(String name, HostedDomain.Identity identity, boolean generated, boolean complete) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** Creates a published name that uses the certificate that the operator supplied. */
    public static EdgePublicHostname of(String name, ServerIdentity given) {
        return new EdgePublicHostname(
                name,
                DomainCertificateRenewer.pack(given, given.keyFile(), given.certificateFile(), given.bundleFile()),
                false,
                !given.open());
    }

    /** Creates a published name with a new self-signed certificate, for use when the operator supplied none. */
    public static EdgePublicHostname withGeneratedCertificate(String name, Instant now, SecureRandom random) {
        Certificates.KeyAndCertificate made =
                Certificates.selfSigned(CertificateSubject.of(List.of(name)), now, random);
        ServerIdentity identity =
                new ServerIdentity(made.key(), List.of(made.certificate()), "self.key", "self.crt", null);
        return new EdgePublicHostname(
                name,
                DomainCertificateRenewer.pack(identity, identity.keyFile(), identity.certificateFile(), null),
                true,
                true);
    }

    /** Parses the key and the certificate. */
    public ServerIdentity unpack(Instant now) throws PkiException {
        ServerIdentity stored = DomainCertificateRenewer.unpack(identity, now);
        return new ServerIdentity(
                stored.key(),
                stored.chain(),
                stored.keyFile(),
                stored.certificateFile(),
                stored.bundleFile(),
                !complete);
    }

    public boolean isAddress() {
        return NetUtil.isValidIpV4Address(name) || NetUtil.isValidIpV6Address(name);
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeBoolean(generated);
            out.writeBoolean(complete);
            VersionedEncoding.bytes(out, new HostedDomain(name, identity).encode());
        });
    }

    static EdgePublicHostname decode(Row row) {
        return FORMAT.read(row.value(), in -> {
            boolean generated = in.readBoolean();
            boolean complete = in.readBoolean();
            HostedDomain.Identity identity =
                    HostedDomain.decode(row.key(), VersionedEncoding.bytes(in)).identity();
            if (identity == null) {
                throw new IOException("its certificate has an unknown format");
            }
            return new EdgePublicHostname(row.key(), identity, generated, complete);
        });
    }
}
