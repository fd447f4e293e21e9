package org.trestle.operations.certificates;

import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.certificates.PkiCommands;
import org.trestle.operations.certificates.acme.AcmeAdminOperations;
import org.trestle.operations.certificates.acme.AcmeCommands;
import org.trestle.operations.certificates.acme.AcmeConfig;
import org.trestle.operations.certificates.usage.CertificateUsageCommands;
import org.trestle.operations.certificates.usage.CertificateUse;
import org.trestle.operations.diagnostics.alarms.CertificateAlarms;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.pki.PkiFileResolver;

/** Declares the keys and certificates that a node presents to its clients. */
public final class CertificateCapability {
    public static final String CLIENT_CA_UNUSABLE = "clientCaUnusable";

    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands("pki", PkiCommands::definitions, (node, parts) -> new PkiCommands(node.settings(), parts.files()))
            .commands(
                    "pki usage",
                    CertificateUsageCommands::definitions,
                    (node, parts) -> new CertificateUsageCommands(node.cluster(), parts.uses(), parts.queries()))
            .commands("pki acme", AcmeCommands::definitions, (node, parts) -> new AcmeCommands(parts.acme()))
            // A rollback leaves ACME certificates unchanged, because the one in the backup might have expired.
            .table(".acme", DURABLE_STATE)
            .liveTable(
                    ".acme-challenges",
                    "A challenge belongs to a running order. The ACME account and the certificates are saved.")
            .metric(
                    "certificate.expiry.timestamp.seconds",
                    "Unix time at which a certificate expires, by `use` (node, turn or domain) and `domain`.")
            .alarm(
                    CertificateAlarms.CERTIFICATE_ENDING,
                    Layer.CERTIFICATE,
                    "A certificate has expired, or expires within 30 days or within the last quarter of its validity period.")
            .alarmCheckedByDoctor(
                    CertificateAlarms.CERTIFICATE_REFUSED,
                    Layer.CERTIFICATE,
                    "The clients of a domain will reject its certificate.")
            .alarm(
                    CertificateAlarms.CERTIFICATE_NAME_MISSING,
                    Layer.CERTIFICATE,
                    "A certificate lacks a name that clients use to connect.")
            .alarm(
                    CLIENT_CA_UNUSABLE,
                    "A node could not read `trestle.clients.certificate-authorities` at its start, so it accepts no client certificates.")
            .alarm(
                    CertificateAlarms.CERTIFICATE_NOT_RENEWED,
                    Layer.CERTIFICATE,
                    "A renewed certificate could not be obtained or loaded. The previous certificate remains in use.")
            .contacts((node, parts) -> acmeContact(node))
            .build();

    private CertificateCapability() {}

    private static Stream<String> acmeContact(NodeContext node) {
        try {
            AcmeConfig acme = AcmeConfig.read(node.options());
            return acme.enabled()
                    ? Stream.of("the certificate authority " + acme.directory() + ", and orders certificates")
                    : Stream.empty();
        } catch (ConfigurationException invalid) {
            throw new IllegalStateException("the node has started with these options", invalid);
        }
    }

    /**
     * @param uses supplies the certificates that this node uses
     * @param queries runs the blocking requests of other nodes
     */
    public record Parts(
            PkiFileResolver files, Supplier<List<CertificateUse>> uses, Executor queries, AcmeAdminOperations acme) {}
}
