package org.trestle.admin.certificates;

import io.micrometer.core.instrument.MeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.admin.settings.HostedDomain;
import org.trestle.admin.settings.HostedDomain.NamedPem;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.cluster.pki.PemText;
import org.trestle.net.ServerIdentity;
import org.trestle.runtime.pki.CertificateProblem;
import org.trestle.runtime.pki.CertificateSourceFiles;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFile;
import org.trestle.runtime.pki.TlsIdentityFileReader;
import org.trestle.runtime.pki.TlsIdentityProvider;
import org.trestle.runtime.settings.LocalNodeSettings;

/**
 * Renews the certificates of additional domains from files on this node, and replicates them to all nodes. A
 * certificate is replaced only by one that was issued later, so nodes with different files converge on the same
 * certificate.
 */
public final class DomainCertificateRenewer {
    private static final Logger log = LoggerFactory.getLogger(DomainCertificateRenewer.class);

    private final ClusterWideSettingsStore settings;
    private final BackgroundTaskHealth replication;
    private final CertificateValidator validator;
    private final Supplier<Instant> clock;
    private volatile List<CertificateProblem> problems = List.of();

    public DomainCertificateRenewer(
            ClusterWideSettingsStore settings,
            CertificateValidator validator,
            Supplier<Instant> clock,
            MeterRegistry registry) {
        this.replication = new BackgroundTaskHealth("domain-certificate-renewal", registry);
        this.settings = settings;
        this.validator = validator;
        this.clock = clock;
    }

    /**
     * Converts a key and certificate to the form that is stored in the replicated table of domains. Only the required
     * chain is included, because a full CA bundle would not fit into a row.
     */
    public static HostedDomain.Identity pack(
            ServerIdentity identity, String key, String certificate, @Nullable String bundle) {
        Object[] chain = identity.chain().toArray();
        return new HostedDomain.Identity(
                named(key, identity.key()), named(certificate, chain), bundle == null ? null : named(bundle, chain));
    }

    private static NamedPem named(String name, Object... objects) {
        return new NamedPem(name, PemText.of(objects));
    }

    /** Parses the identity that the cluster stores for a domain. */
    public static ServerIdentity unpack(HostedDomain.Identity identity, Instant now) throws PkiException {
        NamedPem bundle = identity.bundle();
        return TlsIdentityFileReader.read(
                file(identity.key()), file(identity.certificate()), bundle == null ? null : file(bundle), now);
    }

    private static PkiFile file(NamedPem file) {
        return new PkiFile(file.name(), file.pem().getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Rereads the source files of each domain's certificate, and replicates any newer certificate. Must not be called
     * concurrently.
     */
    public void renew(LocalNodeSettings state) {
        // Reset the failure status of the replication task. The loop below retries every renewal, so a failure that
        // persists is reported again.
        replication.succeeded();
        List<CertificateProblem> found = new ArrayList<>();
        for (HostedDomain domain : settings.domains()) {
            HostedDomain.Identity identity = domain.identity();
            List<String> files = state.domainFiles().getOrDefault(domain.name(), List.of());
            if (identity != null && CertificateSourceFiles.allExist(files)) {
                CertificateProblem problem = renew(domain.name(), identity, files);
                if (problem != null) {
                    found.add(problem);
                }
            }
        }
        found.stream().filter(each -> !problems.contains(each)).forEach(each -> log.warn("{}", each.message()));
        problems = List.copyOf(found);
    }

    private @Nullable CertificateProblem renew(String domain, HostedDomain.Identity identity, List<String> files) {
        Instant now = clock.get();
        ServerIdentity present;
        try {
            present = unpack(identity, now);
        } catch (PkiException unusable) {
            return null; // The stored certificate is unusable. The code that loads it for TLS reports that error.
        }
        try {
            ServerIdentity fresh = CertificateSourceFiles.read(files).identity(now);
            if (issued(fresh).isAfter(issued(present))) {
                validator.checkRenewal(present, fresh, domain, now);
                NamedPem bundle = identity.bundle();
                store(new HostedDomain(
                        domain,
                        pack(
                                fresh,
                                identity.key().name(),
                                identity.certificate().name(),
                                bundle == null ? null : bundle.name())));
            }
            return null;
        } catch (PkiException unusable) {
            return TlsIdentityProvider.notRenewed(
                    domain + "'s", domain, present, String.valueOf(unusable.getMessage()));
        }
    }

    private static Instant issued(ServerIdentity identity) {
        return identity.certificate().getNotBefore().toInstant();
    }

    private void store(HostedDomain domain) {
        settings.add(domain).whenComplete((done, failed) -> {
            if (failed == null) {
                log.info("the certificate of the domain {} was renewed, for all nodes", domain.name());
            } else {
                log.warn("the certificate of the domain {} is not renewed yet: {}", domain.name(), failed.toString());
                replication.failed(failed);
            }
        });
    }

    /** Returns a problem for each domain whose renewed certificate files cannot be used. Thread-safe. */
    public List<CertificateProblem> problems() {
        return problems;
    }
}
