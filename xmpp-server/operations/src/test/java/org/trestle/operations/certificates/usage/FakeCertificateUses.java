package org.trestle.operations.certificates.usage;

import java.time.Instant;
import java.util.List;
import org.trestle.cluster.api.Cluster;

/** Two nodes that share one certificate. The second also presents one that expires earlier, for a domain. */
public final class FakeCertificateUses {
    private FakeCertificateUses() {}

    public static CertificateUsageCommands of(Cluster first, Cluster second) {
        CertificateUse.Details shared = details("AA:01", "2027-06-01T00:00:00Z", "example.com", "*.example.com");
        CertificateUse node = new CertificateUse("node", "", "node.crt", shared, List.of());
        CertificateUse relay = new CertificateUse("relay", "", "node.crt", shared, List.of());
        CertificateUse domain = new CertificateUse(
                "domain",
                "example.net",
                "net.crt",
                details("BB:02", "2026-12-01T00:00:00Z", "example.net"),
                List.of("the certificate net.crt of the domain example.net expires in 9 days"));
        new CertificateUsageCommands(second, () -> List.of(node, domain), Runnable::run);
        return new CertificateUsageCommands(first, () -> List.of(node, relay), Runnable::run);
    }

    private static CertificateUse.Details details(String sha256, String until, String... names) {
        return new CertificateUse.Details(
                sha256,
                "CN=" + names[0],
                "CN=Example CA",
                Instant.parse("2026-06-01T00:00:00Z"),
                Instant.parse(until),
                List.of(names));
    }
}
