package org.trestle.operations.certificates;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.certificates.PkiCommands;
import org.trestle.operations.certificates.acme.AcmeAdminOperations;
import org.trestle.operations.certificates.acme.AcmeCommands;
import org.trestle.operations.certificates.usage.CertificateUsageCommands;
import org.trestle.operations.certificates.usage.CertificateUse;
import org.trestle.runtime.pki.PkiFileResolver;
import org.trestle.runtime.query.ClusterQuery;

/** Declares the keys and certificates that a node presents to its clients. */
public final class CertificateCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(PkiCommands::definitions, (node, parts) -> new PkiCommands(node.settings(), parts.files()))
            .commands(
                    CertificateUsageCommands::definitions,
                    (node, parts) -> new CertificateUsageCommands(
                            new ClusterQuery(node.cluster()), parts.uses(), parts.queries()))
            .commands(AcmeCommands::definitions, (node, parts) -> new AcmeCommands(parts.acme()))
            .metric(
                    "certificate.expiry.timestamp.seconds",
                    "Unix time at which a certificate expires, by `use` (node, turn or domain) and `domain`.")
            .build();

    private CertificateCapability() {}

    /**
     * @param uses supplies the certificates that this node uses
     * @param queries runs the blocking requests of other nodes
     */
    public record Parts(
            PkiFileResolver files, Supplier<List<CertificateUse>> uses, Executor queries, AcmeAdminOperations acme) {}
}
